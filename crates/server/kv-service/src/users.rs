//! Users: who sends a request, and whether it is served.
//!
//! The store checks writes when it applies them; this node only names their sender. Everything else is checked here, on
//! arrival and again when the state is read.
//!
//! | file | decides |
//! |---|---|
//! | `callers` | who is on a connection |
//! | `rights` | whether a request has its right, and whether this node's users are recent enough to say |
//! | `login`, `queue` | how passwords and tokens are verified, and in which order |
//! | `tokens` | how long a token is valid |
//! | `changes` | when users and roles may be changed; the initial password of root |

mod callers;
mod changes;
mod login;
mod queue;
mod recent;
mod rights;
#[cfg(test)]
mod tests;
mod tokens;

use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;

use kv_store::SessionHeader;
use kv_store::api::{RequestError, RequestErrorKind};
use kv_store::auth::{AuthResponse, AuthStatus, Change, Password, PasswordHash};
use raft_core::Instant;
use raft_node::metrics::Limit;

pub(crate) use self::callers::Callers;
use self::changes::InitialRoot;
use self::queue::{Claim, MAX_WAITING, Queue};
use self::rights::UnappliedChanges;
pub(crate) use self::rights::{Rights, behind, has_left, refused};
pub use self::tokens::TokenLife;
use crate::context::Context;
use crate::errors::rejection;
use crate::latencies::Latencies;
use crate::passwords::{self, DerivedKey, PasswordJob};
use crate::request::{Continuation, PendingRequest, Waiting};
use kv_store::protocol::{UserCall, disguise};

/// The users of one node's clients.
#[derive(Debug, Default)]
pub(crate) struct Users {
    pub(crate) callers: Callers,
    pub(crate) has_redis_password: bool,
    /// Reads the time since 1970; `None` in a service that runs in virtual time.
    pub(crate) wall_clock: Option<fn() -> Duration>,
    unapplied: UnappliedChanges,
    initial_root: Option<InitialRoot>,
    /// `None` in a service that no thread hashes passwords for.
    jobs: Option<SyncSender<PasswordJob>>,
    queue: Queue<Work>,
    /// What the thread works on, and its result once it is there.
    running: Option<(Claim, Work)>,
    pub(crate) derived: Option<Result<DerivedKey, String>>,
}

/// The user of a Redis client that names none.
pub const REDIS_USER: &str = "default";

/// A request that waits for the hash of its password.
#[derive(Debug)]
struct Work {
    request: Box<PendingRequest>,
    password: Password,
    purpose: Purpose,
}

#[derive(Debug)]
enum Purpose {
    Login { user: String, rights: Rights },
    Change(SessionHeader, Change),
}

impl Users {
    /// Returns the passwords to hash. There is one at a time.
    pub(crate) fn password_jobs(&mut self) -> Receiver<PasswordJob> {
        let (sender, receiver) = sync_channel(1);
        self.jobs = Some(sender);
        receiver
    }

    /// Serves nothing until users were enabled, and enables them with this password for root.
    pub(crate) fn set_initial_root(&mut self, hash: PasswordHash) {
        self.initial_root = Some(InitialRoot::new(hash));
    }

    pub(crate) const fn has_initial_root(&self) -> bool {
        self.initial_root.is_some()
    }

    /// Takes a request about users. It continues in [`Self::handle_confirmed`].
    pub(crate) fn handle_request(
        &mut self,
        mut request: Box<PendingRequest>,
        wanted: UserCall,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        self.check_initialized(context)?;
        let is_login = matches!(wanted, UserCall::Password(..) | UserCall::Token(..));
        if is_login || matches!(&wanted, UserCall::Change(_, change) if change.password().is_some()) {
            self.callers.check_confidential(request.id.connection)?;
        }
        let deadline = if is_login { login::confirmation_deadline(&request, context) } else { request.early_deadline };
        request.read = Some(Continuation::Users(Box::new(wanted)));
        context.node.read(Waiting::client(request), deadline);
        Ok(())
    }

    /// Continues a request about users, now that this node has all acknowledged changes, or has failed to confirm that.
    /// In the first case the sender is known to have the right for it.
    pub(crate) fn handle_confirmed(
        &mut self,
        request: Box<PendingRequest>,
        wanted: UserCall,
        confirmed: Result<(), RequestError>,
        context: &mut Context<'_, '_>,
    ) -> Result<(), RequestError> {
        let rights = if confirmed.is_ok() { Rights::Current } else { Rights::Unconfirmed };
        let auth = context.store().auth();
        let response = match (wanted, confirmed) {
            // Local reads need no leader, so neither does a login. An outdated password gives an outdated identity.
            (UserCall::Password(user, password), _) => {
                return self.log_in(request, user, password, rights, context);
            }
            (UserCall::Token(user, token), _) => self.verify_token(&request, user, token, rights, context)?,
            (_, Err(error)) => return Err(error),
            (UserCall::Change(session, change), Ok(())) => return self.change(request, session, change, context),
            (UserCall::List, Ok(())) => AuthResponse::Directory(auth.directory()),
            (UserCall::Status, Ok(())) => {
                let mut status = AuthStatus::default();
                status.is_enabled = auth.is_enabled();
                if auth.is_enabled() && self.callers.is_user(&request, auth)? {
                    status.user = self.callers.name(request.id.connection).map(str::to_owned);
                }
                AuthResponse::Status(status)
            }
        };
        respond(&request, &response, context);
        Ok(())
    }

    fn enqueue(&mut self, user: Option<String>, work: Work) -> Result<(), RequestError> {
        let claim = Claim::new(user, self.callers.address(work.request.id.connection));
        if self.queue.push(claim, work.request.early_deadline, work) {
            return Ok(());
        }
        let message = format!("too many passwords wait to be verified, at most {MAX_WAITING}; retry later");
        Err(rejection(RequestErrorKind::Overloaded, message))
    }

    /// Takes the result of the thread, and gives it the next password. Returns whether a change may have been proposed.
    pub(crate) fn advance(&mut self, latencies: &mut Latencies, context: &mut Context<'_, '_>) -> bool {
        let done = self.derived.take().and_then(|derived| Some((derived, self.running.take()?)));
        let has_result = done.is_some();
        if let Some((derived, (claim, Work { request, purpose, .. }))) = done {
            self.queue.wake();
            let receipt = request.receipt;
            match (derived, purpose) {
                (Err(reason), _) => fail(&request, rejection(RequestErrorKind::NotReady, reason), context),
                (Ok(key), Purpose::Login { user, rights }) => {
                    if let Err(error) = self.verify_key(&request, user, &key, rights, context) {
                        self.queue.note_failure(claim, context.now);
                        fail(&request, error, context);
                    }
                }
                (Ok(key), Purpose::Change(session, change)) => {
                    changes::propose(request, session, change.with_password(Some(key.hash)), context);
                }
            }
            context.record_response(receipt, latencies);
        }
        if self.queue.next_wakeup().is_some_and(|due| due <= context.now) {
            self.serve_queue(latencies, context);
        }
        has_result
    }

    fn serve_queue(&mut self, latencies: &mut Latencies, context: &mut Context<'_, '_>) {
        for Work { request, .. } in self.queue.take_overdue(context.now) {
            let message =
                "the password was not verified in time: others were waiting, or wrong ones have caused a delay";
            fail(&request, rejection(RequestErrorKind::Timeout, message.to_owned()), context);
            context.record_response(request.receipt, latencies);
        }
        let Some((mut claim, work)) = self.queue.take_next(context.now, self.running.is_none()) else { return };
        let mut stored = None;
        if let Purpose::Login { user, rights } = &work.purpose {
            stored = context.store().auth().password(user).map(|(_, hash)| hash.clone());
            let guess = passwords::fingerprint(user, &work.password, stored.as_ref());
            if self.queue.is_known_wrong(&mut claim, guess, context.now) {
                fail(&work.request, login::wrong_password(*rights), context);
                return context.record_response(work.request.receipt, latencies);
            }
        }
        let job = PasswordJob { password: work.password.clone(), stored };
        if self.jobs.as_ref().is_some_and(|jobs| jobs.try_send(job).is_ok()) {
            self.running = Some((claim, work));
        } else {
            let message = "this node cannot hash passwords; its program must start it as a `raftd::Server`";
            fail(&work.request, rejection(RequestErrorKind::NotReady, message.to_owned()), context);
            context.record_response(work.request.receipt, latencies);
        }
    }

    pub(crate) fn limit(&self) -> Limit {
        Limit::new("pending_passwords", MAX_WAITING).with_use(self.queue.len())
    }

    pub(crate) const fn next_wakeup(&self) -> Option<Instant> {
        self.queue.next_wakeup()
    }
}

fn respond(request: &PendingRequest, response: &AuthResponse, context: &mut Context<'_, '_>) {
    let body = disguise::acknowledgement(context.store().revision());
    if *response != AuthResponse::NotEnabled {
        request.audit.log(Ok(&body));
    }
    context.reply_with(request.id, Ok(body), response.to_payload());
}

fn fail(request: &PendingRequest, error: RequestError, context: &mut Context<'_, '_>) {
    request.audit.log(Err(&error));
    context.reply(request.id, Err(error));
}
