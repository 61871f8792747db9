//! The comparisons of a transaction.

use bytes::Bytes;

use super::page::Budget;
use super::rules::cost_of;
use crate::model::{Compare, Condition, Relation, Revision, Test};
use crate::store::{Present, Store};

/// Whether all of them hold; `None` if the budget has ended first. Then `compares` is what is left to check.
pub(super) fn hold(compares: &mut Vec<Compare>, store: &Store, budget: &mut Budget) -> Option<bool> {
    for (done, Compare { keys, condition }) in compares.iter_mut().enumerate() {
        let mut existing = store.within(keys).peekable();
        if existing.peek().is_none() && !condition.holds(None) {
            return Some(false);
        }
        for (key, present) in existing {
            if !budget.visit(condition.cost()) {
                // This key exists, so the rest is never taken for an absent key.
                *keys = keys.resumed_at(Bytes::copy_from_slice(key));
                compares.drain(..done);
                return None;
            }
            if !condition.holds(Some(present)) {
                return Some(false);
            }
        }
    }
    Some(true)
}

impl Condition {
    /// As how many keys it counts for each: to compare a large value takes longer.
    fn cost(&self) -> usize {
        if let Self::Test(Test::Value(_, expected)) = self { cost_of(expected) } else { 1 }
    }

    fn holds(&self, present: Option<Present<'_>>) -> bool {
        let (version, created, modified, lease) = present.map_or((0, Revision(0), Revision(0), None), |present| {
            (present.value.version, present.value.create_revision, present.mod_revision, present.value.lease)
        });
        match self {
            Self::Test(Test::Value(relation, expected)) => match present {
                Some(present) => relation.holds(&*present.value.bytes, &**expected),
                None => *relation == Relation::NotEqual,
            },
            Self::Test(Test::Version(relation, expected)) => relation.holds(&version, expected),
            Self::Test(Test::CreateRevision(relation, expected)) => relation.holds(&created, expected),
            Self::Test(Test::ModRevision(relation, expected)) => relation.holds(&modified, expected),
            Self::Test(Test::Present) => present.is_some(),
            Self::Test(Test::Absent) => present.is_none(),
            Self::Lease(relation, expected) => relation.holds(&lease, expected),
        }
    }
}

impl Relation {
    fn holds<T: Ord + ?Sized>(self, left: &T, right: &T) -> bool {
        match self {
            Self::Equal => left == right,
            Self::NotEqual => left != right,
            Self::Less => left < right,
            Self::LessOrEqual => left <= right,
            Self::Greater => left > right,
            Self::GreaterOrEqual => left >= right,
        }
    }
}
