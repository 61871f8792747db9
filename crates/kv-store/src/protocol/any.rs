//! A write or a read in either version. Their methods have an arm for each, so that a server needs none.

use std::convert::Infallible;
use std::fmt;

use crate::model::{
    Access, Accesses, PinId, Quoted, Read, Revision, Right, SizeError, SizeLimits, Summary, Survey, Write,
};
use crate::plain::{Command, Query};

/// A write of either version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AnyWrite {
    /// Of the model.
    Model(Write),
    /// In the plain form.
    Plain(Command),
}

impl AnyWrite {
    /// The feature level from which it can be applied.
    pub fn level(&self) -> u32 {
        match self {
            Self::Model(write) => write.level(),
            Self::Plain(_) => 0,
        }
    }

    /// The pin that its client needs, and the oldest past revision that it will read.
    pub fn pin(&self) -> Option<(PinId, Option<Revision>)> {
        match self {
            Self::Model(write) => write.pin(),
            Self::Plain(_) => None,
        }
    }

    /// How many keys it may set.
    pub fn value_count(&self) -> u64 {
        let mut count = 0;
        let Ok(()) = self.check_each::<Infallible>(&mut |access| {
            count += u64::from(matches!(access, Access::Value(_)));
            Ok(())
        });
        count
    }

    /// Whether it only renews a lease.
    pub const fn is_renewal(&self) -> bool {
        matches!(self, Self::Plain(Command::KeepAlive { .. }))
    }

    /// Whether it may write a value or grant a lease.
    pub fn adds_data(&self) -> bool {
        match self {
            Self::Model(write) => write.adds_data(),
            Self::Plain(command) => command.adds_data(),
        }
    }

    /// Its words in the audit log: every key that it may write, and no value.
    pub fn audit_words(&self) -> impl fmt::Display {
        fmt::from_fn(|f| match self {
            Self::Model(write) => write.fmt_audit(f),
            Self::Plain(command) => command.fmt_audit(f),
        })
    }

    /// Whether its reply may be large, as it returns what is in the store.
    pub(crate) fn returns_keys(&self) -> bool {
        match self {
            Self::Model(write) => write.returns_keys(),
            Self::Plain(command) => command.returns_keys(),
        }
    }

    /// Whether its session keeps the reply for a retry. A command that only reads may run again instead.
    pub(crate) fn is_remembered(&self) -> bool {
        match self {
            Self::Model(_) => true,
            Self::Plain(command) => !command.only_reads(),
        }
    }

    pub(super) fn check_sizes(&self, limits: &SizeLimits) -> Result<(), SizeError> {
        match self {
            Self::Model(write) => write.check_sizes(limits),
            Self::Plain(command) => command.check_sizes(limits),
        }
    }

    pub(super) fn fmt_log(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Model(write) => write.fmt_log(f),
            Self::Plain(command) => command.fmt_log(f),
        }
    }

    pub(super) fn summary(&self) -> Summary<'_> {
        match self {
            Self::Model(write) => write.summary(),
            Self::Plain(command) => command.summary(),
        }
    }
}

impl Accesses for AnyWrite {
    fn check_each<E>(&self, check: &mut impl FnMut(Access<'_>) -> Result<(), E>) -> Result<(), E> {
        match self {
            Self::Model(write) => write.check_each(check),
            Self::Plain(command) => command.check_each(check),
        }
    }
}

/// A read of either version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AnyRead {
    /// Of the model. It is boxed because every request in flight has room for a read.
    Model(Box<Read>),
    /// In the plain form.
    Plain {
        /// What to read.
        query: Query,
        /// Whether the client wants [`Details`](super::Details).
        details: bool,
    },
    /// In the plain form, at a past revision.
    PlainAt(Query, Revision),
}

impl AnyRead {
    /// The right that it needs.
    pub fn right(&self) -> Right<'_> {
        match self {
            Self::Model(read) => Right::for_read(read),
            Self::Plain { query, .. } | Self::PlainAt(query, _) => Right::to_read(query),
        }
    }

    /// Its words in a log: the keys that it reads.
    pub fn words(&self) -> impl fmt::Display {
        fmt::from_fn(move |f| match self {
            Self::Model(read) => read.fmt_log(f),
            Self::Plain { query, .. } | Self::PlainAt(query, _) => match query {
                Query::Get { key } => write!(f, "op=get key={}", Quoted(key)),
                Query::Scan { prefix, .. } => write!(f, "op=get prefix={}", Quoted(prefix)),
                Query::Leases { .. } => f.write_str("op=lease_list"),
            },
        })
    }

    /// The pin that its client may need, and the oldest past revision that it reads.
    pub fn pin(&self) -> Option<(PinId, Option<Revision>)> {
        match self {
            Self::Model(read) => read.pin(),
            Self::Plain { .. } | Self::PlainAt(..) => None,
        }
    }

    /// Whether its result says anything about leases, which have no history.
    pub(crate) fn reads_leases(&self) -> bool {
        match self {
            Self::Model(read) => matches!(**read, Read::Lease { .. } | Read::Survey(Survey::Leases(_))),
            Self::Plain { details: true, .. } => true,
            Self::Plain { query, .. } | Self::PlainAt(query, _) => matches!(query, Query::Leases { .. }),
        }
    }

    /// Whether it visits one version of one key at most, whatever is in the store.
    pub fn is_short(&self) -> bool {
        match self {
            Self::Model(read) => read.is_short(),
            Self::Plain { query, .. } => query.is_short(),
            Self::PlainAt(..) => false,
        }
    }

    pub(super) fn check_sizes(&self, limits: &SizeLimits) -> Result<(), SizeError> {
        match self {
            Self::Model(read) => read.check_sizes(limits),
            Self::Plain { query, .. } | Self::PlainAt(query, _) => query.check_sizes(limits),
        }
    }
}
