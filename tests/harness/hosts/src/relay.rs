//! The thread that moves packets from the hosts' devices into the network, and back when they arrive.

use std::io::{self, PipeReader, PipeWriter};
use std::os::fd::{AsFd, OwnedFd};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use raftd_local::wait::wait_readable;

use crate::network::{Host, Network};

/// The MTU of a device.
const MAX_PACKET_BYTES: usize = 1_500;
/// The most packets that are read from one device in an iteration, so that a busy host does not delay the others.
const BATCH_PACKETS: usize = 64;
/// The relay's nice value. On a busy machine, its wait for the CPU would add to every delay.
const PRIORITY: i32 = -10;

/// Dropping it ends the thread, which removes the devices.
#[derive(Debug)]
pub(super) struct Relay {
    network: Arc<Mutex<Network>>,
    _running: PipeWriter,
}

impl Relay {
    /// Starts to carry packets between the `devices` of hosts 0, 1 and so on.
    pub(super) fn start(devices: Vec<OwnedFd>) -> io::Result<Self> {
        let count = Host::try_from(devices.len()).map_err(io::Error::other)?;
        let network = Arc::new(Mutex::new(Network::new(count)));
        let shared = Arc::clone(&network);
        let (end, running) = io::pipe()?;
        std::thread::Builder::new().name("relay".to_owned()).spawn(move || run(&devices, &shared, &end))?;
        Ok(Self { network, _running: running })
    }

    pub(super) fn network(&self) -> MutexGuard<'_, Network> {
        lock(&self.network)
    }
}

fn lock(network: &Mutex<Network>) -> MutexGuard<'_, Network> {
    network.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Carries packets until `end` is closed.
fn run(devices: &[OwnedFd], network: &Mutex<Network>, end: &PipeReader) {
    // On Linux this affects only the calling thread. If it is forbidden, delays are just less exact.
    let _ = rustix::process::setpriority_process(None, PRIORITY);
    let sources: Vec<_> = devices.iter().map(AsFd::as_fd).chain([end.as_fd()]).collect();
    loop {
        let next_arrival = lock(network).next_arrival();
        let timeout = next_arrival.map(|arrival| arrival.saturating_duration_since(Instant::now()));
        let mut is_readable = wait_readable(&sources, timeout).expect("the descriptors are open");
        let has_ended = is_readable.pop() == Some(true);
        if has_ended {
            return;
        }

        let mut network = lock(network);
        for ((host, device), is_readable) in (0..).zip(devices).zip(is_readable) {
            if is_readable {
                read_packets(host, device, &mut network);
            }
        }
        network.receive(Instant::now(), |host, packet| {
            let device = devices.get(usize::from(host)).expect("each host has a device");
            // A host that cannot take a packet loses it, as on a real network.
            let _ = rustix::io::write(device, packet);
        });
    }
}

fn read_packets(host: Host, device: &OwnedFd, network: &mut Network) {
    let mut buffer = [0; MAX_PACKET_BYTES];
    for _ in 0..BATCH_PACKETS {
        let Ok(length) = rustix::io::read(device, &mut buffer) else { return };
        network.send(host, buffer.split_at(length).0, Instant::now());
    }
}
