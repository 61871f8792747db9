//! The command line of `raftd init`.

use std::net::{IpAddr, Ipv6Addr};

use clap::{ArgGroup, Args};
use raftd_syntax::lists::parse_destination;
use raftd_syntax::path::refuse_tilde;
use raftd_syntax::{AddressError, HostPort, Problem};

const DEFAULT_PORT: u16 = 7001;
/// The limit of a common name (RFC 5280).
const MAX_USER_BYTES: usize = 64;
const LATER_ACTIONS: [&str; 6] = ["add_node", "move_node", "remove_node", "add_name", "add_client", "renew"];

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("action").required(true))]
#[expect(missing_docs, reason = "clap would print a comment as help")]
pub struct InitFlags {
    /// Directory for the folders of the nodes, the clients and the CAs
    #[arg(value_name = "DIR", value_parser = parse_folder)]
    pub(super) dir: String,
    /// Addresses of the nodes of a new cluster; the default port is 7001
    #[arg(long, group = "action", value_name = "HOST[:PORT],..", value_delimiter = ',', value_parser = parse_node)]
    pub(super) nodes: Vec<HostPort>,
    /// Further names in the certificates of all nodes, such as that of a load balancer
    #[arg(long, conflicts_with_all = LATER_ACTIONS, value_name = "HOST,..", value_delimiter = ',', value_parser = parse_name)]
    pub(super) names: Vec<String>,
    /// Data directory of each node; a relative one is in the node's folder
    #[arg(long, conflicts_with_all = LATER_ACTIONS, value_name = "DIR", default_value = "data", value_parser = parse_folder)]
    pub(super) data_dir: String,
    /// Write the folder of a further node
    #[arg(long, group = "action", value_name = "HOST[:PORT]", value_parser = parse_node)]
    pub(super) add_node: Option<HostPort>,
    /// Give a node a new address, in its certificates and in all settings
    #[arg(long, group = "action", value_name = "ID=HOST[:PORT]", value_parser = parse_move)]
    pub(super) move_node: Option<(usize, HostPort)>,
    /// Leave a removed node out of the clients' endpoints and of renewals
    #[arg(long, group = "action", value_name = "ID", value_parser = parse_id)]
    pub(super) remove_node: Option<usize>,
    /// Write the folder of a client, with a certificate for this user
    #[arg(long, group = "action", value_name = "USER", value_parser = parse_user)]
    pub(super) add_client: Option<String>,
    /// Renew the certificates, with these further names for all nodes
    #[arg(long, group = "action", value_name = "HOST,..", value_delimiter = ',', value_parser = parse_name)]
    pub(super) add_name: Vec<String>,
    /// Replace the certificates in all folders with ones for the next two years
    #[arg(long, group = "action")]
    renew: bool,
}

fn parse_folder(text: &str) -> Result<String, Problem> {
    if text.is_empty() {
        return Err(Problem::Expected("the name of a directory"));
    }
    refuse_tilde(text.into())?;
    Ok(text.to_owned())
}

fn parse_node(text: &str) -> Result<HostPort, Problem> {
    let text = without_scheme(text);
    if text.parse::<Ipv6Addr>().is_ok() {
        return Err(AddressError::BracketsMissing.into());
    }
    match parse_destination(text) {
        Err(Problem::Address(AddressError::MissingPort { .. })) => parse_destination(&format!("{text}:{DEFAULT_PORT}")),
        parsed => parsed,
    }
}

fn parse_id(text: &str) -> Result<usize, Problem> {
    text.parse().map_err(|_| Problem::Expected("the ID of a node, such as 3"))
}

fn parse_move(text: &str) -> Result<(usize, HostPort), Problem> {
    let (id, address) = text.split_once('=').ok_or(Problem::Expected("ID=HOST[:PORT], such as 3=10.0.0.5"))?;
    Ok((parse_id(id)?, parse_node(address)?))
}

fn parse_name(text: &str) -> Result<String, &'static str> {
    let text = &*certified_name(without_scheme(text));
    let domain = text.strip_prefix("*.").unwrap_or(text);
    let is_label = |label: &str| !label.is_empty() && has_only(label, "-_");
    let is_valid = domain.split('.').all(is_label) || text.parse::<IpAddr>().is_ok();
    is_valid.then(|| text.to_owned()).ok_or("expected a host name in ASCII, *.DOMAIN or an IP address, without a port")
}

/// People often copy a host from a URL.
fn without_scheme(text: &str) -> &str {
    let text = text.trim();
    text.split_once("://").map_or(text, |(_, rest)| rest.trim_end_matches('/'))
}

/// Returns the form of a host that certificates must use: without brackets, and without the final dot of an absolute name.
pub(super) fn certified_name(host: &str) -> String {
    host.strip_suffix('.').unwrap_or(host).trim_matches(['[', ']']).to_ascii_lowercase()
}

/// It also names a folder.
fn parse_user(text: &str) -> Result<String, &'static str> {
    let is_valid =
        (1..=MAX_USER_BYTES).contains(&text.len()) && has_only(text, "-_.@") && !text.starts_with(['.', '-']);
    is_valid.then(|| text.to_owned()).ok_or("expected up to 64 letters, digits and -_.@, with neither . nor - first")
}

/// Whether `text` consists of ASCII letters, digits and these signs.
fn has_only(text: &str, signs: &str) -> bool {
    text.chars().all(|character| character.is_ascii_alphanumeric() || signs.contains(character))
}
