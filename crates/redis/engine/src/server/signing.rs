//! A large deletion may be a mistake. The log therefore names its author, and has an index right before it to which an archive can
//! be replayed.

use redis_state::names::Signature;

use super::{Command, Server};
use crate::db::CommandMark;

impl Server {
    /// Signs the request that has run since `mark`, if it is a large deletion.
    pub(super) fn sign_large_deletion(&mut self, command: &Command, mark: CommandMark) {
        if !self.db.has_deleted_much_since(mark) {
            return;
        }
        let client = self.client();
        let signature = Signature {
            command: command.name.into(),
            address: client.peer.address.to_string().into(),
            user: client.user.name().to_owned().into(),
        };
        self.db.sign(mark, &signature);
    }
}
