//! What the end of an attempt means: a result, an error, a retry, or a new envelope; and whether a write is in doubt.
//!
//! - A retry of a write sends the same bytes: same session, same sequence, same deadline. The store applies them
//!   once, however often they arrive.
//! - A write is *in doubt* from the moment it is handed to a connection until a response says that this attempt was not
//!   applied. Doubt from an earlier attempt stays until the store itself settles it.
//! - The store settles it by applying or refusing *this envelope* for good. `DeadlinePassed` is such a refusal: stamps
//!   only grow, all attempts carry one deadline, and had an earlier attempt been applied, the store would have responded
//!   with the reply it keeps, which it looks up before it checks the deadline. So nothing was applied and nothing ever will be.
//! - `SessionExpired` settles nothing: the store no longer knows whether an earlier attempt was applied.

use kv_store::api::{RequestError, RequestErrorKind, ResponseBody};
use kv_store::{Limit, Outcome, Refusal};

use crate::error::{ConnectionError, Error, ErrorKind, no_endpoint_is_reachable};

/// How often one operation may start over after the store called its session or its deadline too old. Once is normal
/// after a long rest; more mean that the servers disagree about the time.
const MAX_RENEWALS: u32 = 3;

/// What the attempts of one operation have shown so far.
#[derive(Debug, Default)]
pub(crate) struct Attempts {
    /// Whether the request is about one node, so that an unreachable endpoint is not followed by the next.
    is_local: bool,
    /// How many have ended.
    pub(crate) ended: u32,
    /// How many had a connection, and sent the request.
    pub(crate) sent: u32,
    /// Whether the write may have been applied.
    pub(crate) in_doubt: bool,
    /// The same before the attempt in progress.
    was_in_doubt: bool,
    /// Whether the attempt in progress has all the time that is left.
    is_last: bool,
    renewals: u32,
    last_error: Option<AttemptError>,
    was_reached: bool,
}

/// Why an attempt did not end the operation.
#[derive(Clone, Debug, PartialEq, Eq)]
enum AttemptError {
    /// No connection.
    Unreachable(String),
    /// A connection and no response.
    Unanswered(String),
    /// A response: not done in time, and why. Silence afterwards says less.
    NotInTime(String),
    /// A response: there is no leader, or the leader has changed.
    NoLeader(String),
    /// A response: there was no room for another one.
    Full(String),
}

impl AttemptError {
    fn reason(&self) -> &str {
        match self {
            Self::Unreachable(reason)
            | Self::Unanswered(reason)
            | Self::NotInTime(reason)
            | Self::NoLeader(reason)
            | Self::Full(reason) => reason,
        }
    }
}

/// What to do after an attempt.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// The operation has its result.
    Done(ResponseBody),
    /// The operation has failed.
    Failed(Error),
    /// Retry.
    Retry(RetryTarget),
    /// Retry with a new envelope.
    Renew(Renewal),
}

/// Where to retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RetryTarget {
    /// At another server: this one cannot be reached, or does not respond.
    Elsewhere,
    /// At another server after a pause: this one is healthy but has no leader.
    Later,
    /// At the same server after a pause: it needs more time.
    Same,
}

/// What is renewed for the next attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Renewal {
    /// The envelope alone, after a pause: it says which responses have come since, and the store drops those.
    Envelope,
    /// The estimate of cluster time too, by a new handshake.
    Clock,
    /// All of that, and the session, which the store no longer knows.
    Session,
}

impl Attempts {
    pub(crate) fn new(is_local: bool) -> Self {
        Self { is_local, ..Self::default() }
    }

    /// A request is about to be sent. `is_last`: it has all the time that is left.
    pub(crate) const fn begin(&mut self, is_change: bool, is_last: bool) {
        self.sent += 1;
        self.was_in_doubt = self.in_doubt;
        self.in_doubt = is_change;
        self.is_last = is_last;
    }

    /// Why the last attempt did not end the operation.
    pub(crate) fn last_reason(&self) -> Option<&str> {
        self.last_error.as_ref().map(AttemptError::reason)
    }

    /// The error of an operation whose time is over: what kept it from a result last.
    pub(crate) fn timed_out(&self) -> Error {
        let (kind, reason) = match &self.last_error {
            Some(AttemptError::Unreachable(reason)) if !self.was_reached && self.is_local => (
                ErrorKind::Unavailable,
                format!(
                    "the first endpoint is unreachable, and local reads use no other; \
                     start that node or list another one first ({reason})"
                ),
            ),
            Some(AttemptError::Unreachable(reason)) if !self.was_reached => {
                (ErrorKind::Unavailable, no_endpoint_is_reachable(reason))
            }
            Some(AttemptError::NoLeader(reason)) => (ErrorKind::NoLeader, reason.clone()),
            Some(AttemptError::NotInTime(reason)) => (ErrorKind::Timeout, reason.clone()),
            Some(AttemptError::Full(reason)) => (ErrorKind::Overloaded, reason.clone()),
            Some(AttemptError::Unreachable(reason) | AttemptError::Unanswered(reason)) => {
                (ErrorKind::Timeout, format!("no response in time (last: {reason})"))
            }
            None if self.was_reached => (ErrorKind::Timeout, "no response in time".to_owned()),
            None => (ErrorKind::Unavailable, "no endpoint was reachable in time".to_owned()),
        };

        Error::new(kind, reason).in_doubt(self.in_doubt)
    }

    /// There was no connection.
    pub(crate) fn unreachable(&mut self, reason: String) -> Next {
        self.last_error = Some(AttemptError::Unreachable(reason));
        Next::Retry(RetryTarget::Elsewhere)
    }

    /// A server was reached that has no leader, or no cluster.
    pub(crate) fn no_leader(&mut self, reason: String) -> Next {
        self.was_reached = true;
        self.last_error = Some(AttemptError::NoLeader(reason));
        Next::Retry(RetryTarget::Later)
    }

    /// The connection to the server at `address` brought no response.
    pub(crate) fn no_response(&mut self, address: &str, why: &ConnectionError) -> Next {
        self.was_reached = true;
        if *why == ConnectionError::Busy {
            return Next::Failed(Error::new(ErrorKind::Overloaded, why.to_string()).in_doubt(self.was_in_doubt));
        }

        if *why == ConnectionError::NotSent {
            self.in_doubt = self.was_in_doubt;
        }
        if !matches!(self.last_error, Some(AttemptError::NotInTime(_))) {
            self.last_error = Some(AttemptError::Unanswered(format!("{address}: {why}")));
        }

        Next::Retry(RetryTarget::Elsewhere)
    }

    /// A server responded.
    pub(crate) fn classify_response(&mut self, body: Result<ResponseBody, RequestError>) -> Next {
        self.was_reached = true;
        match body {
            Ok(ResponseBody::Written(Err(refusal))) => self.refused(&refusal),
            Ok(
                body @ (ResponseBody::Written(Ok(Outcome { .. }))
                | ResponseBody::Answer(_)
                | ResponseBody::NodeStatus(_)
                | ResponseBody::StateHash { .. }
                | ResponseBody::Leadership(_)
                | ResponseBody::Members(_)
                | ResponseBody::Unwatched
                | ResponseBody::Backup(_)),
            ) => Next::Done(body),
            Err(error) => {
                self.in_doubt = self.was_in_doubt || error.maybe_applied;
                self.not_done(error)
            }
        }
    }

    /// The server could not do it.
    fn not_done(&mut self, error: RequestError) -> Next {
        let failed = |kind, error: RequestError, doubt| Next::Failed(Error::new(kind, error.message).in_doubt(doubt));
        match error.kind {
            RequestErrorKind::NoLeader | RequestErrorKind::LeaderChanged => self.no_leader(error.message),
            // The server had all our time, but for the way of its response. A retry in what is left could only create a doubt.
            RequestErrorKind::Timeout if self.is_last && !self.in_doubt => failed(ErrorKind::Timeout, error, false),
            RequestErrorKind::Timeout => {
                self.last_error = Some(AttemptError::NotInTime(error.message));
                Next::Retry(RetryTarget::Elsewhere)
            }
            RequestErrorKind::Stopping => {
                self.last_error = Some(AttemptError::Unanswered(error.message));
                Next::Retry(RetryTarget::Elsewhere)
            }
            RequestErrorKind::Overloaded => failed(ErrorKind::Overloaded, error, self.in_doubt),
            RequestErrorKind::NoSpace => failed(ErrorKind::NoSpace, error, self.in_doubt),
            RequestErrorKind::TooLarge => failed(ErrorKind::TooLarge, error, self.in_doubt),
            RequestErrorKind::Invalid => failed(ErrorKind::Invalid, error, self.in_doubt),
            RequestErrorKind::Denied | RequestErrorKind::Unauthenticated => {
                Next::Failed(Error::denied_by(error).in_doubt(self.in_doubt))
            }
            // What is in progress is its own earlier attempt.
            RequestErrorKind::Conflict
                if self.in_doubt && matches!(self.last_error, Some(AttemptError::NotInTime(_))) =>
            {
                Next::Retry(RetryTarget::Same)
            }
            RequestErrorKind::Conflict => failed(ErrorKind::Conflict, error, self.in_doubt),
            RequestErrorKind::Compacted { oldest } => Next::Failed(Error::compacted(error.message, oldest)),
            RequestErrorKind::NotElected => failed(ErrorKind::Timeout, error, self.in_doubt),
            // Or the reason of a newer server, which still says whether there is a doubt.
            RequestErrorKind::NoSuccessor | RequestErrorKind::NotReady | _ => {
                failed(ErrorKind::Server, error, self.in_doubt)
            }
        }
    }

    /// The store refused the envelope: the same on every replica.
    fn refused(&mut self, refusal: &Refusal) -> Next {
        let failed = |doubt| Next::Failed(Error::refused(refusal).in_doubt(doubt));
        match refusal {
            Refusal::SessionExpired if self.was_in_doubt => failed(true),
            Refusal::SessionExpired => self.renew(Renewal::Session, refusal),
            Refusal::DeadlinePassed => self.renew(Renewal::Clock, refusal),
            // The store says so only of what the client has called received: a bug of one of them, and then nothing is certain.
            Refusal::AlreadyAnswered { .. } => failed(true),
            // The replies that take the room may be in flight to other tasks of this client.
            Refusal::Overloaded { what: Limit::KeptReplies } if !self.was_in_doubt => {
                self.renew(Renewal::Envelope, refusal)
            }
            // An earlier attempt may still be in flight, and find room.
            Refusal::Overloaded { .. } => failed(self.was_in_doubt),
            Refusal::WrongType(_)
            | Refusal::TooLarge { .. }
            | Refusal::TooManyOperations { .. }
            | Refusal::AnswerTooLarge
            | Refusal::EmptyKey
            | Refusal::TtlOutOfRange
            | Refusal::AuthChange(_)
            | Refusal::NoSuchLease { .. }
            | Refusal::NoSpace { .. }
            | Refusal::NoSuchKey
            | Refusal::LeaseExists { .. }
            | Refusal::TooManyParts
            | Refusal::TooManyKeys
            | Refusal::Compacted { .. }
            | Refusal::FutureRevision { .. }
            | Refusal::Unreadable => failed(false),
            // Servers send a denial as an error.
            Refusal::Denied(_) | _ => failed(self.was_in_doubt),
        }
    }

    /// Nothing was applied, and a new envelope may do better.
    fn renew(&mut self, renewal: Renewal, refusal: &Refusal) -> Next {
        self.in_doubt = false;

        // The responses that fill the session are in flight: it is only a matter of time.
        self.renewals += u32::from(renewal != Renewal::Envelope);
        if self.renewals > MAX_RENEWALS {
            return Next::Failed(Error::refused(refusal));
        }

        self.last_error = Some(match renewal {
            Renewal::Envelope => AttemptError::Full(refusal.to_string()),
            Renewal::Clock | Renewal::Session => AttemptError::Unanswered(refusal.to_string()),
        });

        Next::Renew(renewal)
    }
}

#[cfg(test)]
#[path = "attempts_tests.rs"]
mod tests;
