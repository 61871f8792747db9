//! Running servers: installation, monitoring, backups, and the tools of an operator.

mod installation;
mod live_view;
pub(crate) mod local_cluster;
mod local_cluster_controls;
mod monitoring;
mod offline_tools;
pub(crate) mod probes_and_metrics;
mod resource_limits;
mod shared_port;
mod systemd;
