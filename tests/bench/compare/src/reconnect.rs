//! A thousand clients that connect to raftd at once, with TLS and passwords.

use anyhow::Result;

use crate::measure::{Bench, NODES};
use crate::nodes::Nodes;
use crate::results::Point;
use crate::system::{System, Tuning};

pub(crate) const CLIENTS: u64 = 1_000;

impl Bench {
    /// Measures once with one user for all clients, and once with a user for each.
    pub(crate) fn reconnect(&self) -> Result<Vec<Point>> {
        let programs = self.programs_of(System::Raftd)?;
        let mut points = Vec::new();
        for user_count in [1, CLIENTS] {
            let nodes = Nodes::launch(programs, &self.folder, NODES, Tuning::Tls)?;
            let clients = format!("--clients={}", self.effort.amount(CLIENTS));
            let users = format!("--users={}", self.effort.amount(user_count));
            let authority = format!("--cacert={}", nodes.folder().join("ca.pem").display());

            let figures = nodes.measure(&["reconnect", &clients, &users, &authority, "--password=of the bench"], 1)?;
            eprintln!("  {users}: {:?}", figures.0);
            points.push(Point::new(System::Raftd, user_count, figures));
        }
        Ok(points)
    }
}
