//! What admission must know of a command, and only its state machine can read.

/// Whose command it is, and whether it may wait. The default is an ordinary command that keeps its order with all others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Label {
    /// Under overload, sessions take turns where their clients are not known.
    pub session: u64,
    /// Its number in the session, if the machine applies it only once. A copy then gets the reply of the original.
    pub sequence: Option<u64>,
    /// How it is treated under overload.
    pub class: Class,
}

/// How a command is treated under overload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Class {
    /// It waits for its turn, and is refused if too little of its own time is left.
    #[default]
    Ordinary,
    /// It keeps a promise of the cluster, as the renewal of a lease does, and overtakes the others.
    Urgent,
    /// It completes work that the leader has accepted before. Neither a long wait nor a full disk refuses it, so its
    /// proposer must stop accepting work then.
    Accepted,
    /// It gives something back, such as a lock. It overtakes the ordinary commands, except those of its own sender with
    /// which it shares a [subject](crate::machine::tuning::Tuning::subjects). Its sender's later commands stay behind it.
    Release,
}
