//! What one server spends on each feature, through each interface. A feature is a preparation, and then some measured work.
//!
//! | module | has |
//! |---|---|
//! | `stage` | the server, the size of the work, and the measurement |
//! | `keys`, `watches`, `upkeep` | the features of the etcd API |
//! | `json` | that API in JSON |
//! | `native` | raftd's own protocol, for work that etcd does through its API |
//! | `commands`, `crowds`, `resp` | Redis: single commands in pipelines, work of many connections, and the client of both |

mod commands;
mod crowds;
mod json;
mod keys;
mod native;
mod resp;
mod stage;
mod upkeep;
mod watches;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use self::stage::{Feature, Stage};
use crate::usage::{Server, allow_many_files};

/// One measurement.
#[derive(clap::Args)]
pub(crate) struct Trial {
    /// The title of the feature
    title: String,
    /// The size, in percent of the usual one
    #[arg(long, default_value_t = 100)]
    percent: usize,
}

fn of_etcd() -> impl Iterator<Item = &'static Feature> {
    [keys::FEATURES, watches::FEATURES, upkeep::FEATURES, json::FEATURES].into_iter().flatten()
}

/// The titles, by what they are compared with.
pub(crate) fn list() -> Value {
    let of_etcd = of_etcd().map(|(title, _)| *title).chain(native::FEATURES.iter().map(|(title, ..)| *title));
    json!({
        "etcd": Vec::from_iter(of_etcd),
        "pipelines": Vec::from_iter(commands::COMMANDS.iter().map(commands::Command::title)),
        "redis": Vec::from_iter(crowds::FEATURES.iter().map(|(title, _)| title)),
    })
}

impl Trial {
    pub(crate) async fn run(self, endpoints: &[String], servers: &[Server], is_raftd: bool) -> Result<Value> {
        allow_many_files()?;
        let stage = Stage {
            endpoint: endpoints.first().context("no endpoints given")?.clone(),
            server: servers.first().context("no server given")?.clone(),
            percent: self.percent,
        };

        let cpu_ns = match commands::COMMANDS.iter().find(|command| command.title() == self.title) {
            Some(command) => command.run(&stage).await?,
            None => {
                let native =
                    native::FEATURES.iter().map(|&(title, own, etcd)| (title, if is_raftd { own } else { etcd }));
                let mut all = of_etcd().chain(crowds::FEATURES).copied().chain(native);
                let found = all.find(|(title, _)| *title == self.title);
                let (_, run) = found.context("there is no such feature; `features` lists them")?;
                run(&stage).await?
            }
        };
        Ok(json!({ "cpu_us": cpu_ns / 1_000, "peak_bytes": stage.server.peak_resident_bytes()? }))
    }
}

#[test]
fn each_feature_has_a_title_of_its_own() {
    let groups = list();
    let mut titles: Vec<_> =
        groups.as_object().unwrap().values().flat_map(|titles| titles.as_array().unwrap()).collect();
    titles.sort_by_key(|title| title.as_str());
    assert_eq!(titles.array_windows().find(|[one, next]| one == next), None);
}
