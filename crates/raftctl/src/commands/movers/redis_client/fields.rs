//! The fields of a hash together with their deadlines, which take commands of their own to read and to write.

use bytes::Bytes;
use redis_resp::Reply;

use super::link::{Request, array, integer};

/// What HPEXPIRETIME says of a field that does not exist, and of one without a deadline.
const NO_FIELD: i64 = -2;
pub(crate) const NO_DEADLINE: i64 = -1;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Field {
    pub(crate) name: Bytes,
    pub(crate) value: Bytes,
    /// When it expires, since 1970.
    pub(crate) deadline_ms: Option<i64>,
}

impl Field {
    pub(super) fn write_deadline(&self, key: &Bytes) -> Option<Request> {
        Some(Request::on("HPEXPIREAT", key).text(self.deadline_ms?).text("FIELDS").text(1).bytes(&self.name))
    }
}

/// The names with their values.
pub(crate) fn pairs(fields: &[Field]) -> Vec<[Bytes; 2]> {
    fields.iter().map(|field| [field.name.clone(), field.value.clone()]).collect()
}

pub(crate) fn deadlines_request<'a>(key: &Bytes, names: impl ExactSizeIterator<Item = &'a Bytes>) -> Request {
    Request::on("HPEXPIRETIME", key).text("FIELDS").text(names.len()).all(names)
}

/// Joins fields and the reply with their deadlines. It leaves out those that have expired since they were read.
pub(crate) fn with_deadlines(pairs: &[[Bytes; 2]], reply: &Reply) -> Option<Vec<Field>> {
    let deadlines = array(reply).filter(|deadlines| deadlines.len() == pairs.len())?;

    let mut fields = Vec::new();
    for ([name, value], deadline) in pairs.iter().cloned().zip(deadlines) {
        match integer(deadline)? {
            NO_FIELD => {}
            NO_DEADLINE => fields.push(Field { name, value, deadline_ms: None }),
            deadline_ms => fields.push(Field { name, value, deadline_ms: Some(deadline_ms) }),
        }
    }
    Some(fields)
}

/// The requests that look for these fields in another server. There must be at least one field.
pub(crate) fn lookups(key: &Bytes, fields: &[Field]) -> [Request; 2] {
    let names = fields.iter().map(|field| &field.name);
    [Request::on("HMGET", key).all(names.clone()), deadlines_request(key, names)]
}

/// Of the fields that differ in the replies to [`lookups`], the one that expires last. If that has expired, so have the others.
pub(crate) fn longest_difference<'a>(fields: &'a [Field], replies: &[Reply; 2]) -> Option<&'a Field> {
    let [values, deadlines] = replies.each_ref().map(|reply| array(reply).unwrap_or_default());
    let differs = |(index, field): &(usize, &Field)| {
        let has_value = values.get(*index) == Some(&Reply::Bulk(field.value.clone()));
        let has_deadline = deadlines.get(*index).and_then(integer) == Some(field.deadline_ms.unwrap_or(NO_DEADLINE));
        !has_value || !has_deadline
    };

    let differing = fields.iter().enumerate().filter(differs).map(|(_, field)| field);
    differing.max_by_key(|field| field.deadline_ms.unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_that_expires_hides_no_lasting_difference() {
        let pairs = ["gone", "lasting", "brief"].map(|name| [name.into(), "v".into()]);
        let fields = with_deadlines(&pairs, &Reply::array([NO_FIELD, NO_DEADLINE, 7])).unwrap();
        let difference = |values: [&'static str; 2], deadlines: [i64; 2]| {
            longest_difference(&fields, &[Reply::array(values), Reply::array(deadlines)])
                .map(|field| field.name.clone())
        };

        assert_eq!(difference(["v", "v"], [NO_DEADLINE, 7]), None);
        assert_eq!(difference(["v", "v"], [NO_DEADLINE, NO_DEADLINE]).unwrap(), "brief");
        assert_eq!(difference(["w", "v"], [NO_DEADLINE, NO_FIELD]).unwrap(), "lasting");
    }
}
