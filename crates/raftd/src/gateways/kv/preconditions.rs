//! `If-Match` and `If-None-Match` (RFC 9110, section 13). The entity tag of a key is the revision that last changed it.

use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};
use kv_client::{Compare, Keys, Op, Relation, Revision, Test, Txn};

use super::failure::Failure;

/// The conditions of one request.
#[derive(Debug, Default)]
pub(super) struct Preconditions {
    if_match: Option<Tags>,
    if_none_match: Option<Tags>,
}

#[derive(Debug)]
enum Tags {
    /// `*`: the key exists.
    Any,
    Revisions(Vec<Revision>),
}

pub(super) fn entity_tag(revision: Revision) -> HeaderValue {
    HeaderValue::try_from(format!("\"{revision}\"")).expect("digits and quotes are valid")
}

impl Preconditions {
    pub(super) fn parse(headers: &HeaderMap) -> Result<Self, Failure> {
        Ok(Self {
            if_match: Tags::parse(headers, &header::IF_MATCH)?,
            if_none_match: Tags::parse(headers, &header::IF_NONE_MATCH)?,
        })
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.if_match.is_none() && self.if_none_match.is_none()
    }

    /// Whether `If-Match` fails for a key that was last changed at `revision`.
    pub(super) fn is_other_than_wanted(&self, revision: Revision) -> bool {
        self.if_match.as_ref().is_some_and(|tags| !tags.contain(revision))
    }

    /// Whether `If-None-Match` fails for it.
    pub(super) fn is_known(&self, revision: Revision) -> bool {
        self.if_none_match.as_ref().is_some_and(|tags| tags.contain(revision))
    }

    /// A transaction that runs `write` only if the conditions hold for `key`.
    pub(super) fn guard(&self, key: &Keys, write: Op) -> Txn {
        let none_of = |tags: &Tags| -> Vec<Compare> {
            let tests = match tags {
                Tags::Any => vec![Test::Absent],
                Tags::Revisions(all) => all.iter().map(|one| Test::ModRevision(Relation::NotEqual, *one)).collect(),
            };
            tests.into_iter().map(|test| Compare::new(key.clone(), test)).collect()
        };
        let txn = Txn::if_all(self.if_none_match.iter().flat_map(none_of)).then([write]);
        // Comparisons are joined by "and", so "one of these" is written as "not none of them".
        match &self.if_match {
            Some(tags) => Txn::if_all(none_of(tags)).otherwise([Op::Txn(txn)]),
            None => txn,
        }
    }
}

impl Tags {
    fn parse(headers: &HeaderMap, name: &HeaderName) -> Result<Option<Self>, Failure> {
        let invalid = || Failure::usage(format!("invalid {name}: expected * or an ETag of the key, such as \"12\""));
        let mut revisions = Vec::new();
        for value in headers.get_all(name) {
            for tag in value.to_str().map_err(|_| invalid())?.split(',').map(str::trim) {
                if tag == "*" {
                    return Ok(Some(Self::Any));
                }
                let number = revision_in(tag).ok_or_else(invalid)?;
                // The store gives an absent key the revision 0, but such a key has no tag.
                revisions.extend((number > 0).then_some(Revision(number)));
            }
        }
        Ok(headers.contains_key(name).then_some(Self::Revisions(revisions)))
    }

    fn contain(&self, revision: Revision) -> bool {
        match self {
            Self::Any => true,
            Self::Revisions(all) => all.contains(&revision),
        }
    }
}

/// Proxies that compress make a tag weak or append their coding, and shells remove its quotes. It still names one version.
fn revision_in(tag: &str) -> Option<u64> {
    let tag = tag.trim_start_matches("W/").trim_matches('"');
    let plain = ["-gzip", "-br", "-zstd"].into_iter().find_map(|coding| tag.strip_suffix(coding));
    plain.unwrap_or(tag).parse().ok()
}
