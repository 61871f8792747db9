//! The hashes of a value's fields, which show where two values differ. All records of a collection add to the same sums,
//! so their number depends on the type, and not on the data.

/// Only a recursive type has more. Its deeper fields count for the ones above them.
const MAX_FIELDS: usize = 4_096;

/// A field in [`FieldSums`].
#[derive(Clone, Copy)]
pub(super) struct FieldNumber(usize);

/// The value itself.
pub(super) const ROOT: FieldNumber = FieldNumber(0);

pub(crate) struct FieldSums(Vec<Field>);

#[derive(Default)]
struct Field {
    sum: u64,
    children: Vec<(&'static str, FieldNumber)>,
}

impl FieldSums {
    pub(super) fn new() -> Self {
        Self(vec![Field::default()])
    }

    /// Finds or adds the field `name` of `parent`.
    pub(super) fn enter(&mut self, parent: FieldNumber, name: &'static str) -> Option<FieldNumber> {
        let known = self.child(parent, name);
        if known.is_some() || self.0.len() == MAX_FIELDS {
            return known;
        }

        let new = FieldNumber(self.0.len());
        self.0.get_mut(parent.0)?.children.push((name, new));
        self.0.push(Field::default());
        Some(new)
    }

    pub(super) fn add(&mut self, field: FieldNumber, hash: u64) {
        if let Some(Field { sum, .. }) = self.0.get_mut(field.0) {
            *sum = sum.wrapping_add(hash);
        }
    }

    /// Names the innermost field in which the two values differ, if they do.
    pub(crate) fn difference(&self, other: &Self) -> Option<String> {
        if self.sum(Some(ROOT)) == other.sum(Some(ROOT)) {
            return None;
        }

        let mut path = Vec::new();
        let mut parents = Some((ROOT, ROOT));
        while let Some((ours, theirs)) = parents {
            let mut names = self.children(ours).iter().chain(other.children(theirs)).map(|(name, _)| *name);
            let differs = |name: &&str| self.sum(self.child(ours, name)) != other.sum(other.child(theirs, name));
            let Some(name) = names.find(differs) else { break };

            path.push(name);
            parents = self.child(ours, name).zip(other.child(theirs, name));
        }

        Some(if path.is_empty() { "a value".to_owned() } else { format!("the field `{}`", path.join(".")) })
    }

    fn children(&self, parent: FieldNumber) -> &[(&'static str, FieldNumber)] {
        self.0.get(parent.0).map_or(&[], |parent| &parent.children)
    }

    fn child(&self, parent: FieldNumber, name: &str) -> Option<FieldNumber> {
        self.children(parent).iter().find(|(known, _)| *known == name).map(|(_, child)| *child)
    }

    fn sum(&self, field: Option<FieldNumber>) -> Option<u64> {
        self.0.get(field?.0).map(|field| field.sum)
    }
}
