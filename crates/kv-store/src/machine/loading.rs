//! Building a store from the backup of another program, before any cluster has it.

use super::KvStore;
use crate::execute;
use crate::model::{Change, ChangeError, Import, PasswordHash, Refusal};

impl KvStore {
    /// Adds keys and leases without an entry of the log, and keeps no history of that.
    pub fn load(&mut self, import: &Import) -> Result<(), Refusal> {
        self.store.begin_ops();
        execute::import(&mut self.store, import, self.latest_stamp)?;
        self.store.begin_history(self.revision().next());
        self.store.sweep(usize::MAX);
        Ok(())
    }

    /// Changes users or roles without an entry of the log.
    pub fn load_users(&mut self, change: Change<PasswordHash>) -> Result<(), ChangeError> {
        self.auth.change(change)
    }
}
