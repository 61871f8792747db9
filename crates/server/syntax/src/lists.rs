//! Lists whose items are separated by commas: of names, of addresses (`HOST:PORT`) and of nodes (`ID=HOST:PORT`).

use std::collections::BTreeMap;

use raft_core::NodeId;

use crate::address::HostPort;
use crate::problem::Problem;
use crate::units::{parse_number, shorten};

/// The maximum length of a list of addresses or nodes. A larger cluster would only be slower.
const MAX_MEMBERS: usize = 64;

/// Parses a list of any length with `parse_item`.
pub fn parse_list<T>(text: &str, parse_item: fn(&str) -> Result<T, Problem>) -> Result<Vec<T>, Problem> {
    let item = |text: &str| if text.is_empty() { Err(Problem::EmptyItem) } else { parse_item(text) };
    text.split(',').map(str::trim).map(item).collect()
}

/// Joins the items with commas.
pub fn print_list(items: &[impl ToString]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}

/// Prints nodes as `ID=HOST:PORT`, with commas.
pub fn print_nodes(nodes: &BTreeMap<NodeId, HostPort>) -> String {
    nodes.iter().map(|(id, address)| format!("{}={address}", id.as_u64())).collect::<Vec<_>>().join(",")
}

/// Parses a node ID, which cannot be 0.
pub fn parse_id(text: &str) -> Result<NodeId, Problem> {
    NodeId::new(parse_number(text)?).ok_or(Problem::IdZero)
}

/// Parses `HOST:PORT`.
pub fn parse_address(text: &str) -> Result<HostPort, Problem> {
    // Users of etcd and Redis are used to URLs, whose colon would be mistaken for that of a port or of IPv6.
    if text.contains("://") {
        return Err(Problem::Expected("HOST:PORT without a scheme, such as 10.0.0.1:7001"));
    }
    Ok(text.parse()?)
}

/// Parses an address that others connect to.
pub fn parse_destination(text: &str) -> Result<HostPort, Problem> {
    let address = parse_address(text)?.dialable()?;
    if address.is_wildcard() { Err(Problem::Wildcard { address: address.to_string() }) } else { Ok(address) }
}

/// Parses `HOST:PORT,HOST:PORT`.
pub fn parse_destinations(text: &str) -> Result<Vec<HostPort>, Problem> {
    items(text)?.into_iter().map(parse_destination).collect()
}

/// Parses `1=HOST:PORT,2=HOST:PORT`, in which each ID is listed once.
pub fn parse_nodes(text: &str) -> Result<BTreeMap<NodeId, HostPort>, Problem> {
    let mut nodes = BTreeMap::new();
    for item in items(text)? {
        let (id, address) = parse_node(item)?;
        if nodes.insert(id, address).is_some() {
            return Err(Problem::IdTwice { id });
        }
    }
    Ok(nodes)
}

/// Parses `1=HOST:PORT,2=HOST:PORT`, in which each ID and each address is listed once.
pub fn parse_members(text: &str) -> Result<BTreeMap<NodeId, HostPort>, Problem> {
    let members = parse_nodes(text)?;
    let mut owners = BTreeMap::new();
    for (id, address) in &members {
        if let Some(first) = owners.insert(address, *id) {
            return Err(Problem::AddressTwice { address: address.to_string(), first, second: *id });
        }
    }
    Ok(members)
}

fn parse_node(item: &str) -> Result<(NodeId, HostPort), Problem> {
    let (id, address) = item.split_once('=').ok_or_else(|| Problem::NotAMember { item: shorten(item) })?;
    let in_item = |problem: Problem| Problem::Item { item: shorten(item), problem: Box::new(problem) };
    Ok((parse_id(id).map_err(in_item)?, parse_destination(address).map_err(in_item)?))
}

fn items(text: &str) -> Result<Vec<&str>, Problem> {
    let items: Vec<&str> = text.split(',').map(str::trim).collect();
    if items.len() > MAX_MEMBERS {
        return Err(Problem::TooManyMembers { count: items.len(), most: MAX_MEMBERS });
    }
    if items.contains(&"") { Err(Problem::EmptyItem) } else { Ok(items) }
}
