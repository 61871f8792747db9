//! Keys and values in redb, as a replicated state machine.

use std::io::{self, BufRead, BufReader, Read, Write};

use bytes::Bytes;
use raft_node::{Committed, DurableMachine, MachineError, Mark};
use redb::{Database, Durability, ReadOnlyTable, ReadableDatabase, ReadableTable, TableDefinition, WriteTransaction};
use serde::{Deserialize, Serialize};

const VALUES: TableDefinition<&str, &[u8]> = TableDefinition::new("values");
const MARK: TableDefinition<(), [u8; 32]> = TableDefinition::new("mark");

/// Commands stay in the log as postcard, which numbers the variants. So add new ones at the end.
#[derive(Serialize, Deserialize)]
pub(crate) enum Command {
    Set(String, Bytes),
    Append(String, Bytes),
    Delete(String),
}

pub(crate) struct Store(Database);

impl Store {
    pub(crate) fn new(database: Database) -> Result<Self, MachineError> {
        // Readers need the tables to exist.
        let store = Self(database);
        let transaction = store.begin()?;
        transaction.open_table(VALUES)?;
        transaction.open_table(MARK)?;
        transaction.commit()?;
        Ok(store)
    }

    /// Begins a transaction that is not synced: the node's log has its commands already.
    fn begin(&self) -> Result<WriteTransaction, MachineError> {
        let mut transaction = self.0.begin_write()?;
        transaction.set_durability(Durability::None)?;
        Ok(transaction)
    }
}

/// Every change of the values ends here, so they always match their mark.
fn commit(transaction: WriteTransaction, mark: Mark) -> Result<(), MachineError> {
    transaction.open_table(MARK)?.insert((), mark.to_bytes())?;
    Ok(transaction.commit()?)
}

impl DurableMachine for Store {
    type View = ReadOnlyTable<&'static str, &'static [u8]>;

    fn mark(&self) -> Result<Option<Mark>, MachineError> {
        let table = self.0.begin_read()?.open_table(MARK)?;
        Ok(table.get(())?.map(|stored| Mark::from_bytes(stored.value())))
    }

    fn apply(&mut self, batch: &[(Committed, Bytes)], mark: Mark) -> Result<Vec<Bytes>, MachineError> {
        let transaction = self.begin()?;
        let mut values = transaction.open_table(VALUES)?;
        let mut replies = Vec::new();
        for (_, command) in batch {
            let reply = match postcard::from_bytes(command)? {
                Command::Set(key, value) => {
                    if values.insert(&*key, &*value)?.is_some() {
                        "replaced\n"
                    } else {
                        "created\n"
                    }
                }
                Command::Append(key, more) => {
                    let old = values.get(&*key)?.map(|old| old.value().to_vec()).unwrap_or_default();
                    values.insert(&*key, &*[&old, &more[..]].concat())?;
                    "appended\n"
                }
                Command::Delete(key) => {
                    if values.remove(&*key)?.is_some() {
                        "deleted\n"
                    } else {
                        "absent\n"
                    }
                }
            };
            replies.push(reply.into());
        }
        drop(values);
        commit(transaction, mark)?;
        Ok(replies)
    }

    fn sync(&mut self) -> Result<(), MachineError> {
        let mut transaction = self.0.begin_write()?;
        // Without it, redb would read its whole file after a crash.
        transaction.set_quick_repair(true);
        Ok(transaction.commit()?)
    }

    fn view(&self) -> Result<Self::View, MachineError> {
        Ok(self.0.begin_read()?.open_table(VALUES)?)
    }

    fn export(values: Self::View, to: &mut dyn Write) -> Result<(), MachineError> {
        for item in values.iter()? {
            let (key, value) = item?;
            write_field(to, key.value().as_bytes())?;
            write_field(to, value.value())?;
        }
        Ok(())
    }

    fn import(&mut self, from: &mut dyn Read, mark: Mark) -> Result<(), MachineError> {
        let transaction = self.begin()?;
        transaction.delete_table(VALUES)?;
        let mut values = transaction.open_table(VALUES)?;
        let mut from = BufReader::new(from);
        while !from.fill_buf()?.is_empty() {
            let key = String::from_utf8(read_field(&mut from)?)?;
            values.insert(&*key, &*read_field(&mut from)?)?;
        }
        drop(values);
        commit(transaction, mark)
    }
}

pub(crate) fn write_field(to: &mut dyn Write, field: &[u8]) -> io::Result<()> {
    to.write_all(&(field.len() as u32).to_le_bytes())?;
    to.write_all(field)
}

fn read_field(from: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut size = [0; 4];
    from.read_exact(&mut size)?;
    let mut field = vec![0; u32::from_le_bytes(size) as usize];
    from.read_exact(&mut field)?;
    Ok(field)
}
