//! What INFO says about a server.

use std::collections::BTreeMap;

use redis_resp::Reply;

use super::error::{CopyError, Side};
use super::link::{field, string};
use crate::words::printable;

/// The names under which Redis and Valkey count the hashes whose fields expire.
const EXPIRING_FIELDS: [&str; 2] = ["subexpiry", "keys_with_volatile_items"];

pub(crate) struct Info {
    fields: BTreeMap<String, String>,
    /// In how many databases the keys were counted, if the server does not allow INFO.
    counted_databases: Option<usize>,
}

impl Info {
    pub(crate) fn parse(text: &[u8]) -> Self {
        let text = String::from_utf8_lossy(text);
        let lines = text.lines().filter_map(|line| line.split_once(':'));
        Self {
            fields: lines.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            counted_databases: None,
        }
    }

    /// Stands in for INFO, with the reply to HELLO and the number of keys in each database from the first on.
    pub(super) fn of_hello(hello: &Reply, sizes: &[i64]) -> Option<Self> {
        let text = |name| String::from_utf8(string(field(hello, name)?)?.into()).ok();
        let own = [("redis_version".to_owned(), text("version")?), ("redis_mode".to_owned(), text("mode")?)];
        let databases =
            sizes.iter().enumerate().map(|(database, keys)| (format!("db{database}"), format!("keys={keys}")));
        Some(Self { fields: databases.chain(own).collect(), counted_databases: Some(sizes.len()) })
    }

    pub(crate) const fn is_complete(&self) -> bool {
        self.counted_databases.is_none()
    }

    pub(crate) fn shows_only_first_database(&self) -> bool {
        self.counted_databases == Some(1)
    }

    fn field(&self, name: &str) -> Option<&str> {
        self.fields.get(name).map(String::as_str)
    }

    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        self.field(name)?.parse().ok()
    }

    /// One count of a field like `db0:keys=5,expires=1`.
    fn count(&self, name: &str, wanted: &str) -> u64 {
        let mut counts = self.field(name).unwrap_or_default().split(',').filter_map(|count| count.split_once('='));
        counts.find(|(name, _)| *name == wanted).and_then(|(_, count)| count.parse().ok()).unwrap_or(0)
    }

    /// For each field with this prefix, the rest of its name and one of its counts, unless that is zero.
    fn counts(&self, prefix: &str, wanted: &str) -> impl Iterator<Item = (&str, u64)> {
        let all =
            self.fields.keys().filter_map(move |name| Some((name.strip_prefix(prefix)?, self.count(name, wanted))));
        all.filter(|(_, count)| *count > 0)
    }

    /// The major and minor version.
    pub(crate) fn version(&self) -> Option<(u32, u32)> {
        self.version_in("redis_version")
    }

    fn version_in(&self, name: &str) -> Option<(u32, u32)> {
        let mut numbers = self.field(name)?.split('.').map(|number| number.parse().ok());
        Some((numbers.next()??, numbers.next()??))
    }

    /// Checks that it is a single server of at least this version.
    pub(crate) fn check_server(&self, side: Side, (major, minor): (u32, u32)) -> Result<(), CopyError> {
        // The second name is Valkey's.
        let mode = self.field("redis_mode").or_else(|| self.field("server_mode"));
        if self.field("cluster_enabled") == Some("1") || matches!(mode, Some("sentinel" | "cluster")) {
            return Err(CopyError::Usage(format!(
                "{side} is a Sentinel or a part of a Redis Cluster; expected a single server"
            )));
        }
        if self.version().ok_or(CopyError::Unexpected(side))? < (major, minor) {
            return Err(CopyError::Usage(format!("{side} is older than Redis {major}.{minor}")));
        }
        Ok(())
    }

    /// The databases that have keys, with the number of these.
    pub(crate) fn databases(&self) -> BTreeMap<u32, u64> {
        self.counts("db", "keys").filter_map(|(number, keys)| Some((number.parse().ok()?, keys))).collect()
    }

    pub(crate) fn has_expiring_fields(&self, database: u32) -> bool {
        EXPIRING_FIELDS.into_iter().any(|name| self.count(&format!("db{database}"), name) > 0)
    }

    pub(crate) fn has_deadlines(&self, database: u32) -> bool {
        self.count(&format!("db{database}"), "expires") > 0 || self.has_expiring_fields(database)
    }

    pub(crate) fn can_expire_fields(&self) -> bool {
        // Every Valkey reports Redis 7.2.
        self.version() >= Some((7, 4)) || self.version_in("valkey_version") >= Some((9, 0))
    }

    /// How many keys a scan that has just ended must have found. On a full disk, the cluster still counts those that have expired.
    pub(crate) fn least_scanned_keys(&self, database: u32) -> u64 {
        let [keys, expiring] = ["keys", "expires"].map(|name| self.count(&format!("db{database}"), name));
        if self.field("aof_last_write_status") == Some("ok") { keys } else { keys.saturating_sub(expiring) }
    }

    /// The commands that it has run since it started, and how often.
    pub(crate) fn calls(&self) -> impl Iterator<Item = (&str, u64)> {
        self.counts("cmdstat_", "calls")
    }

    pub(crate) fn eviction_policy(&self) -> Option<String> {
        self.field("maxmemory_policy")
            .filter(|policy| *policy != "noeviction")
            .map(|policy| printable(policy.as_bytes()))
    }

    pub(crate) fn is_replica(&self) -> bool {
        self.field("role") == Some("slave")
    }

    /// Two clusters of raftd may have the same `run_id`, which only counts their leaders.
    pub(crate) fn is_same_server(&self, other: &Self) -> bool {
        ["run_id", "raftd_leader"].into_iter().all(|name| self.field(name) == other.field(name))
    }

    /// Whether it is a replica that does not follow its primary now.
    pub(crate) fn is_cut_off(&self) -> bool {
        self.field("master_link_status") == Some("down")
    }

    /// Whether the server has certainly been written to. A save or a failover lowers the count, and a replica counts expiry too.
    pub(crate) fn has_writes_since(&self, before: &Self) -> bool {
        let changes = |info: &Self| info.number("rdb_changes_since_last_save").or_else(|| info.number("raftd_changes"));
        self.field("role") == Some("master") && changes(self) > changes(before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_databases_with_keys_are_copied() {
        let info =
            Info::parse(b"# Keyspace\r\ndb0:keys=5,expires=1,subexpiry=0\r\ndb3:keys=0\r\ndb12:keys=2,expires=0\r\n");
        assert_eq!(Vec::from_iter(info.databases()), [(0, 5), (12, 2)]);
    }

    #[test]
    fn what_would_be_lost_silently_is_noticed() {
        let info =
            Info::parse(b"db1:keys=1,subexpiry=0\ndb2:keys=1,subexpiry=1\ndb3:keys=1,keys_with_volatile_items=1");
        assert_eq!([1, 2, 3].map(|database| info.has_expiring_fields(database)), [false, true, true]);
        for (text, wanted) in [
            ("cluster_enabled:1", "Redis Cluster"),
            ("server_mode:sentinel", "Sentinel"),
            ("redis_version:6.0.9", "older"),
        ] {
            let error = Info::parse(text.as_bytes()).check_server(Side::Source, (6, 2)).unwrap_err();
            assert!(error.to_string().contains(wanted), "{text}");
        }
    }

    #[test]
    fn only_a_replica_without_its_link_is_cut_off() {
        let texts = ["role:master", "role:slave\r\nmaster_link_status:up", "role:slave\r\nmaster_link_status:down\r\n"];
        assert_eq!(texts.map(|text| Info::parse(text.as_bytes()).is_cut_off()), [false, false, true]);
    }

    #[test]
    fn only_a_rising_count_of_a_primary_shows_writes() {
        let info =
            |role, changes| Info::parse(format!("role:{role}\nrdb_changes_since_last_save:{changes}").as_bytes());
        let before = info("master", 9);
        let later = [info("master", 10), info("master", 9), info("master", 0), info("slave", 10)];
        assert_eq!(later.map(|info| info.has_writes_since(&before)), [true, false, false, false]);
    }
}
