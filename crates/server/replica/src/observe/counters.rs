//! Counters of a server's activity.

/// How often a replica has made each decision since its start. The counters never decrease.
///
/// Durations, sizes and the use of limits are measured outside the replica, in [`Metrics`](crate::observe::metrics::Metrics).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// Elections in which it was a candidate.
    pub elections_started: u64,
    /// Elections it won.
    pub elections_won: u64,
    /// Times it stepped down as leader.
    pub step_downs: u64,
    /// Leadership transfers it started.
    pub transfers_begun: u64,
    /// Commands it appended as leader.
    pub commands_proposed: u64,
    /// Batches of these commands: one AppendEntries per follower each.
    pub batches_proposed: u64,
    /// Proposals it rejected, for any reason.
    pub proposals_refused: u64,
    /// Proposals it forwarded to the leader.
    pub proposals_forwarded: u64,
    /// Commands applied to the state machine.
    pub commands_applied: u64,
    /// Linearizable reads requested.
    pub reads: u64,
    /// Read indexes requested for them: the reads of one batch share one.
    pub read_batches: u64,
    /// Local reads requested.
    pub local_reads: u64,
    /// Lease reads started. A read that outlived the lease is repeated, and also counted, as a linearizable one.
    pub lease_reads: u64,
    /// Snapshots taken of its own state.
    pub snapshots_taken: u64,
    /// Leaders' snapshots that replaced its state.
    pub snapshots_installed: u64,
    /// State hashes sent to the other members.
    pub states_compared: u64,
    /// Times it was quarantined because its state was wrong.
    pub quarantines: u64,
    /// Protocol messages sent to peers.
    pub messages_sent: u64,
    /// Messages received from peers.
    pub messages_received: u64,
    /// Protocol violations by peers.
    pub misbehaviours: u64,
    /// Writes submitted to the disk.
    pub writes_issued: u64,
    /// Writes confirmed by the disk.
    pub writes_confirmed: u64,
}
