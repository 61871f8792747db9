//! The versions of a state machine that a program supports.

/// The feature levels that a program supports. The log and the messages of a cluster use only what all
/// members support. Level 0 is the first version of the state machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct FeatureLevels {
    /// The highest supported level. All lower ones are supported too.
    pub supported: u32,
    /// Holds the cluster at this level while this server is a member, so that its operator can go back to an older
    /// version.
    pub raise_to: Option<u32>,
}

impl FeatureLevels {
    /// Supports all levels up to `supported`.
    #[must_use]
    pub const fn up_to(supported: u32) -> Self {
        Self { supported, raise_to: None }
    }

    /// Holds the cluster at `raise_to`, if given.
    #[must_use]
    pub const fn held_at(self, raise_to: Option<u32>) -> Self {
        Self { raise_to, ..self }
    }
}
