//! What a connection speaks. A new variant does not compile until it has its names, its rule of admission and its gateway.

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Protocol {
    Native,
    Etcd,
    Redis,
    /// The HTTP API, and the data browser that uses it.
    Kv,
    View,
    /// HTTP that has reached no gateway, such as probes and scrapes.
    Http,
    /// A link that another member has opened.
    Peer,
    /// A link over which a follower passes on its Redis clients.
    Relay,
}

impl Protocol {
    pub(crate) const ALL: [Self; 8] =
        [Self::Native, Self::Etcd, Self::Redis, Self::Kv, Self::View, Self::Http, Self::Peer, Self::Relay];

    /// Its name in metrics, and for a gateway also in `--protocols`.
    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::Native => "client",
            Self::Etcd => "etcd",
            Self::Redis => "redis",
            Self::Kv => "kv",
            Self::View => "view",
            Self::Http => "http",
            Self::Peer => "peer",
            Self::Relay => "relay",
        }
    }

    /// Its name in a sentence.
    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Native | Self::Peer => "the native protocol",
            Self::Etcd => "the etcd API",
            Self::Redis | Self::Relay => "Redis",
            Self::Kv => "the HTTP API",
            Self::View => "the live view",
            Self::Http => "HTTP",
        }
    }

    /// Its name in `raftctl clients`. Members are no clients, and the node lists native ones itself, without taking a lock
    /// for each request.
    pub(super) const fn listed_as(self) -> Option<&'static str> {
        match self {
            Self::Etcd | Self::Redis => Some(self.label()),
            Self::Kv | Self::View | Self::Http => Some("http"),
            Self::Native | Self::Peer | Self::Relay => None,
        }
    }
}
