//! Operations as one line of words, for the audit log and `raftd log`. Values are left out.

use std::fmt;

use kv_store::ops::{Op, Put, PutLease, Txn, Write};

use crate::quoted::Quoted;

pub(crate) struct WriteText<'a>(pub(crate) &'a Write);

impl fmt::Display for WriteText<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Write::Op(op) => write!(f, "op=").and_then(|()| write_op(f, op)),
            Write::GrantLease { id, ttl_ms } => {
                write!(f, "op=lease_grant ttl_ms={ttl_ms}")?;
                id.map_or(Ok(()), |id| write!(f, " lease={id}"))
            }
            Write::Compact(revision) => write!(f, "op=compact revision={revision}"),
            _ => f.write_str("op=unknown"),
        }
    }
}

fn write_op(f: &mut fmt::Formatter<'_>, op: &Op) -> fmt::Result {
    match op {
        Op::Get(get) => write!(f, "get {}", get.keys),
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
                ops.iter().try_for_each(|op| write!(f, " {branch}=(").and(write_op(f, op)).and(f.write_str(")")))?;
            }
            Ok(())
        }
        _ => f.write_str("unknown"),
    }
}

#[cfg(test)]
mod tests {
    use kv_store::Keys;

    use super::*;

    #[test]
    fn a_transaction_names_its_keys_and_no_value() {
        let put = Op::Put(Put { lease: PutLease::Keep, ..Put::new("a\n", "secret") });
        let inner =
            Op::Txn(Txn { then: vec![Op::Delete(Keys::range("a".into(), Some("c".into())))], ..Txn::default() });
        let write = Write::Op(Op::Txn(Txn { compares: Vec::new(), then: vec![put], otherwise: vec![inner] }));
        let expected = r#"op=txn comparisons=0 then=(set key="a\n" lease=keep) else=(txn comparisons=0 then=(del from="a" to="c"))"#;
        assert_eq!(WriteText(&write).to_string(), expected);
    }
}
