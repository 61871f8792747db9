//! The lower bound of a durable replicated write: a round trip from the client to the leader, one from the leader to a follower, and one
//! `fdatasync` while the other two nodes sync as well.
//!
//! The layout is that of a cluster: each party is a thread that sleeps until it is woken, with its sockets on a tokio current-thread
//! runtime and a preallocated file on its disk. The two ends of a round trip run on two cores, as client, leader and follower do; on one
//! core no thread has to be woken, and a round trip costs a quarter.

use std::fs::File;
use std::io::{self, Write as _};
use std::net::{SocketAddr, TcpListener as StdListener};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Result;
use nix::errno::Errno;
use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
use nix::unistd::Pid;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};

/// Measurements of each part.
const OPERATIONS: usize = 2_000;
/// About the size of a request with a key of 16 bytes and a value of 128.
const REQUEST_BYTES: usize = 240;
/// About the size of a response.
const REPLY_BYTES: usize = 48;
/// The size of a single write in the log.
const BATCH_BYTES: usize = 512;
/// The size of each preallocated file, which is written in a circle.
const FILE_BYTES: usize = 16 << 20;

/// The medians of the parts.
#[derive(Clone, Copy, Debug)]
pub struct Floor {
    /// A round trip between two cores.
    pub round_trip: Duration,
    /// A round trip on one core.
    pub on_one_core: Duration,
    /// A write and its `fdatasync`, three disks at once.
    pub sync: Duration,
}

impl Floor {
    /// Two round trips and one sync.
    #[must_use]
    pub fn total(&self) -> Duration {
        self.round_trip * 2 + self.sync
    }
}

/// The servers that answer the round trips.
#[derive(Debug)]
pub struct Echoes {
    near: SocketAddr,
    far: SocketAddr,
}

impl Echoes {
    /// Starts the servers, which run until the process ends.
    ///
    /// # Errors
    /// If no port is free.
    pub fn start() -> Result<Self> {
        Ok(Self { near: start_echo(0)?, far: start_echo(1)? })
    }

    /// Measures all parts, the disk in `folder`.
    ///
    /// # Errors
    /// If the system is out of sockets or files.
    pub fn measure(&self, folder: &Path) -> Result<Floor> {
        let runtime = current_thread()?;
        let on_one_core = median(pinned(0, || measure_round_trips(&runtime, self.near))?);
        let round_trip = median(pinned(0, || measure_round_trips(&runtime, self.far))?);
        Ok(Floor { round_trip, on_one_core, sync: median(measure_syncs(folder)?) })
    }
}

fn current_thread() -> io::Result<Runtime> {
    Builder::new_current_thread().enable_all().build()
}

/// The median of some durations.
#[must_use]
pub fn median(mut samples: Vec<Duration>) -> Duration {
    samples.sort_unstable();
    samples.get(samples.len() / 2).copied().unwrap_or_default()
}

const THIS_THREAD: Pid = Pid::from_raw(0);

/// Runs `measure` pinned to one core, and restores the affinity afterwards.
fn pinned<T>(core: usize, measure: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    let before = sched_getaffinity(THIS_THREAD)?;
    pin(core)?;
    let measured = measure();
    sched_setaffinity(THIS_THREAD, &before)?;
    measured
}

/// Pins this thread to a core, if the machine has it.
fn pin(core: usize) -> io::Result<()> {
    let mut cores = CpuSet::new();
    cores.set(core)?;
    match sched_setaffinity(THIS_THREAD, &cores) {
        Err(Errno::EINVAL) => Ok(()),
        other => Ok(other?),
    }
}

/// Starts a server on a core that answers each request with a response.
fn start_echo(core: usize) -> io::Result<SocketAddr> {
    let listener = StdListener::bind("127.0.0.1:0")?;
    listener.set_nonblocking(true)?;
    let address = listener.local_addr()?;
    thread::spawn(move || -> io::Result<()> {
        pin(core)?;
        current_thread()?.block_on(async {
            let listener = TcpListener::from_std(listener)?;
            loop {
                let (mut stream, _) = listener.accept().await?;
                stream.set_nodelay(true)?;
                let mut request = [0; REQUEST_BYTES];
                while stream.read_exact(&mut request).await.is_ok() {
                    stream.write_all(&[1; REPLY_BYTES]).await?;
                }
            }
        })
    });
    Ok(address)
}

fn measure_round_trips(runtime: &Runtime, echo: SocketAddr) -> io::Result<Vec<Duration>> {
    runtime.block_on(async {
        let mut stream = TcpStream::connect(echo).await?;
        stream.set_nodelay(true)?;
        let mut samples = Vec::with_capacity(OPERATIONS);
        for _ in 0..OPERATIONS {
            let began = Instant::now();
            stream.write_all(&[2; REQUEST_BYTES]).await?;
            stream.read_exact(&mut [0; REPLY_BYTES]).await?;
            samples.push(began.elapsed());
        }
        Ok(samples)
    })
}

/// Measures a write and its sync on three files at the same time, as three nodes do it, without the time to wake their threads.
fn measure_syncs(folder: &Path) -> Result<Vec<Duration>> {
    let (done, finished) = mpsc::sync_channel(3);
    let mut disks = Vec::new();
    for disk in 0..3 {
        let path = folder.join(format!("disk-{disk}"));
        let mut file = File::options().read(true).write(true).create(true).truncate(false).open(path)?;
        file.write_all(&vec![0xa5; FILE_BYTES])?;
        file.sync_all()?;
        let (job, jobs) = mpsc::sync_channel::<u64>(1);
        let done = done.clone();
        thread::spawn(move || -> io::Result<()> {
            for offset in jobs {
                let began = Instant::now();
                file.write_all_at(&[0x5a; BATCH_BYTES], offset)?;
                file.sync_data()?;
                // The measurement may be over.
                let _ = done.send(began.elapsed());
            }
            Ok(())
        });
        disks.push(job);
    }
    let mut samples = Vec::with_capacity(OPERATIONS * disks.len());
    for operation in 0..OPERATIONS {
        let offset = (operation * BATCH_BYTES % FILE_BYTES) as u64;
        for disk in &disks {
            disk.send(offset)?;
        }
        for _ in &disks {
            samples.push(finished.recv()?);
        }
    }
    Ok(samples)
}
