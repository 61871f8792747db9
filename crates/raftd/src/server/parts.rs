//! The parts of a server around its node. Each is complete when it is built, and knows only those before it.

use std::sync::Arc;

use crate::clients::{Arrivals, Clients};
use crate::config::{Budget, Config};
use crate::exit::RunError;
use crate::gateways::Gateways;
use crate::http::Guards;
use crate::metrics::Monitor;
use crate::net::{Handlers, Tls};

pub(crate) struct Parts {
    pub(crate) clients: Clients,
    pub(crate) arrivals: Arrivals,
    pub(super) gateways: Arc<Gateways>,
    pub(super) monitor: Arc<Monitor>,
}

impl Parts {
    /// Also returns what serves their connections. The current runtime samples the metrics, and must last as long as the server.
    pub(crate) fn start(config: &Config, budget: Option<Budget>, tls: &Tls) -> Result<(Self, Handlers), RunError> {
        let (clients, arrivals) = Clients::new(config);
        let gateways = Gateways::start(config, budget, tls, &clients)?;
        let monitor = Monitor::start(config, budget, tls, &clients, Arc::downgrade(&gateways) as _)
            .map_err(|error| RunError::failed_at("cannot start the thread that measures disk space", error))?;
        let handlers = gateways.handlers(Guards::new(config, tls, &clients.cluster), &monitor);
        Ok((Self { clients, arrivals, gateways, monitor }, handlers))
    }
}
