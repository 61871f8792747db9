//! Reports each call, for metrics.

use std::sync::Arc;
use std::time::Duration;

use etcd_api::{Code, Method, Status};
use tokio::time::Instant;

/// Counts the calls of a gateway. Those in JSON count too, as they do in etcd.
pub trait Observer: std::fmt::Debug + Send + Sync {
    /// A call has begun.
    fn started(&self, method: Method);
    /// It has ended, after this time.
    fn handled(&self, method: Method, ending: Ending, duration: Duration);
    /// So many bytes of requests have arrived.
    fn received(&self, size_bytes: usize);
    /// So many bytes of responses have left.
    fn sent(&self, size_bytes: usize);
}

/// How a call has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// With success.
    Ok,
    /// Its client has left.
    Canceled,
    /// With an error.
    Failed(Code),
}

impl Ending {
    pub(crate) fn of(result: Result<(), &Status>) -> Self {
        result.map_or_else(|status| Self::Failed(status.code), |()| Self::Ok)
    }
}

/// A call in progress. It is reported when this is dropped, however that comes about.
#[derive(Debug)]
pub(crate) struct Meter {
    pub(crate) observer: Arc<dyn Observer>,
    method: Method,
    began: Instant,
    pub(crate) ending: Ending,
}

impl Meter {
    pub(crate) fn start(observer: &Arc<dyn Observer>, method: Method) -> Box<Self> {
        observer.started(method);
        Box::new(Self { observer: Arc::clone(observer), method, began: Instant::now(), ending: Ending::Canceled })
    }
}

impl Drop for Meter {
    fn drop(&mut self) {
        self.observer.handled(self.method, self.ending, self.began.elapsed());
    }
}
