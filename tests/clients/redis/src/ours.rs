//! The executor, on its test bench.

use std::time::Duration;

use anyhow::{Context, Result};
use redis_engine::{Bench, ClientEvent, ClientId};

use crate::side::{CLOSED, CONNECTIONS, Event, START_MS, Side};

#[derive(Debug, Default)]
pub(crate) struct Ours {
    bench: Bench,
    connections: Vec<ClientId>,
}

impl Side for Ours {
    fn reset(&mut self) -> Result<()> {
        self.bench = Bench::default();
        self.bench.set_time(Duration::from_millis(START_MS));
        self.connections = (0..CONNECTIONS).map(|_| self.bench.connect()).collect();
        Ok(())
    }

    fn handle(&mut self, event: &Event) -> Result<Vec<Vec<u8>>> {
        let Self { bench, connections } = self;
        match event {
            Event::Send(index, bytes) => {
                let id = connections.get(*index).context("no such connection")?;
                bench.give(*id, bytes);
            }
            Event::Reconnect(index) => {
                let id = connections.get_mut(*index).context("no such connection")?;
                bench.executor.step(redis_engine::Event::Client(*id, ClientEvent::InputEnded));
                bench.settle();
                bench.disconnect(*id);
                *id = bench.connect();
            }
            Event::SetTime(now_ms) => bench.set_time(Duration::from_millis(*now_ms)),
        }
        let receive = |id: &mut ClientId| {
            // The executor holds back further replies until a client has read those before them.
            let reads = std::iter::repeat_with(|| bench.send(*id, b""));
            let mut received = reads.take_while(|bytes| !bytes.is_empty()).collect::<Vec<_>>().concat();
            if bench.closed.contains(id) {
                received.extend(CLOSED);
                *id = bench.connect();
            }
            received
        };
        Ok(connections.iter_mut().map(receive).collect())
    }
}
