//! The comparisons of a transaction.

use super::page::Budget;
use crate::model::{Compare, Condition, Refusal, Relation, Revision, Test};
use crate::store::{Present, Store};

/// Whether all of them hold.
pub(super) fn holds(compares: &[Compare], store: &Store, budget: &mut Budget) -> Result<bool, Refusal> {
    for Compare { keys, condition } in compares {
        let mut existing = store.within(keys).peekable();
        if existing.peek().is_none() && !condition.holds(None) {
            return Ok(false);
        }
        for (_, present) in existing {
            if !budget.visit(condition.cost()) {
                return Err(Refusal::TooManyKeys);
            }
            if !condition.holds(Some(present)) {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

impl Condition {
    /// As how many keys it counts for each: to compare a large value takes longer.
    const fn cost(&self) -> usize {
        if let Self::Test(Test::Value(_, expected)) = self { 1 + expected.len() / 4_096 } else { 1 }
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
