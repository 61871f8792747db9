//! The files of a cluster, its ports and its lock.
//!
//! ```text
//! target/cluster/NAME.lock              locked by the supervisor while it runs
//! target/cluster/NAME/cluster.json      the nodes and their addresses
//! target/cluster/NAME/control.sock      the supervisor's control socket
//! target/cluster/NAME/supervisor.log
//! target/cluster/NAME/tls               the certificates, if the cluster uses TLS
//! target/cluster/NAME/n1/data           node 1's --data-dir
//! target/cluster/NAME/n1/raftd.log      node 1's log, over all its starts
//! ```

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use raftd_local::cargo::target_directory;
use raftd_local::certificates;
use raftd_local::log::last_lines;
use raftd_local::patience::within;
use raftd_local::ports::is_free;

use super::formation::Formation;

/// How long a port is tried, since servers of an earlier run may still be ending.
const PORT_TIMEOUT: Duration = Duration::from_secs(2);

/// The name of a cluster and its folder.
#[derive(Clone, Debug)]
pub(crate) struct Folder {
    name: String,
    path: PathBuf,
}

impl Folder {
    /// The folder of the cluster `name`.
    ///
    /// # Errors
    /// If the name is invalid: it becomes the name of a folder.
    pub(crate) fn new(name: &str) -> Result<Self> {
        let plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        if name.is_empty() || name.len() > 64 || name.starts_with('-') || !name.chars().all(plain) {
            bail!("invalid cluster name {name:?}: expected 1 to 64 letters, digits, `-` and `_`");
        }
        let path = target_directory()?.join("cluster").join(name);
        Ok(Self { name: name.to_owned(), path })
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// The flag that selects this cluster, for commands that are shown to users.
    pub(crate) fn name_flag(&self) -> String {
        if self.name == "default" { String::new() } else { format!(" --name {}", self.name) }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn data_directory(&self, id: u64) -> PathBuf {
        self.path.join(format!("n{id}")).join("data")
    }

    pub(crate) fn log_file(&self, id: u64) -> PathBuf {
        self.path.join(format!("n{id}")).join("raftd.log")
    }

    pub(crate) fn supervisor_log(&self) -> PathBuf {
        self.path.join("supervisor.log")
    }

    /// The folder of the certificates, if the cluster uses TLS.
    pub(crate) fn certificates(&self) -> Option<PathBuf> {
        Some(self.path.join("tls")).filter(|folder| folder.exists())
    }

    /// Creates the certificates, unless they exist. The caller holds the lock.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub(crate) fn use_tls(&self) -> Result<()> {
        if self.certificates().is_none() {
            let draft = self.path.join("tls.draft");
            certificates::create(&draft)?;
            fs::rename(&draft, draft.with_extension(""))
                .with_context(|| format!("cannot rename {}", draft.display()))?;
        }
        Ok(())
    }

    fn formation_file(&self) -> PathBuf {
        self.path.join("cluster.json")
    }

    fn lock_file(&self) -> PathBuf {
        self.path.with_extension("lock")
    }

    /// Locks the cluster; `None` if it is locked.
    ///
    /// # Errors
    /// If the lock file cannot be created.
    pub(crate) fn try_lock(&self) -> Result<Option<File>> {
        let path = self.lock_file();
        let file = open_lock(&path)?;
        match file.try_lock() {
            Ok(()) => Ok(Some(file)),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error).with_context(|| format!("cannot lock {}", path.display())),
        }
    }

    /// The nodes of an existing cluster; `None` for a new one.
    ///
    /// # Errors
    /// If their file cannot be read.
    pub(crate) fn formation(&self) -> Result<Option<Formation>> {
        let path = self.formation_file();
        let text = match fs::read(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error).with_context(|| format!("cannot read {}", path.display())),
        };
        let formation = serde_json::from_slice(&text).with_context(|| {
            format!(
                "{} is corrupt; delete the cluster with `cargo xtask cluster rm{}`",
                path.display(),
                self.name_flag()
            )
        })?;
        Ok(Some(formation))
    }

    /// The nodes to start: those of the existing cluster, or of a new one on free ports, by default three.
    ///
    /// # Errors
    /// If the existing cluster has another number of nodes, or one of its ports is in use.
    pub(crate) fn form(&self, nodes: Option<u64>) -> Result<Formation> {
        if let Some(formation) = self.formation()? {
            self.check_size(&formation, nodes)?;
            check_ports_free(&formation)?;
            return Ok(formation);
        }
        // New clusters that start at the same time must not choose the same ports.
        let _ports = lock_ports(&self.path.with_file_name(".ports.lock"))?;
        let formation = Formation::on_free_ports(nodes.unwrap_or(3), &self.ports_of_other_clusters())?;
        self.keep(&formation)?;
        Ok(formation)
    }

    fn check_size(&self, formation: &Formation, nodes: Option<u64>) -> Result<()> {
        let formed = u64::try_from(formation.nodes.len()).expect("a count of nodes fits 64 bits");
        match nodes {
            Some(nodes) if nodes != formed => bail!(
                "cluster {} has {formed} nodes; omit -n, choose another --name, or delete it with `cargo xtask cluster rm{}`",
                self.name,
                self.name_flag()
            ),
            Some(_) | None => Ok(()),
        }
    }

    /// Stores the nodes. The caller holds the lock.
    ///
    /// # Errors
    /// If their file cannot be written.
    pub(crate) fn keep(&self, formation: &Formation) -> Result<()> {
        fs::create_dir_all(&self.path).with_context(|| format!("cannot create {}", self.path.display()))?;
        let path = self.formation_file();
        let draft = path.with_extension("draft");
        let text = serde_json::to_vec_pretty(formation).context("a formation is plain data")?;
        fs::write(&draft, text)
            .and_then(|()| fs::rename(&draft, &path))
            .with_context(|| format!("cannot write {}", path.display()))
    }

    /// The ports of all other clusters, running or not.
    fn ports_of_other_clusters(&self) -> BTreeSet<u16> {
        let beside = self.path.parent().into_iter().filter_map(|parent| fs::read_dir(parent).ok()).flatten();
        let formations = beside.flatten().filter_map(|entry| {
            let text = fs::read(entry.path().join("cluster.json")).ok()?;
            serde_json::from_slice::<Formation>(&text).ok()
        });
        formations.flat_map(|formation| formation.ports().collect::<Vec<_>>()).collect()
    }

    /// The last lines of a node's log, indented.
    pub(crate) fn log_tail(&self, id: u64) -> String {
        let lines = last_lines(&self.log_file(id), 12).unwrap_or_else(|error| format!("(no log: {error})\n"));
        lines.lines().map(|line| format!("    {line}\n")).collect()
    }
}

fn open_lock(path: &Path) -> Result<File> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent).with_context(|| format!("cannot create {}", parent.display()))?;
    }
    let mut options = File::options();
    options.read(true).write(true).create(true).truncate(false);
    options.open(path).with_context(|| format!("cannot open {}", path.display()))
}

fn lock_ports(path: &Path) -> Result<File> {
    let file = open_lock(path)?;
    file.lock().with_context(|| format!("cannot lock {}", path.display()))?;
    Ok(file)
}

/// Checks the ports before the servers bind them, for an error that says what to do.
fn check_ports_free(formation: &Formation) -> Result<()> {
    for (id, address) in &formation.nodes {
        ensure!(
            within(PORT_TIMEOUT, || is_free(address), |is_free| *is_free).is_ok(),
            "{address}, the address of node {id}, is in use by another program; stop that program, or start a cluster \
             with another --name (an existing cluster keeps its addresses)"
        );
    }
    Ok(())
}

/// A path as users read it: relative to the current directory, if it lies there.
pub(crate) fn shown(path: &Path) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    path.strip_prefix(here).unwrap_or(path).display().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_plain_folder_names_are_valid() {
        for good in ["default", "a-1_B"] {
            assert!(Folder::new(good).is_ok(), "{good:?}");
        }
        for bad in ["", "..", "a/b", "-x", "a b", "\u{e9}", &"x".repeat(65)] {
            assert!(Folder::new(bad).is_err(), "{bad:?}");
        }
    }
}
