//! Requests in words: for the audit log, the log of slow requests, `raftd log` and the live view.

use std::fmt;

use super::{ClusterCommand, Keys, Listing, Op, Put, PutLease, Quoted, Read, Shortened, Survey, Txn, Write};

/// What the live view shows of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Summary<'a> {
    /// What it does, in one word.
    pub name: &'static str,
    /// Its key, or the first of its keys.
    pub key: Option<&'a [u8]>,
    /// The value that it writes.
    pub value: Option<&'a [u8]>,
}

impl<'a> Summary<'a> {
    pub(crate) const fn named(name: &'static str) -> Self {
        Self { name, key: None, value: None }
    }

    pub(crate) const fn of_key(name: &'static str, key: &'a [u8]) -> Self {
        Self { name, key: Some(key), value: None }
    }

    pub(crate) const fn of_value(name: &'static str, key: &'a [u8], value: &'a [u8]) -> Self {
        Self { name, key: Some(key), value: Some(value) }
    }
}

impl Write {
    /// Its words in the audit log: every key that it may write, and no value.
    pub(crate) fn fmt_audit(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Op(op) | Self::Outlined(op, _) => write!(f, "op=").and_then(|()| fmt_op(f, op)),
            Self::GrantLease { id, ttl_ms } => {
                write!(f, "op=lease_grant ttl_ms={ttl_ms}")?;
                id.map_or(Ok(()), |id| write!(f, " lease={id}"))
            }
            Self::Compact(revision) => write!(f, "op=compact revision={revision}"),
            Self::Import(import) => {
                write!(f, "op=import source_revision={} leases={}", import.source_revision, import.leases.len())?;
                let verb = |value: &Option<_>| if value.is_some() { "set" } else { "del" };
                import.keys.iter().try_for_each(|(key, value)| write!(f, " ({} key={})", verb(value), Quoted(key)))
            }
            Self::Roster(change) => write!(f, "{change}"),
        }
    }

    /// Its words in `raftd log`, which also show the value of a put.
    pub(crate) fn fmt_log(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.fmt_audit(f)?;
        if let Self::Op(Op::Put(Put { value: Some(bytes), .. })) = self {
            write!(f, " {}", Shortened { name: "value", bytes })?;
        }
        Ok(())
    }

    pub(crate) fn summary(&self) -> Summary<'_> {
        match self {
            Self::Op(Op::Put(Put { key, value: Some(value), .. })) => Summary::of_value("set", key, value),
            Self::Op(Op::Put(Put { key, value: None, .. })) => Summary::of_key("touch", key),
            Self::Op(Op::Delete(Keys::Key(key))) => Summary::of_key("del", key),
            Self::Op(Op::Delete(Keys::Prefix(prefix))) => Summary::of_key("del-prefix", prefix),
            Self::Op(Op::Delete(Keys::Range { from, .. })) => Summary::of_key("del-range", from),
            Self::Op(Op::Increment { key, .. }) => Summary::of_key("incr", key),
            Self::Op(Op::Get(_) | Op::GetAt(..) | Op::Txn(_)) | Self::Outlined(..) => Summary::named("txn"),
            Self::GrantLease { .. } => Summary::named("grant"),
            Self::Compact(_) => Summary::named("compact"),
            Self::Import(_) => Summary::named("import"),
            Self::Roster(_) => Summary::named("roster"),
        }
    }
}

impl Read {
    pub(crate) fn fmt_log(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Op(op) | Self::Outlined(op, _) => write!(f, "op=").and_then(|()| fmt_op(f, op)),
            Self::Past(get, revision) => write!(f, "op=get {} revision={revision}", get.keys),
            Self::Lease { id, .. } => write!(f, "op=lease_show lease={id}"),
            Self::List { listings, .. } => {
                f.write_str("op=get")?;
                listings.iter().flat_map(Listing::keys).try_for_each(|keys| write!(f, " {keys}"))
            }
            Self::Survey(Survey::History(history)) => write!(f, "op=history {}", history.keys),
            Self::Survey(Survey::RevisionAgo(age_ms)) => write!(f, "op=revision_ago age_ms={age_ms}"),
            Self::Survey(Survey::Leases(ids)) => write!(f, "op=lease_show leases={}", ids.len()),
        }
    }
}

fn fmt_op(f: &mut fmt::Formatter<'_>, op: &Op) -> fmt::Result {
    match op {
        Op::Get(get) => write!(f, "get {}", get.keys),
        Op::GetAt(get, revision) => write!(f, "get {} revision={revision}", get.keys),
        Op::Put(Put { key, lease, .. }) => {
            write!(f, "set key={}", Quoted(key))?;
            match lease {
                PutLease::None => Ok(()),
                PutLease::Keep => f.write_str(" lease=keep"),
                PutLease::Granted(id) => write!(f, " lease={id}"),
                PutLease::Own { ttl_ms } => write!(f, " ttl_ms={ttl_ms}"),
            }
        }
        Op::Delete(keys) => write!(f, "del {keys}"),
        Op::Increment { key, by } => write!(f, "incr key={} by={by}", Quoted(key)),
        Op::Txn(Txn { compares, then, otherwise }) => {
            write!(f, "txn comparisons={}", compares.len())?;
            for (branch, ops) in [("then", then), ("else", otherwise)] {
                ops.iter().try_for_each(|op| write!(f, " {branch}=(").and(fmt_op(f, op)).and(f.write_str(")")))?;
            }
            Ok(())
        }
    }
}

impl ClusterCommand {
    pub(crate) fn fmt_log(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Compact { aged, history_bytes } => write!(f, "op=compact aged={aged} history_bytes={history_bytes}"),
            Self::Expire => f.write_str("op=expire"),
            Self::SetQuota { quota_bytes: Some(quota_bytes) } => write!(f, "op=set_quota quota_bytes={quota_bytes}"),
            Self::SetQuota { quota_bytes: None } => f.write_str("op=set_quota quota_bytes=none"),
        }
    }

    pub(crate) const fn summary(&self) -> Summary<'static> {
        Summary::named(match self {
            Self::Compact { .. } => "compact",
            Self::Expire => "expire",
            Self::SetQuota { .. } => "quota",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_summary_does_not_pass_a_write_off_as_another() {
        let name = |op| Write::Op(op).summary().name;
        assert_eq!(name(Op::Put(Put::new("a", ""))), "set");
        assert_eq!(name(Op::Put(Put { value: None, ..Put::new("a", "") })), "touch");
        assert_eq!(name(Op::Delete(Keys::Key("a".into()))), "del");
        assert_eq!(name(Op::Delete(Keys::Prefix("a".into()))), "del-prefix");
        assert_eq!(name(Op::Delete(Keys::range("a".into(), Some("c".into())))), "del-range");
    }

    #[test]
    fn a_transaction_names_its_keys_and_no_value() {
        let put = Op::Put(Put { lease: PutLease::Keep, ..Put::new("a\n", "secret") });
        let inner =
            Op::Txn(Txn { then: vec![Op::Delete(Keys::range("a".into(), Some("c".into())))], ..Txn::default() });
        let write = Write::Op(Op::Txn(Txn { compares: Vec::new(), then: vec![put], otherwise: vec![inner] }));
        let expected = r#"op=txn comparisons=0 then=(set key="a\n" lease=keep) else=(txn comparisons=0 then=(del from="a" to="c"))"#;
        assert_eq!(fmt::from_fn(|f| write.fmt_audit(f)).to_string(), expected);
    }
}
