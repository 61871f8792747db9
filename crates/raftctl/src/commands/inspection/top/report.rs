//! The figures of one interval, for pipes and programs.

use std::time::Instant;

use serde_json::{Value, json};

use super::columns;
use super::figures::{Activity, Figures, Node, Rates};
use crate::output::Report;
use crate::output::text::Text;
use crate::redis_data;

pub(crate) struct TopReport {
    text: String,
    json: Value,
}

impl TopReport {
    pub(super) fn new(figures: &Figures, is_first: bool) -> Self {
        let separator = if is_first { "" } else { "\n" };
        Self { text: format!("{separator}{}", text(figures)), json: json(figures) }
    }
}

impl Report for TopReport {
    fn text(&self, _: bool) -> Text {
        Text::line(self.text.clone())
    }

    fn json(&self) -> Value {
        self.json.clone()
    }
}

pub(super) fn text(figures: &Figures) -> String {
    let mut lines = vec![columns::summary(figures)];
    lines.extend(figures.store().map(|store| columns::store(store).map(|(text, _)| text).join(", ")));
    lines.extend(columns::redis(figures));
    lines.extend(columns::table(figures, usize::MAX));
    let protocol = figures.logs(usize::MAX).into_iter().chain(figures.protocol.changes(Instant::now()));
    lines.extend(
        protocol.map(|pieces| pieces.into_iter().map(|(text, _)| text).collect::<String>().trim_end().to_owned()),
    );
    lines.extend(columns::warnings(figures));
    lines.join("\n")
}

/// As in `status`, a node omits what it has not reported.
pub(super) fn json(figures: &Figures) -> Value {
    let cluster = &figures.cluster;
    merged([
        Some(
            json!({"ok": true, "op": "top", "cluster": cluster.cluster, "leader": cluster.leader, "term": cluster.term}),
        ),
        figures.total().map(activity),
        Some(json!({"nodes": figures.nodes().map(node).collect::<Vec<_>>()})),
    ])
}

fn node(node: Node<'_>) -> Value {
    let status = node.report.status.as_ref();
    merged([
        Some(json!({"id": node.report.id, "addr": node.report.address, "reachable": status.is_some()})),
        status.map(|status| json!({"role": status.role, "revision": status.revision.0, "has_metrics": node.statistics.is_some()})),
        node.statistics.map(|node| {
            json!({
                "not_ready": node.not_ready, "uptime_ms": node.uptime_ms, "lag_entries": node.lag_entries,
                "clients": node.clients, "watches": node.watches, "memory_bytes": node.resident_bytes,
                "disk_bytes": node.data_bytes, "disk_free_bytes": node.available_bytes,
                "keys": node.keys, "keys_bytes": node.live_bytes, "quota_bytes": node.quota_bytes,
                "history_bytes": node.history_bytes, "max_history_bytes": node.max_history_bytes,
            })
        }),
        node.activity.map(activity),
        node.redis.map(|redis| json!({"redis": redis_data::json(redis)})),
    ])
}

fn activity(activity: &Activity) -> Value {
    let rounded = |number: f64| (number * 100.0).round() / 100.0;
    let rates = |rates: &Rates| {
        let us = |quantile| rates.quantile_us(quantile).map(|latency_us| latency_us.round() as u64);
        json!({"per_s": rounded(rates.per_s()), "p50_us": us(0.5), "p99_us": us(0.99)})
    };
    json!({
        "writes": rates(&activity.writes), "reads": rates(&activity.reads), "fsyncs": rates(&activity.fsyncs),
        "errors_per_s": rounded(activity.errors_per_s), "cpu_percent": rounded(activity.cpu_percent),
    })
}

fn merged(objects: impl IntoIterator<Item = Option<Value>>) -> Value {
    Value::Object(objects.into_iter().filter_map(|object| object?.as_object().cloned()).flatten().collect())
}
