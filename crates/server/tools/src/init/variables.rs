//! The files `env` and `raftctl.env`, which point `raftctl` to the cluster. They are for a POSIX shell.

use std::path::Path;

use super::plan::Plan;
use crate::shell;

/// A node's folder is always copied elsewhere, so its file cannot have the path.
const FIND_FOLDER: &str = r#"# For raftctl on this node, which acts as root through the node's socket.
# Only bash and zsh know where this file is. Other shells assume /etc/raftd.
raftd_env=${BASH_SOURCE:-${ZSH_VERSION:+$0}}
raftd_folder=$(dirname "$(realpath "${raftd_env:-/etc/raftd/raftctl.env}")")
"#;
const IN_FOLDER: &str = r#""$raftd_folder"/"#;

pub(super) fn of_client(plan: &Plan, folder: &Path) -> String {
    let files = tls_files("client").map(|(name, file)| export(name, &shell::path(&folder.join(file))));
    endpoints_line(&plan.endpoints()) + &files.concat()
}

pub(super) fn of_node(plan: &Plan) -> String {
    let base = if Path::new(&plan.data_dir).is_relative() { IN_FOLDER } else { "" };
    let socket = export("ENDPOINTS", &format!("unix:{base}{}/raftd.sock", shell::word(&plan.data_dir)));
    let files = tls_files("raftctl").map(|(name, file)| export(name, &format!("{IN_FOLDER}{file}")));
    [FIND_FOLDER, &socket, &files.concat()].concat()
}

/// Returns a client's file with all nodes as its endpoints; `None` if somebody has chosen other endpoints, such as a load balancer.
/// `former` are the endpoints before the plan was changed. A file of an earlier release may lack the last of them.
pub(super) fn with_all_nodes(plan: &Plan, former: &[String], content: &str) -> Option<String> {
    let mut generated = (1..=former.len()).filter_map(|count| former.get(..count)).map(endpoints_line);
    let line = generated.find(|line| content.split_inclusive('\n').any(|present| present == line))?;
    Some(content.replace(&line, &endpoints_line(&plan.endpoints())))
}

fn tls_files(stem: &str) -> [(&'static str, String); 3] {
    [("CACERT", "ca.pem".to_owned()), ("CERT", format!("{stem}.pem")), ("KEY", format!("{stem}-key.pem"))]
}

fn endpoints_line(endpoints: &[String]) -> String {
    export("ENDPOINTS", &shell::word(&endpoints.join(",")))
}

fn export(name: &str, word: &str) -> String {
    format!("export RAFTCTL_{name}={word}\n")
}
