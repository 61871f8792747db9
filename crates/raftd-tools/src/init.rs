//! `raftd init` writes one folder for each party of a secured cluster. It contacts no server.
//!
//! | folder | goes to | content |
//! |---|---|---|
//! | `1`, `2`, .. | that node | `raftd.toml`, its certificates, and the first password of root |
//! | `admin`, `clients/NAME` | that client | `env` for `raftctl`, and its certificate |
//! | `ca` | nowhere | the keys of both CAs, and the `Plan` |

mod authority;
mod files;
mod flags;
mod plan;

use std::path::{Path, PathBuf};

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use raftd_syntax::HostPort;

use self::authority::{Authority, Subject, random_bytes};
use self::files::Files;
pub use self::flags::InitFlags;
use self::plan::{Plan, shell_word};
use crate::error::ToolError;

const PLAN_FILE: &str = "ca/cluster.toml";
const PASSWORD_FILE: &str = "ca/root-password";

/// Returns what to print: what was done, and the next step.
pub fn run(flags: &InitFlags) -> Result<String, ToolError> {
    let root =
        std::path::absolute(&flags.dir).map_err(|error| ToolError::failed_at("cannot use that directory", error))?;
    if !flags.nodes.is_empty() {
        return Cluster::new(root, flags)?.write();
    }
    let cluster = Cluster::read(root)?;
    match (&flags.add_node, &flags.add_client) {
        (Some(address), _) => cluster.add_node(address),
        (None, Some(user)) => cluster.add_client(user),
        (None, None) => cluster.renew(),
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

    fn add_node(mut self, address: &HostPort) -> Result<String, ToolError> {
        let id = self.plan.add_node(address)?;
        let mut files = Files::default();
        self.node_files(id, address, &mut files)?;
        files.create()?;
        files::replace(&self.root.join(PLAN_FILE), &self.plan.to_toml()?)?;

        let settings = self.shown(&format!("{id}/raftd.toml"));
        Ok(format!(
            "Copy the folder to its machine, start the node, and add it:\n  raftd --config {settings}\n  \
             raftctl member add {id}={address} --wait\n"
        ))
    }

    fn add_client(&self, user: &str) -> Result<String, ToolError> {
        let mut files = Files::default();
        self.client_files(&self.root.join("clients").join(user), user, &mut files)?;
        files.create()?;

        let variables = self.shown(&format!("clients/{user}/env"));
        Ok(format!(
            "Create its user:\n  raftctl user add {user} --no-password\n  raftctl user grant {user} ROLE\n\
             Then act as that user:\n  . {variables}\n"
        ))
    }

    /// Keys stay as they are, so that a server that rereads its files never finds a pair that does not match.
    fn renew(&self) -> Result<String, ToolError> {
        let mut holders = vec![(self.root.join("admin"), &self.client_ca, Subject::client("root"))];
        let clients = self.root.join("clients");
        for user in files::folders_in(&clients)? {
            holders.push((clients.join(&user), &self.client_ca, Subject::client(&user)));
        }
        for (id, address) in self.plan.nodes() {
            let folder = self.root.join(id.to_string());
            holders.extend(self.node_subjects(id, address).map(|(ca, subject)| (folder.clone(), ca, subject)));
        }

        let mut report = String::new();
        let mut renewed = Vec::new();
        for (folder, ca, subject) in holders {
            if folder.exists() {
                renewed.push((subject.certificate_in(&folder), ca.renew(&subject, &folder)?));
            } else {
                report += &format!("skipped {}, whose folder is gone\n", subject.certificate_in(&folder).display());
            }
        }
        for (path, certificate) in renewed {
            files::replace(&path, &certificate)?;
            report += &format!("renewed {}\n", path.display());
        }
        Ok(report + "Copy them to their machines. Servers load them within ten seconds, without a restart.\n")
    }

    fn node_subjects(&self, id: usize, address: &HostPort) -> [(&Authority, Subject); 2] {
        let hosts = self.plan.hosts_of(address);
        [(&self.client_ca, Subject::server(id, &hosts)), (&self.peer_ca, Subject::peer(id, &hosts))]
    }

    fn node_files(&self, id: usize, address: &HostPort, files: &mut Files) -> Result<(), ToolError> {
        let folder = self.root.join(id.to_string());
        files.add(folder.join("raftd.toml"), self.plan.settings_of(id, address));
        files.add(folder.join("root-password"), &self.root_password);
        self.node_subjects(id, address).iter().try_for_each(|(ca, subject)| ca.issue(subject, &folder, files))
    }

    fn client_files(&self, folder: &Path, user: &str, files: &mut Files) -> Result<(), ToolError> {
        files.add(folder.join("env"), self.plan.variables_of(folder));
        self.client_ca.issue(&Subject::client(user), folder, files)
    }

    fn shown(&self, name: &str) -> String {
        shell_word(&self.root.join(name).to_string_lossy())
    }
}
