//! The table of nodes and the lines around it, as text. Whatever a server has sent is escaped.

use kv_client::NodeStatistics;

use super::figures::{Figures, Node};
use crate::output::escape::harmless;
use crate::output::units::{count, latency, size, uptime};

/// The space between two columns.
const GAP: &str = "  ";

/// The title, the rank and the cell of a column. A narrow terminal omits the highest ranks.
type Definition = (&'static str, u8, fn(Node<'_>) -> Option<String>);

/// The first columns are text, the others numbers.
const TEXT_COLUMNS: usize = 3;
const COLUMNS: [Definition; 19] = [
    ("ID", 0, |node| Some(node.report.id.to_string())),
    ("ADDRESS", 4, |node| node.report.address.as_deref().map(harmless)),
    ("ROLE", 0, |node| Some(harmless(node.report.status.as_ref().map_or("unreachable", |status| &status.role)))),
    ("WRITE/s", 1, |node| Some(count(node.activity?.writes.per_s()))),
    ("W-P50", 6, |node| node.activity?.writes.quantile_us(0.5).map(latency)),
    ("W-P99", 2, |node| node.activity?.writes.quantile_us(0.99).map(latency)),
    ("READ/s", 1, |node| Some(count(node.activity?.reads.per_s()))),
    ("R-P50", 6, |node| node.activity?.reads.quantile_us(0.5).map(latency)),
    ("R-P99", 5, |node| node.activity?.reads.quantile_us(0.99).map(latency)),
    ("ERR/s", 3, |node| Some(count(node.activity?.errors_per_s))),
    ("FSYNC", 2, |node| node.activity?.fsyncs.quantile_us(0.99).map(latency)),
    ("LAG", 3, |node| Some(count(node.statistics?.lag_entries as f64))),
    ("CPU", 2, |node| Some(format!("{:.0}%", node.activity?.cpu_percent))),
    ("MEMORY", 2, |node| node.statistics?.resident_bytes.map(size)),
    ("DISK", 2, |node| node.statistics?.data_bytes.map(size)),
    ("FREE", 4, |node| node.statistics?.available_bytes.map(size)),
    ("CLIENTS", 5, |node| Some(count(node.statistics?.clients as f64))),
    ("WATCHES", 7, |node| Some(count(node.statistics?.watches as f64))),
    ("UP", 7, |node| Some(uptime(node.statistics?.uptime_ms))),
];

/// The titles, and one line for each node, with as many columns as fit into `max_width`.
pub(super) fn table(figures: &Figures, max_width: usize) -> Vec<String> {
    let column = |(place, (title, rank, cell)): (usize, Definition)| {
        let cells = figures.nodes().map(|node| cell(node).unwrap_or_else(|| "-".to_owned()));
        let cells: Vec<String> = [title.to_owned()].into_iter().chain(cells).collect();
        let width = cells.iter().map(|cell| cell.chars().count()).max().unwrap_or_default();
        // Columns do not move when a number gets longer.
        let width = if place < TEXT_COLUMNS { width } else { width.max(4) };
        let pad = |cell| if place < TEXT_COLUMNS { format!("{cell:<width$}") } else { format!("{cell:>width$}") };
        (rank, width, cells.into_iter().map(pad).collect::<Vec<_>>())
    };
    let mut columns: Vec<_> = COLUMNS.into_iter().enumerate().map(column).collect();
    while columns.iter().map(|(_, width, _)| width + GAP.len()).sum::<usize>().saturating_sub(GAP.len()) > max_width
        && let Some((least_important, _)) = columns.iter().enumerate().max_by_key(|(_, (rank, ..))| rank)
    {
        columns.remove(least_important);
    }
    let line =
        |row| columns.iter().filter_map(|(.., cells)| cells.get(row).cloned()).collect::<Vec<String>>().join(GAP);
    (0..=figures.cluster.nodes.len()).map(line).collect()
}

pub(super) fn summary(figures: &Figures) -> String {
    let cluster = &figures.cluster;
    let leader = cluster.leader.map_or_else(|| "NO LEADER".to_owned(), |leader| format!("leader {leader}"));
    let revisions: Vec<_> = cluster.nodes.iter().filter_map(|node| Some(node.status.as_ref()?.revision)).collect();
    let revision = revisions.iter().max().map(|revision| format!(", revision {revision}")).unwrap_or_default();
    format!("{leader}, term {}, {} of {} nodes up{revision}", cluster.term, revisions.len(), cluster.nodes.len())
}

/// The size of the keys and that of the history, each with the share of its limit.
pub(super) fn store(store: &NodeStatistics) -> [(String, f64); 2] {
    let usage = |what: &str, used: u64, limit: Option<u64>| match limit {
        Some(limit) => {
            (format!("{what} {} of {}", size(used), size(limit)), (used as f64 / limit.max(1) as f64).min(1.0))
        }
        None => (format!("{what} {}, no quota", size(used)), 0.0),
    };
    [
        usage(&format!("keys ({})", count(store.keys as f64)), store.live_bytes, store.quota_bytes),
        usage("history", store.history_bytes, Some(store.max_history_bytes)),
    ]
}

/// The size of the Redis data, if there is any.
pub(super) fn redis(figures: &Figures) -> Option<String> {
    let redis = figures.redis()?;
    Some(format!("Redis keys ({}) {}, position {}", count(redis.keys as f64), size(redis.size_bytes), redis.position))
}

/// What needs attention, and why figures are missing.
pub(super) fn warnings(figures: &Figures) -> Vec<String> {
    let of_node = |Node { report, statistics, .. }| {
        let problem = match (&report.status, statistics) {
            (None, _) => "is unreachable".to_owned(),
            (Some(_), None) => "sends no rates, latencies or sizes: it is embedded, or needs an upgrade".to_owned(),
            (Some(_), Some(statistics)) => format!("is not ready: {}", harmless(statistics.not_ready.as_ref()?)),
        };
        Some(format!("node {} {problem}", report.id))
    };
    match &figures.outage {
        Some(outage) => vec![harmless(outage)],
        None => figures.nodes().filter_map(of_node).collect(),
    }
}
