use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};

use tokio::runtime::{Builder, Runtime};

use super::*;

const HEALTHY: Condition = Condition { is_cut: false, delay_ms: 0 };
const CUT: Condition = Condition { is_cut: true, delay_ms: 0 };
/// Longer than any test.
const ENDLESS_DELAY: Condition = Condition { is_cut: false, delay_ms: u32::MAX };

/// A proxy and its target.
struct Setup {
    target: TcpListener,
    proxy: Arc<Proxy>,
    runtime: Runtime,
}

impl Setup {
    fn new() -> Self {
        let target = TcpListener::bind("127.0.0.1:0").unwrap();
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let proxy = runtime.block_on(Proxy::open(target.local_addr().unwrap())).unwrap();
        Self { target, proxy, runtime }
    }

    /// Runs on the thread of the proxy, as in the supervisor.
    fn set(&self, condition: Condition) {
        let proxy = Arc::clone(&self.proxy);
        self.runtime.block_on(self.runtime.spawn(async move { proxy.set(condition).unwrap() })).unwrap();
    }

    fn dial(&self) -> TcpStream {
        patient(TcpStream::connect(self.proxy.address).unwrap())
    }

    /// A connection through the proxy: the dialer's end and the target's.
    fn connect(&self) -> (TcpStream, TcpStream) {
        let near = self.dial();
        (near, patient(self.target.accept().unwrap().0))
    }
}

/// Sets a timeout, only to fail instead of hanging.
fn patient(stream: TcpStream) -> TcpStream {
    stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    stream
}

fn send(mut stream: &TcpStream, text: &str) {
    stream.write_all(text.as_bytes()).unwrap();
}

#[track_caller]
fn receive(mut stream: &TcpStream, text: &str) {
    let mut received = vec![0; text.len()];
    stream.read_exact(&mut received).unwrap();
    assert_eq!(String::from_utf8_lossy(&received), text);
}

/// Everything up to the end of the connection, which may be a reset.
#[track_caller]
fn rest(mut stream: &TcpStream) -> String {
    let mut received = Vec::new();
    if let Err(error) = stream.read_to_end(&mut received) {
        assert_eq!(error.kind(), io::ErrorKind::ConnectionReset);
    }
    String::from_utf8(received).unwrap()
}

#[test]
fn bytes_pass_in_both_directions_and_the_end_of_one_side_ends_both() {
    let setup = Setup::new();
    let (near, far) = setup.connect();
    send(&near, "hello");
    receive(&far, "hello");
    send(&far, "welcome");
    receive(&near, "welcome");
    send(&near, "last words");
    drop(near);
    assert_eq!(rest(&far), "last words");

    let (near, far) = setup.connect();
    send(&far, "refused");
    drop(far);
    assert_eq!(rest(&near), "refused");
}

#[test]
fn a_slow_reader_gets_everything_in_order() {
    transfer(HEALTHY);
}

#[test]
fn a_delayed_link_delivers_everything_in_order() {
    transfer(Condition { is_cut: false, delay_ms: 20 });
}

/// Sends more than all buffers between them hold, in writes and reads of different sizes.
fn transfer(condition: Condition) {
    const WORDS: u32 = 8 << 20;
    let setup = Setup::new();
    setup.set(condition);
    let (mut near, mut far) = setup.connect();
    let writer = std::thread::spawn(move || {
        let all: Vec<u8> = (0..WORDS).flat_map(u32::to_be_bytes).collect();
        near.write_all(&all).unwrap();
    });
    let mut chunk = vec![0; 12_000];
    let mut expected = 0..WORDS;
    while !expected.is_empty() {
        let count = chunk.len().min(4 * expected.len());
        far.read_exact(&mut chunk[..count]).unwrap();
        for word in chunk[..count].as_chunks().0 {
            assert_eq!(Some(u32::from_be_bytes(*word)), expected.next());
        }
    }
    writer.join().unwrap();
    assert_eq!(rest(&far), "");
}

#[test]
fn an_unreachable_target_closes_the_new_connection_only() {
    let Setup { target, proxy, runtime } = Setup::new();
    let address = target.local_addr().unwrap();
    drop(target);
    assert_eq!(rest(&TcpStream::connect(proxy.address).unwrap()), "");
    let setup = Setup { target: TcpListener::bind(address).unwrap(), proxy, runtime };
    let (near, far) = setup.connect();
    send(&near, "back again");
    receive(&far, "back again");
}

/// Checks that neither bytes nor the end have arrived.
#[track_caller]
fn receive_nothing(mut stream: &TcpStream) {
    stream.set_nonblocking(true).unwrap();
    let read = stream.read(&mut [0; 16]).map_err(|error| error.kind());
    assert_eq!(read, Err(io::ErrorKind::WouldBlock));
    stream.set_nonblocking(false).unwrap();
}

#[test]
fn bytes_sent_during_a_cut_are_lost_and_their_connections_stay_silent() {
    let setup = Setup::new();
    let (near, far) = setup.connect();
    send(&near, "before");
    receive(&far, "before");
    setup.set(CUT);
    setup.set(CUT);
    send(&near, "lost");
    send(&far, "lost as well");
    let address = setup.proxy.address;
    let dialled = std::thread::spawn(move || patient(TcpStream::connect(address).unwrap()));

    setup.set(HEALTHY);
    setup.set(HEALTHY);
    // The next connection at the target is the one that was dialled during the cut.
    let (new_far, new_near) = (patient(setup.target.accept().unwrap().0), dialled.join().unwrap());
    send(&new_near, "after");
    receive(&new_far, "after");
    [&near, &far].into_iter().for_each(receive_nothing);
}

/// As between servers: the process at one side ends, and the other one does not notice.
#[test]
fn an_end_during_a_cut_is_not_noticed() {
    let setup = Setup::new();
    let (near, far) = setup.connect();
    setup.set(CUT);
    drop(near);
    receive_nothing(&far);
    setup.set(HEALTHY);
    let _later = setup.connect();
    receive_nothing(&far);
}

#[test]
fn a_delay_holds_back_what_the_dialler_sends_and_its_end() {
    let setup = Setup::new();
    let (near, far) = setup.connect();
    setup.set(ENDLESS_DELAY);
    send(&near, "late");
    // The second round trip begins after the proxy has read what was sent before the first.
    for _ in 0..2 {
        send(&far, "prompt");
        receive(&near, "prompt");
    }
    drop(near);
    let _later = setup.connect();
    receive_nothing(&far);
    setup.set(HEALTHY);
    assert_eq!(rest(&far), "late");
}

#[test]
fn a_cut_loses_the_delayed_bytes() {
    let setup = Setup::new();
    let (near, far) = setup.connect();
    setup.set(ENDLESS_DELAY);
    send(&near, "lost");
    setup.set(Condition { is_cut: true, ..ENDLESS_DELAY });
    setup.set(HEALTHY);
    let _later = setup.connect();
    receive_nothing(&far);
}

#[tokio::test(start_paused = true)]
async fn a_link_carries_one_window_per_delay() {
    let proxy = Proxy::open(([127, 0, 0, 1], 0).into()).await.unwrap();
    proxy.set(Condition { is_cut: false, delay_ms: 40 }).unwrap();
    for (virtual_ms, windows) in [(39, 0), (41, 1), (81, 2)] {
        let (chunks, delayed) = mpsc::channel(WINDOW_CHUNKS);
        let mut written = Vec::new();
        let reading = proxy.read_chunks(tokio::io::repeat(7), chunks);
        let both = async { tokio::join!(reading, proxy.write_chunks(delayed, &mut written)) };
        timeout(Duration::from_millis(virtual_ms), both).await.unwrap_err();
        assert_eq!(written.len() / WINDOW_BYTES, windows, "after {virtual_ms} ms");
    }
}
