//! What INFO says about a server.

use std::collections::BTreeMap;

use super::DATABASES;
use super::error::ImportError;

/// The names under which Redis and Valkey count the hashes whose fields expire.
const EXPIRING_FIELDS: [&str; 2] = ["subexpiry", "keys_with_volatile_items"];

pub(super) struct Info(BTreeMap<String, String>);

impl Info {
    pub(super) fn parse(text: &[u8]) -> Self {
        let text = String::from_utf8_lossy(text);
        let fields = text.lines().filter_map(|line| line.split_once(':'));
        Self(fields.map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
    }

    fn field(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// The major and minor version.
    pub(super) fn version(&self) -> Option<(u32, u32)> {
        let mut numbers = self.field("redis_version")?.split('.').map(|number| number.parse().ok());
        Some((numbers.next()??, numbers.next()??))
    }

    /// Returns the databases that have keys, all or only one, with the number of their keys.
    pub(super) fn databases(&self, only: Option<u32>) -> Result<BTreeMap<u32, u64>, ImportError> {
        let unfit = |reason| Err(ImportError::Usage(reason));
        if self.field("cluster_enabled") == Some("1") || self.field("redis_mode") == Some("sentinel") {
            return unfit("SOURCE is a Sentinel or a part of a Redis Cluster; expected a single server".to_owned());
        }
        let mut databases = BTreeMap::new();
        for (name, counts) in &self.0 {
            let database = name.strip_prefix("db").and_then(|number| number.parse().ok());
            let Some(database) = database.filter(|database| only.is_none_or(|only| only == *database)) else {
                continue;
            };
            let counts: BTreeMap<_, _> = counts.split(',').filter_map(|count| count.split_once('=')).collect();
            let count = |name| counts.get(name).and_then(|count| count.parse().ok()).unwrap_or(0);
            if database >= DATABASES {
                return unfit(format!("the source has keys in database {database}; the cluster has only {DATABASES}"));
            }
            if EXPIRING_FIELDS.into_iter().any(|name| count(name) > 0) {
                return unfit(format!("database {database} has hash fields that expire, which the cluster lacks"));
            }
            databases.extend((count("keys") > 0).then(|| (database, count("keys"))));
        }
        Ok(databases)
    }

    /// Two clusters of raftd may have the same `run_id`, which only counts their leaders.
    pub(super) fn is_same_server(&self, other: &Self) -> bool {
        ["run_id", "raftd_leader"].into_iter().all(|name| self.field(name) == other.field(name))
    }

    /// Whether it is a replica that does not follow its primary now.
    pub(super) fn is_cut_off(&self) -> bool {
        self.field("master_link_status") == Some("down")
    }

    /// Whether the server has certainly been written to. A save lowers the count, and a replica counts expiry too.
    pub(super) fn has_writes_since(&self, before: &Self) -> bool {
        let changes = |info: &Self| info.field("rdb_changes_since_last_save")?.parse::<u64>().ok();
        self.field("role") == Some("master") && changes(self) > changes(before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn databases(text: &str, only: Option<u32>) -> Result<Vec<(u32, u64)>, String> {
        Info::parse(text.as_bytes()).databases(only).map(Vec::from_iter).map_err(|error| error.to_string())
    }

    #[test]
    fn the_databases_with_keys_are_copied() {
        let text = "# Keyspace\r\ndb0:keys=5,expires=1,subexpiry=0\r\ndb12:keys=2,expires=0\r\n";
        assert_eq!(databases(text, None).unwrap(), [(0, 5), (12, 2)]);
        assert_eq!(databases(&format!("{text}db16:keys=1"), Some(12)).unwrap(), [(12, 2)]);
    }

    #[test]
    fn what_would_be_lost_silently_is_refused() {
        for (text, wanted) in [
            ("db16:keys=1", "database 16"),
            ("db3:keys=1,subexpiry=1", "fields that expire"),
            ("db3:keys=1,keys_with_volatile_items=1", "fields that expire"),
            ("cluster_enabled:1", "Redis Cluster"),
        ] {
            assert!(databases(text, None).unwrap_err().contains(wanted), "{text}");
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
