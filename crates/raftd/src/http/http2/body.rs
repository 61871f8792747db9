//! The body of a request, whose frames are joined while they wait.
//!
//! The library keeps each DATA frame as some 256 bytes until it is read, which flow control does not count.
//! A client may send a whole window of keep-alives ahead, 15 bytes each, on every stream. So frames are taken from the
//! library as they arrive, and the client may send more only once the reader has taken their bytes.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures_util::FutureExt;
use h2::{FlowControl, RecvStream};
use hyper::body::{Body, Frame};
use tokio::sync::mpsc;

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
pub(super) fn gather(mut frames: RecvStream) -> (Gathered, Option<impl Future<Output = ()>>) {
    let mut arrived = || frames.data().now_or_never().flatten();
    // Some clients end a request with an empty frame.
    let (first, second) = (arrived(), arrived().filter(|piece| !piece.as_ref().is_ok_and(Bytes::is_empty)));
    let (pieces, rest) = (!frames.is_end_stream()).then(|| mpsc::channel(1)).unzip();
    let window = frames.flow_control().clone();
    let gathering = pieces.map(|pieces| forward(frames, pieces));
    (Gathered { first, second, rest, window }, gathering)
}

async fn forward(mut frames: RecvStream, pieces: mpsc::Sender<Piece>) {
    let mut waiting = Vec::new();
    let last = loop {
        tokio::select! {
            biased;
            frame = frames.data() => match frame {
                Some(Ok(data)) => waiting.extend_from_slice(&data),
                Some(Err(error)) => break Err(error),
                None => break Ok(waiting.into()),
            },
            permit = pieces.reserve(), if !waiting.is_empty() => match permit {
                Ok(permit) => permit.send(Ok(std::mem::take(&mut waiting).into())),
                Err(_) => return,
            },
        }
    };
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
