//! The answer to a [`Request`](crate::request::Request). Programs match and construct [`Answer`], so new answers are added here.

use kv_client::Details;

use crate::answer::{Answer, Page};
use crate::failure::Exit;
use crate::import::Imported;
use crate::ops::OpsReply;
use crate::record::Recorded;
use crate::users::UsersReply;

/// The answer to a request.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Reply {
    /// A released answer, and the details that it has no fields for.
    Answer(Answer, Details),
    /// `user`, `role`, `auth`
    Users(UsersReply),
    /// `record`
    Recorded(Recorded),
    /// The answer of an operation that no released answer fits.
    Ops(OpsReply),
    /// `import`
    Imported(Imported),
    /// `health`
    Healthy {
        /// The revision of the read.
        revision: u64,
    },
}

impl Reply {
    /// The exit code of a command that ends with it.
    pub(crate) const fn exit(&self) -> Exit {
        match self {
            Self::Answer(answer, _) => answer.exit(),
            Self::Ops(reply) => reply.exit(),
            Self::Healthy { .. } | Self::Users(_) | Self::Recorded(_) | Self::Imported(_) => Exit::DONE,
        }
    }
}

impl From<Answer> for Reply {
    fn from(answer: Answer) -> Self {
        Self::Answer(answer, Details::default())
    }
}

/// Converts to the nearest released answer.
impl From<Reply> for Answer {
    fn from(reply: Reply) -> Self {
        match reply {
            Reply::Answer(answer, _) => answer,
            Reply::Users(_) | Reply::Recorded(_) | Reply::Ops(_) | Reply::Imported(_) => Self::Told,
            Reply::Healthy { revision } => Self::Scanned(Page { items: Vec::new(), next: None, revision }),
        }
    }
}
