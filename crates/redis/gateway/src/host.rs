//! What the executor may ask about the server in which it runs.

use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use redis_engine::{Host, Process};

use crate::closed::Closed;
use crate::node::Node;

pub(crate) struct NodeHost<N> {
    pub(crate) node: Rc<N>,
    pub(crate) closed: Arc<Closed>,
}

impl<N: Node> Host for NodeHost<N> {
    fn process(&self) -> Option<Process> {
        self.node.process()
    }

    fn max_clients(&self) -> Option<usize> {
        self.node.max_clients()
    }

    fn refused_connections(&self) -> u64 {
        self.closed.refused()
    }
}

impl<N> fmt::Debug for NodeHost<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NodeHost").finish_non_exhaustive()
    }
}
