//! A disk in memory that loses unsynced writes. For tests and simulators.
//!
//! It is as hostile as a disk may be. For each unsynced sector, file size and name, [`MemDisk::crash`] keeps the
//! durable version or any later one, independently of the others. So a rename may lose both names, and a file may have
//! new sectors but its old size. After a failed sync the changes count as clean, as on Linux: no later sync makes
//! them durable.
//!
//! Clones share one disk: a test keeps one to crash and corrupt what a [`crate::Storage`] uses.

mod file;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::disk::{Disk, DiskFile};
use crate::{BLOCK, SECTOR};

use self::file::FileState;
pub use self::file::Unsynced;

/// The disk. See the [module](self).
#[derive(Clone, Debug, Default)]
pub struct MemDisk {
    state: Arc<Mutex<State>>,
}

/// An injected failure of the calls that change the disk.
#[derive(Debug)]
struct Fault {
    /// How many such calls succeed before.
    calls_before: u64,
    has_struck: bool,
}

#[derive(Debug, Default)]
struct State {
    files: BTreeMap<u64, FileState>,
    next_file: u64,
    names: BTreeMap<Arc<str>, u64>,
    durable_names: BTreeMap<Arc<str>, u64>,
    /// Files that have lost a name. They stay in memory until that is durable, and while they are open.
    unlinked: Vec<u64>,
    /// What was set aside. Like links, it takes no space.
    folders: BTreeMap<String, MemDisk>,
    fault: Option<Fault>,
    /// The most bytes that all files may have; `None` for no limit.
    capacity: Option<u64>,
    calls: u64,
    syncs: u64,
    has_blocks: bool,
}

impl MemDisk {
    /// Creates an empty disk.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates an empty disk with physical blocks of 4 KiB that accepts writes of 512 bytes.
    #[must_use]
    pub fn with_blocks() -> Self {
        let disk = Self::new();
        disk.lock().has_blocks = true;
        disk
    }

    /// Loses power while a disk [with blocks](Self::with_blocks) rewrites partly written ones. `is_lost` is given a
    /// file and a block number, and selects the blocks whose contents are destroyed, durable or not. [`MemDisk::crash`]
    /// must follow.
    pub fn lose_partial_blocks(&self, mut is_lost: impl FnMut(&str, u64) -> bool) {
        for file in self.lock().files.values_mut() {
            file.lose_partial_blocks(&mut is_lost);
        }
    }

    /// Loses power. For each unsynced change, `choose` is given the number of its versions, and returns how many of
    /// them reached the disk: 0 keeps the durable one.
    pub fn crash(&self, mut choose: impl FnMut(&Unsynced, usize) -> usize) {
        let mut state = self.lock();
        state.fault = None;
        state.crash_names(&mut choose);
        let named: Vec<u64> = state.names.values().copied().collect();
        state.files.retain(|id, _| named.contains(id));
        for file in state.files.values_mut() {
            file.crash(&mut choose);
        }
    }

    /// Makes all changing calls (write, reserve, sync, create, rename, remove) fail after the next `calls`, until
    /// [`MemDisk::heal`] or the next crash. The first failing write may be partly written.
    pub fn fail_after(&self, calls: u64) {
        self.lock().fault = Some(Fault { calls_before: calls, has_struck: false });
    }

    /// Ends the failures of [`MemDisk::fail_after`]. Returns whether there was any.
    pub fn heal(&self) -> bool {
        self.lock().fault.take().is_some_and(|fault| fault.has_struck)
    }

    /// Limits the total size of all files; `None` removes the limit. A write beyond it is partly written and fails. On
    /// a full disk no file can be created.
    pub fn set_capacity(&self, bytes: Option<u64>) {
        self.lock().capacity = bytes;
    }

    /// Returns the total size of all files.
    #[must_use]
    pub fn used_bytes(&self) -> u64 {
        self.lock().used_bytes()
    }

    /// Returns how many changing calls there were.
    #[must_use]
    pub fn calls(&self) -> u64 {
        self.lock().calls
    }

    /// Returns how many syncs of files there were.
    #[must_use]
    pub fn syncs(&self) -> u64 {
        self.lock().syncs
    }

    /// Returns the contents of a file; `None` if it does not exist.
    #[must_use]
    pub fn contents(&self, name: &str) -> Option<Vec<u8>> {
        self.lock().file(name).map(|file| file.now.clone())
    }

    /// Creates or replaces a file, durably.
    pub fn set_contents(&self, name: &str, bytes: Vec<u8>) {
        let mut state = self.lock();
        let id = state.new_file(name);
        state.durable_names.insert(name.into(), id);
        if let Some(file) = state.files.get_mut(&id) {
            file.set_contents(bytes);
        }
    }

    /// Makes the sector at offset `at` of a file unreadable, until it is written.
    pub fn fail_reads(&self, name: &str, at: u64) {
        if let Some(file) = self.lock().file(name) {
            file.unreadable.insert(at / SECTOR);
        }
    }

    /// Makes the disk ignore writes to the sector at offset `at` of a file, and report them as synced, until this is
    /// called with `None`. The next crash brings the older version back.
    pub fn lose_writes(&self, name: &str, at: Option<u64>) {
        if let Some(file) = self.lock().file(name) {
            file.stuck = at.map(|at| at / SECTOR);
        }
    }

    /// Flips bits of a file, even while it is open.
    pub fn flip_bits(&self, name: &str, at: usize, bits: u8) {
        if let Some(file) = self.lock().file(name) {
            file.flip_bits(at, bits);
        }
    }

    /// Removes a file, durably.
    pub fn remove_durably(&self, name: &str) {
        let mut state = self.lock();
        state.names.remove(name);
        state.durable_names.remove(name);
    }

    /// Returns another disk with the same files, all durable.
    #[must_use]
    pub fn copy(&self) -> Self {
        let copy = self.empty_twin();
        let names: Vec<Arc<str>> = self.lock().names.keys().cloned().collect();
        for name in names {
            if let Some(bytes) = self.contents(&name) {
                copy.set_contents(&name, bytes);
            }
        }
        copy
    }

    /// Returns another disk with what a crash now would leave if all unsynced changes were lost.
    #[must_use]
    pub fn copy_after_crash(&self) -> Self {
        let copy = self.empty_twin();
        let state = self.lock();
        for (name, id) in &state.durable_names {
            if let Some(file) = state.files.get(id) {
                copy.set_contents(name, file.durable.clone());
            }
        }
        copy
    }

    /// Takes away the folders that were set aside, as an operator does.
    pub fn take_folders_set_aside(&self) -> Vec<Self> {
        std::mem::take(&mut self.lock().folders).into_values().collect()
    }

    fn open_file(&self, state: &State, id: u64) -> MemFile {
        let file = state.files.get(&id).expect("a name leads to a file");
        MemFile { disk: self.clone(), id, _handle: Arc::clone(&file.handle) }
    }

    fn empty_twin(&self) -> Self {
        if self.lock().has_blocks { Self::with_blocks() } else { Self::new() }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        // After a panic, a test may still look at the disk.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn file(&mut self, name: &str) -> Option<&mut FileState> {
        self.files.get_mut(self.names.get(name)?)
    }

    fn new_file(&mut self, name: &str) -> u64 {
        self.next_file += 1;
        self.files.insert(self.next_file, FileState::new(name));
        self.link(name, self.next_file);
        self.next_file
    }

    fn link(&mut self, name: &str, id: u64) {
        let replaced = self.names.insert(name.into(), id);
        self.unlinked.extend(replaced);
    }

    /// Makes the names durable, and frees the files that can no longer be reached.
    fn sync_names(&mut self) {
        self.durable_names = self.names.clone();
        for id in std::mem::take(&mut self.unlinked) {
            let is_open = self.files.get(&id).is_some_and(FileState::is_open);
            // A crash can bring a name back, or keep both names of a rename.
            let has_name = self.names.values().any(|named| *named == id);
            if is_open {
                self.unlinked.push(id);
            } else if !has_name {
                self.files.remove(&id);
            }
        }
    }

    /// Counts a changing call. Returns an error if it must fail.
    fn count_call(&mut self) -> io::Result<()> {
        self.calls += 1;
        match &mut self.fault {
            Some(fault) if fault.calls_before == 0 => {
                fault.has_struck = true;
                Err(io::Error::other("injected fault"))
            }
            Some(fault) => {
                fault.calls_before -= 1;
                Ok(())
            }
            None => Ok(()),
        }
    }

    fn used_bytes(&self) -> u64 {
        self.names.values().filter_map(|id| self.files.get(id)).map(FileState::size_bytes).sum()
    }

    /// How many more bytes all files may have.
    fn free_bytes(&self) -> u64 {
        self.capacity.map_or(u64::MAX, |capacity| capacity.saturating_sub(self.used_bytes()))
    }

    fn crash_names(&mut self, choose: &mut impl FnMut(&Unsynced, usize) -> usize) {
        let mut all: Vec<Arc<str>> = self.names.keys().chain(self.durable_names.keys()).cloned().collect();
        all.sort();
        all.dedup();
        for name in all {
            let (now, durable) = (self.names.get(&name).copied(), self.durable_names.get(&name).copied());
            if now == durable || choose(&Unsynced::Name { name: name.to_string() }, 1) > 0 {
                continue;
            }
            match durable {
                Some(id) => self.names.insert(name, id),
                None => self.names.remove(&name),
            };
        }
        self.durable_names = self.names.clone();
    }
}

impl Disk for MemDisk {
    type File = MemFile;

    fn open(&mut self, name: &str) -> io::Result<Option<MemFile>> {
        let state = self.lock();
        Ok(state.names.get(name).map(|id| self.open_file(&state, *id)))
    }

    fn create(&mut self, name: &str) -> io::Result<MemFile> {
        let mut state = self.lock();
        state.count_call()?;
        if state.free_bytes() == 0 {
            return Err(io::ErrorKind::StorageFull.into());
        }
        let id = state.new_file(name);
        Ok(self.open_file(&state, id))
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        let mut state = self.lock();
        state.count_call()?;
        let id = state.names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        state.link(to, id);
        if let Some(file) = state.files.get_mut(&id) {
            to.clone_into(&mut file.last_name);
        }
        Ok(())
    }

    fn remove(&mut self, name: &str) -> io::Result<()> {
        let mut state = self.lock();
        state.count_call()?;
        let id = state.names.remove(name).ok_or(io::ErrorKind::NotFound)?;
        state.unlinked.push(id);
        Ok(())
    }

    fn list(&self) -> io::Result<Vec<String>> {
        Ok(self.lock().names.keys().map(|name| String::from(&**name)).collect())
    }

    fn sync_directory(&mut self) -> io::Result<()> {
        let mut state = self.lock();
        state.count_call()?;
        state.sync_names();
        Ok(())
    }

    fn set_aside(&mut self, folder: &str, files: &[(&str, &str)]) -> io::Result<()> {
        self.lock().count_call()?;

        let copies = self.empty_twin();
        for (here, there) in files {
            copies.set_contents(there, self.contents(here).ok_or(io::ErrorKind::NotFound)?);
        }

        self.lock().folders.insert(folder.to_owned(), copies);
        Ok(())
    }

    fn folders_set_aside(&self) -> Vec<String> {
        self.lock().folders.keys().cloned().collect()
    }

    fn available_bytes(&self) -> Option<u64> {
        Some(self.lock().free_bytes())
    }

    fn block_bytes(&self) -> u64 {
        if self.lock().has_blocks { BLOCK } else { SECTOR }
    }

    fn describe(&self, name: &str) -> String {
        if name.is_empty() { "memory".to_owned() } else { format!("memory/{name}") }
    }
}

/// An open file of a [`MemDisk`].
#[derive(Debug)]
pub struct MemFile {
    disk: MemDisk,
    id: u64,
    _handle: Arc<()>,
}

impl MemFile {
    /// Cuts the file, or extends it with zeros.
    ///
    /// # Errors
    /// If the disk was made to fail.
    pub fn set_len(&mut self, size_bytes: u64) -> io::Result<()> {
        let mut state = self.disk.lock();
        state.count_call()?;
        let size_bytes = usize::try_from(size_bytes).map_err(io::Error::other)?;
        state.files.get_mut(&self.id).ok_or_else(Self::gone)?.resize(size_bytes);
        Ok(())
    }

    fn gone() -> io::Error {
        io::Error::new(io::ErrorKind::NotFound, "the file did not survive the crash")
    }
}

impl DiskFile for MemFile {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let state = self.disk.lock();
        let file = state.files.get(&self.id).ok_or_else(Self::gone)?;
        file.read(offset, buffer)
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let mut state = self.disk.lock();
        let outcome = state.count_call();
        let free_bytes = state.free_bytes();
        let file = state.files.get_mut(&self.id).ok_or_else(Self::gone)?;
        file.write(offset, bytes, free_bytes, outcome)
    }

    fn len(&self) -> io::Result<u64> {
        let state = self.disk.lock();
        let file = state.files.get(&self.id).ok_or_else(Self::gone)?;
        Ok(file.now.len() as u64)
    }

    fn reserve(&mut self, size_bytes: u64) -> io::Result<()> {
        let mut state = self.disk.lock();
        state.count_call()?;
        let free_bytes = state.free_bytes();
        let file = state.files.get_mut(&self.id).ok_or_else(Self::gone)?;
        if size_bytes > file.size_bytes().saturating_add(free_bytes) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        file.reserved = size_bytes;
        Ok(())
    }

    fn truncate(&mut self, size_bytes: u64) -> io::Result<()> {
        self.set_len(size_bytes)
    }

    fn sync_data(&mut self) -> io::Result<()> {
        let mut state = self.disk.lock();
        state.syncs += 1;
        let outcome = state.count_call();
        let file = state.files.get_mut(&self.id).ok_or_else(Self::gone)?;
        match outcome {
            Ok(()) => file.sync(),
            // The kernel marks the pages clean.
            Err(_) => file.leave_in_limbo(),
        }
        outcome
    }
}
