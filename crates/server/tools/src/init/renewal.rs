//! `raftd init --renew` and `--add-name`. Nothing is written until every certificate is signed.

use std::path::Path;

use raftd_syntax::HostPort;

use super::authority::{Authority, Subject};
use super::files::{self, Files};
use super::{Cluster, HASH_FILE, PLAN_FILE};
use crate::error::ToolError;

/// What a renewal changes in a node's folder, for a shell.
const RENEWED: &str = "server.pem peer.pem raftctl*";

#[derive(Default)]
struct Renewal {
    files: Files,
    report: String,
    /// The commands that copy the certificates to the nodes.
    copying: String,
}

impl Renewal {
    fn add(&mut self, ca: &Authority, subject: &Subject, folder: &Path) -> Result<(), ToolError> {
        let path = subject.certificate_in(folder);
        if folder.exists() {
            ca.renew(subject, folder, &mut self.files)?;
            self.report += &format!("renewed {}\n", path.display());
        } else {
            self.report += &format!("skipped {}, whose folder is gone\n", path.display());
        }
        Ok(())
    }
}

impl Cluster {
    pub(super) fn renew(mut self, further_names: &[String]) -> Result<String, ToolError> {
        let mut renewal = Renewal::default();
        if !further_names.is_empty() {
            self.plan.add_names(further_names);
            renewal.files.add(self.root.join(PLAN_FILE), self.plan.to_toml()?);
        }
        for (folder, user) in self.clients()? {
            renewal.add(&self.client_ca, &Subject::client(&user), &folder)?;
        }
        for (id, address) in self.plan.nodes() {
            self.renew_node(id, address, &mut renewal)?;
        }

        let Renewal { mut files, report, copying } = renewal;
        let updated = self.update_endpoints(&self.plan.endpoints(), &mut files)?;
        files.replace()?;
        Ok(format!(
            "{report}{updated}Give each client its client.pem. Copy the nodes' files so that the server can read them; \
             with the package:\n{copying}Servers load them within ten seconds, without a restart.\n\
             Skip any host that is no longer a member, and run --remove-node for it.\n"
        ))
    }

    fn renew_node(&self, id: usize, address: &HostPort, renewal: &mut Renewal) -> Result<(), ToolError> {
        let folder = self.root.join(id.to_string());
        for (ca, subject) in self.node_subjects(id, address) {
            renewal.add(ca, &subject, &folder)?;
        }
        if !folder.exists() {
            return Ok(());
        }

        // The folders of release 0.1.3 lack the files for `raftctl`, and have the password itself.
        if folder.join("raftctl.pem").exists() {
            renewal.add(&self.client_ca, &Subject::client_on_node(id), &folder)?;
        } else {
            self.local_client_files(id, &folder, &mut renewal.files)?;
        }
        let hash_file = folder.join(HASH_FILE);
        if files::read(&hash_file).is_ok_and(|content| content == self.root_password) {
            renewal.report += &format!(
                "{} is root's first password; if it is still valid, run `raftctl user passwd root`\n",
                hash_file.display()
            );
        }

        let source = self.shown(&id.to_string());
        // ssh takes an IPv6 address without brackets.
        let host = address.host().replace(['[', ']'], "");
        // Files that only root can read would leave the server with its old certificates.
        let unpack = format!("cd /etc/raftd && tar -xof - && chown raftd {RENEWED}");
        renewal.copying += &format!("  (cd {source} && tar -cf - {RENEWED}) | ssh root@{host} '{unpack}'\n");
        Ok(())
    }
}
