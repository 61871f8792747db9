//! The released names of settings, as a view of the table. Only errors use them.

use std::fmt;

use super::row::Row;
use super::source::{Origin, describe};
use super::table::TABLE;

/// Declares [`Setting`] from pairs of a variant and its row.
macro_rules! released_settings {
    ($($variant:ident = $row:ident,)+) => {
        /// The settings of release 0.1.0, as errors name them. Programs may match all variants, so the list never
        /// grows; errors name later settings in their text instead.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Setting {
            $( #[doc = concat!("The setting `", stringify!($row), "`.")] $variant, )+
        }

        impl Setting {
            /// All variants, in the order of `--help` and `--check-config`.
            pub const ALL: [Self; 24] = [$(Self::$variant),+];

            const fn row(self) -> &'static Row {
                match self {
                    $( Self::$variant => &TABLE.$row, )+
                }
            }
        }
    };
}

released_settings! {
    Id = id,
    DataDir = data_dir,
    Listen = listen,
    PeerListen = peer_listen,
    Advertise = advertise,
    AdvertisePeer = advertise_peer,
    Cluster = cluster,
    Join = join,
    Dial = dial,
    ElectionTimeout = election_timeout,
    HeartbeatInterval = heartbeat_interval,
    ReadLease = read_lease,
    SnapshotThreshold = snapshot_threshold,
    SegmentSize = segment_size,
    HistoryBytes = history_bytes,
    QuotaBytes = quota_bytes,
    LogFormat = log_format,
    MaxKeyBytes = max_key_bytes,
    MaxValueBytes = max_value_bytes,
    MaxRequestBytes = max_request_bytes,
    MaxTransactionOperations = max_transaction_operations,
    MaxConnections = max_connections,
    MaxRequestsInFlight = max_requests_in_flight,
    HandshakeTimeout = handshake_timeout,
}

impl Setting {
    /// Returns the variant for a row, if it has one.
    pub(super) fn of(row: &Row) -> Option<Self> {
        Self::ALL.into_iter().find(|setting| setting.name() == row.name)
    }

    /// The name of the flag, without its dashes, and of the key in the file.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.row().name
    }

    /// The environment variable: `RAFTD_` and the name in capitals.
    #[must_use]
    pub fn variable(self) -> String {
        self.row().variable()
    }

    /// The default value.
    #[must_use]
    pub const fn default(self) -> Option<&'static str> {
        self.row().default()
    }
}

impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The value of a [`Setting`] as it was given, and its source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Given {
    /// The setting.
    pub setting: Setting,
    /// The value.
    pub text: String,
    /// Its source.
    pub origin: Origin,
}

impl fmt::Display for Given {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&describe(self.setting.row(), &self.text, &self.origin))
    }
}
