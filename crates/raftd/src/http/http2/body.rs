//! The body of a request, whose frames are joined while they wait.
//!
//! The library keeps each DATA frame as some 256 bytes until it is read, which flow control does not count.
//! A client may send a whole window of keep-alives ahead, 15 bytes each, on every stream. So frames are taken from the
//! library as they arrive, and the client may send more only once the reader has taken their bytes.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures_util::FutureExt;
use h2::{FlowControl, RecvStream};
use hyper::body::{Body, Frame};
use tokio::sync::{OwnedSemaphorePermit, mpsc};

use super::windows::Windows;
use crate::http::response::holding;

type Piece = Result<Bytes, h2::Error>;

/// The reader's end. What waits for it counts toward the windows of the stream and of the connection.
pub(crate) struct Gathered {
    first: Option<Piece>,
    second: Option<Piece>,
    /// `None` if those were all frames, as in most calls.
    rest: Option<mpsc::Receiver<Piece>>,
    window: FlowControl,
}

/// Returns the body, and a future that must run for it to proceed, unless it has arrived whole.
pub(super) fn gather(
    mut frames: RecvStream,
    windows: &Arc<Windows>,
) -> (Gathered, Option<impl Future<Output = ()> + use<>>) {
    let mut arrived = || frames.data().now_or_never().flatten();
    // Some clients end a request with an empty frame.
    let (first, second) = (arrived(), arrived().filter(|piece| !piece.as_ref().is_ok_and(Bytes::is_empty)));
    let (pieces, rest) = (!frames.is_end_stream()).then(|| mpsc::channel(1)).unzip();
    let window = frames.flow_control().clone();
    let gathering = pieces.map(|pieces| forward(frames, pieces, Arc::clone(windows)));
    (Gathered { first, second, rest, window }, gathering)
}

/// The frames that have arrived since the last piece.
#[derive(Default)]
struct Waiting {
    bytes: Vec<u8>,
    /// At most one permit of the connection's room, and one of the node's.
    room: Vec<OwnedSemaphorePermit>,
}

impl Waiting {
    fn add(&mut self, frame: &[u8], windows: &Windows) -> Result<(), h2::Error> {
        if let Some(more) = windows.admit(frame.len(), self.bytes.len())? {
            match self.room.iter_mut().find(|room| Arc::ptr_eq(room.semaphore(), more.semaphore())) {
                Some(room) => room.merge(more),
                None => self.room.push(more),
            }
        }
        self.bytes.extend_from_slice(frame);
        Ok(())
    }

    /// The piece keeps the room until its reader drops it.
    fn take(&mut self) -> Bytes {
        let Self { bytes, room } = std::mem::take(self);
        room.into_iter().fold(bytes.into(), holding)
    }
}

async fn forward(mut frames: RecvStream, pieces: mpsc::Sender<Piece>, windows: Arc<Windows>) {
    let mut waiting = Waiting::default();
    let last = loop {
        tokio::select! {
            biased;
            frame = frames.data() => match frame {
                Some(Ok(data)) => if let Err(error) = waiting.add(&data, &windows) {
                    break Err(error);
                },
                Some(Err(error)) => break Err(error),
                None => break Ok(waiting.take()),
            },
            permit = pieces.reserve(), if !waiting.bytes.is_empty() => match permit {
                Ok(permit) => permit.send(Ok(waiting.take())),
                Err(_) => return,
            },
        }
    };
    // After an error, neither may hold memory until the reader comes.
    drop((waiting, frames));
    // The reader may have left.
    let _ = pieces.send(last).await;
}

impl Body for Gathered {
    type Data = Bytes;
    type Error = h2::Error;

    fn poll_frame(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, h2::Error>>> {
        let Self { first, second, rest, window } = self.get_mut();
        let piece = match (first.take().or_else(|| second.take()), rest) {
            (None, Some(rest)) => ready!(rest.poll_recv(context)),
            (first, _) => first,
        };
        if let Some(Ok(data)) = &piece {
            // This fails only if the stream is gone, and its window with it.
            let _ = window.release_capacity(data.len());
        }
        Poll::Ready(piece.map(|piece| piece.map(Frame::data)))
    }
}
