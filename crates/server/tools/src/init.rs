//! `raftd init` writes one folder for each party of a secured cluster. It contacts no server.
//!
//! | folder | goes to | content |
//! |---|---|---|
//! | `1`, `2`, .. | that node | `raftd.toml`, its certificates, `raftctl.env`, and a hash of root's first password |
//! | `admin`, `clients/NAME` | that client | `env` for `raftctl`, and its certificate |
//! | `ca` | nowhere | the keys of both CAs, root's first password, and the `Plan` |

mod authority;
mod files;
mod flags;
pub mod hash_file;
mod nodes;
mod plan;
mod renewal;
mod variables;

use std::path::{Path, PathBuf};

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use kv_store::auth::Password;
use raftd_syntax::HostPort;

use self::authority::{Authority, Subject, random_bytes};
use self::files::Files;
pub use self::flags::InitFlags;
use self::plan::Plan;
use crate::error::ToolError;
use crate::shell;

const PLAN_FILE: &str = "ca/cluster.toml";
const PASSWORD_FILE: &str = "ca/root-password";
/// In the folder of each node.
const HASH_FILE: &str = "root-password";

/// Returns what to print: what was done, and the next step.
pub fn run(flags: &InitFlags) -> Result<String, ToolError> {
    let root =
        std::path::absolute(&flags.dir).map_err(|error| ToolError::failed_at("cannot use that directory", error))?;
    if !flags.nodes.is_empty() {
        return Cluster::new(root, flags)?.write();
    }

    let cluster = Cluster::read(root)?;
    if let Some(address) = &flags.add_node {
        cluster.add_node(address)
    } else if let Some((id, address)) = &flags.move_node {
        cluster.move_node(*id, address)
    } else if let Some(id) = flags.remove_node {
        cluster.remove_node(id)
    } else if let Some(user) = &flags.add_client {
        cluster.add_client(user)
    } else {
        cluster.renew(&flags.add_name)
    }
}

struct Cluster {
    root: PathBuf,
    plan: Plan,
    client_ca: Authority,
    /// A second CA, so that no client can pose as a peer.
    peer_ca: Authority,
    root_password: String,
}

impl Cluster {
    fn new(root: PathBuf, flags: &InitFlags) -> Result<Self, ToolError> {
        Ok(Self {
            root,
            plan: Plan::new(flags)?,
            client_ca: Authority::new("ca")?,
            peer_ca: Authority::new("peer-ca")?,
            root_password: BASE64_URL_SAFE_NO_PAD.encode(random_bytes()?) + "\n",
        })
    }

    fn read(root: PathBuf) -> Result<Self, ToolError> {
        Ok(Self {
            plan: files::parse(&root.join(PLAN_FILE), |text| toml::from_str(text))?,
            client_ca: Authority::read(&root.join("ca"), "ca")?,
            peer_ca: Authority::read(&root.join("ca"), "peer-ca")?,
            root_password: files::read(&root.join(PASSWORD_FILE))?,
            root,
        })
    }

    fn write(&self) -> Result<String, ToolError> {
        let mut files = Files::default();
        files.add(self.root.join(PLAN_FILE), self.plan.to_toml()?);
        files.add(self.root.join(PASSWORD_FILE), &self.root_password);
        self.client_ca.save(&self.root.join("ca"), &mut files);
        self.peer_ca.save(&self.root.join("ca"), &mut files);
        self.client_files(&self.root.join("admin"), "root", &mut files)?;

        let mut report = String::from("Copy each node's folder to its machine, and start the node with that file:\n");
        for (id, address) in self.plan.nodes() {
            self.node_files(id, address, &mut files)?;
            report += &format!("  raftd --config {}    # {address}\n", self.shown(&format!("{id}/raftd.toml")));
        }
        files.create()?;

        report += &format!("Then use the cluster as root:\n  . {}\n  raftctl health\n", self.shown("admin/env"));
        report += &format!("Keep {} secret, and off the nodes. Run --renew within two years.\n", self.shown("ca"));
        Ok(report)
    }

    fn add_client(&self, user: &str) -> Result<String, ToolError> {
        let mut files = Files::default();
        self.client_files(&self.root.join("clients").join(user), user, &mut files)?;
        files.create()?;

        let variables = self.shown(&format!("clients/{user}/env"));
        Ok(format!(
            "Create its user, with the prefixes of its keys:\n  raftctl user add {user} --no-password --readwrite {user}/\n\
             Then act as that user:\n  . {variables}\n"
        ))
    }

    /// Returns the folder and the user of each client.
    fn clients(&self) -> Result<Vec<(PathBuf, String)>, ToolError> {
        let parent = self.root.join("clients");
        let added = files::folders_in(&parent)?.into_iter().map(|user| (parent.join(&user), user));
        Ok([(self.root.join("admin"), "root".to_owned())].into_iter().chain(added).collect())
    }

    /// Adds each client's `env` that still has the `former` endpoints. Returns the lines for the report.
    fn update_endpoints(&self, former: &[String], files: &mut Files) -> Result<String, ToolError> {
        let mut report = String::new();
        let paths = self.clients()?.into_iter().map(|(folder, _)| folder.join("env"));
        for path in paths.filter(|path| path.exists()) {
            let content = files::read(&path)?;
            match variables::with_all_nodes(&self.plan, former, &content) {
                Some(updated) if updated == content => {}
                Some(updated) => {
                    report += &format!("updated the endpoints in {}; do the same in its copies\n", path.display());
                    files.add(path, updated);
                }
                None => report += &format!("kept the endpoints in {}, which were edited\n", path.display()),
            }
        }
        Ok(report)
    }

    fn node_subjects(&self, id: usize, address: &HostPort) -> [(&Authority, Subject); 2] {
        let hosts = self.plan.hosts_of(address);
        [(&self.client_ca, Subject::server(id, &hosts)), (&self.peer_ca, Subject::peer(id, &hosts))]
    }

    fn node_files(&self, id: usize, address: &HostPort, files: &mut Files) -> Result<(), ToolError> {
        let folder = self.root.join(id.to_string());
        files.add(folder.join("raftd.toml"), self.plan.settings_of(id, address));
        let password = Password::read(self.root_password.as_bytes())
            .map_err(|error| ToolError::Usage(format!("cannot use {}: {error}", self.shown(PASSWORD_FILE))))?;
        files.add(folder.join(HASH_FILE), hash_file::of(&password)?);
        self.local_client_files(id, &folder, files)?;
        self.node_subjects(id, address).iter().try_for_each(|(ca, subject)| ca.issue(subject, &folder, files))
    }

    fn local_client_files(&self, id: usize, folder: &Path, files: &mut Files) -> Result<(), ToolError> {
        files.add(folder.join("raftctl.env"), variables::of_node(&self.plan));
        self.client_ca.issue(&Subject::client_on_node(id), folder, files)
    }

    fn client_files(&self, folder: &Path, user: &str, files: &mut Files) -> Result<(), ToolError> {
        files.add(folder.join("env"), variables::of_client(&self.plan, folder));
        self.client_ca.issue(&Subject::client(user), folder, files)
    }

    fn shown(&self, name: &str) -> String {
        shell::path(&self.root.join(name))
    }
}
