//! `raftd init --add-node`, `--move-node` and `--remove-node`, which keep the folders in step with the members.

use raft_core::MAX_VOTERS;
use raftd_syntax::HostPort;

use super::files::{self, Files};
use super::plan::listen_address;
use super::{Cluster, PLAN_FILE};
use crate::error::ToolError;

impl Cluster {
    pub(super) fn add_node(mut self, address: &HostPort) -> Result<String, ToolError> {
        let endpoints = self.plan.endpoints();
        let id = self.plan.add_node(address)?;

        let mut created = Files::default();
        self.node_files(id, address, &mut created)?;
        let mut changed = Files::default();
        let mut report = self.update_endpoints(&endpoints, &mut changed)?;
        created.create()?;
        self.save(&changed)?;

        let settings = self.shown(&format!("{id}/raftd.toml"));
        report +=
            &format!("Copy the folder to its machine, start the node, and add it:\n  raftd --config {settings}\n");
        report += &format!("  raftctl member add {id}={address}");
        if endpoints.len() < MAX_VOTERS {
            report += " --wait\n";
        } else {
            report +=
                &format!("\nThat adds a learner. Promote it only if the cluster has fewer than {MAX_VOTERS} voters.\n");
        }
        Ok(report)
    }

    pub(super) fn move_node(mut self, id: usize, address: &HostPort) -> Result<String, ToolError> {
        let endpoints = self.plan.endpoints();
        let former = self.plan.move_node(id, address)?;

        let mut changed = Files::default();
        for (ca, subject) in self.node_subjects(id, address) {
            ca.renew(&subject, &self.root.join(id.to_string()), &mut changed)?;
        }
        let mut report = self.update_settings(id, &former, address, &mut changed)?;
        report += &self.update_endpoints(&endpoints, &mut changed)?;
        self.save(&changed)?;

        let folder = self.shown(&id.to_string());
        Ok(format!(
            "{report}Copy {folder}, which has new certificates, to the node. Restart the node, and wait until it votes:\n  \
             raftctl member add {id}={address} --wait    # for a learner, omit --wait\n\
             The other nodes need no restart.\n"
        ))
    }

    pub(super) fn remove_node(mut self, id: usize) -> Result<String, ToolError> {
        let endpoints = self.plan.endpoints();
        let address = self.plan.remove_node(id)?;

        let mut changed = Files::default();
        let report = self.update_endpoints(&endpoints, &mut changed)?;
        self.save(&changed)?;

        Ok(format!(
            "{report}Renewals now skip node {id} ({address}). If it is still a member, remove it:\n  raftctl member remove {id}\n\
             Its certificates stay valid until they expire, so delete its keys from its machine.\n"
        ))
    }

    /// Adds each `raftd.toml` that names the moved node. Only the addresses change, because operators edit these files.
    fn update_settings(
        &self,
        moved: usize,
        from: &HostPort,
        to: &HostPort,
        changed: &mut Files,
    ) -> Result<String, ToolError> {
        let listen_line = |address| format!("\nlisten = \"{}\"", listen_address(address));
        let paths = self.plan.nodes().map(|(id, _)| (id, self.root.join(format!("{id}/raftd.toml"))));

        let mut report = String::new();
        for (id, path) in paths.filter(|(_, path)| path.exists()) {
            let content = files::read(&path)?;
            let mut updated = content.clone();
            if id == moved {
                updated = updated.replace(&listen_line(from), &listen_line(to));
            }
            for prefix in [String::new(), format!("{moved}=")] {
                updated = updated.replace(&format!("\"{prefix}{from}\""), &format!("\"{prefix}{to}\""));
            }

            let has_address = |setting: &str| updated.contains(&format!("{setting}{to}\""));
            let is_complete = updated.contains(&listen_line(to))
                && has_address("advertise = \"")
                && (has_address("advertise-peer = \"") || has_address(&format!("{moved}=")));
            if id == moved && !is_complete {
                report += &format!("check the addresses in {}, which were edited\n", path.display());
            }
            if updated != content {
                report += &format!("updated {}\n", path.display());
                changed.add(path, updated);
            }
        }
        Ok(report)
    }

    /// Writes the plan last, so that an interrupted move or removal can be repeated.
    fn save(&self, changed: &Files) -> Result<(), ToolError> {
        let mut plan = Files::default();
        plan.add(self.root.join(PLAN_FILE), self.plan.to_toml()?);
        changed.replace()?;
        plan.replace()
    }
}
