//! Notices an HTTP/1 client that has timed out, so that its write is not applied after it has left (ADR 0070).
//!
//! Such a client closes its connection. So does one that has only finished sending, and TCP shows no difference. But the
//! first closes after a wait, and the second right after its request.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use hyper::body::{Body, Frame, SizeHint};
use tokio::sync::oneshot;
use tokio::time::sleep;

/// A client that closes sooner after its request has hardly timed out.
const MIN_TIMEOUT: Duration = Duration::from_millis(500);
/// HTTP/1 reads nothing while it responds, so the end of a connection must be polled.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// The body of a request, which reports when it has been read.
pub(crate) struct Upload<B> {
    body: B,
    /// It is dropped after the last byte.
    in_progress: Option<oneshot::Sender<()>>,
}

/// Returns the body, and a future that ends when its client has timed out.
///
/// The wait counts from the end of the body, and not from the last bytes on the socket: TLS sends some to close a connection.
pub(super) fn watch<B: Body, C: Fn() -> bool>(body: B, has_closed: C) -> (Upload<B>, impl Future<Output = ()>) {
    let (in_progress, uploaded) = oneshot::channel();
    let in_progress = (!body.is_end_stream()).then_some(in_progress);

    let timed_out = async move {
        let _ = uploaded.await;
        sleep(MIN_TIMEOUT).await;
        if has_closed() {
            return std::future::pending().await;
        }

        while !has_closed() {
            sleep(CHECK_INTERVAL).await;
        }
    };

    (Upload { body, in_progress }, timed_out)
}

impl<B: Body + Unpin> Body for Upload<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if frame.is_none() || self.body.is_end_stream() {
            self.in_progress = None;
        }

        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use http_body_util::{BodyExt, Full};
    use tokio::time::{Instant, timeout};

    use super::*;

    /// When a client is found to have timed out, if its upload ends and its connection closes at these times. All are in ms.
    async fn noticed_at(body: &'static str, uploaded_ms: u64, closed_ms: u64) -> Option<u128> {
        let began = Instant::now();
        let has_closed = || began.elapsed() >= Duration::from_millis(closed_ms);
        let (mut upload, timed_out) = watch(Full::new(Bytes::from(body)), has_closed);

        let read = async {
            sleep(Duration::from_millis(uploaded_ms)).await;
            upload.frame().await;
        };
        let notice = async { timeout(Duration::from_secs(60), timed_out).await.map(|()| began.elapsed().as_millis()) };
        tokio::join!(read, notice).1.ok()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_client_that_has_waited_after_its_request_has_timed_out() {
        assert_eq!(noticed_at("value", 0, 0).await, None);
        assert_eq!(noticed_at("value", 0, 499).await, None);
        assert_eq!(noticed_at("value", 3_000, 3_400).await, None, "a slow upload is no wait");

        assert_eq!(noticed_at("value", 0, 2_000).await, Some(2_000));
        assert_eq!(noticed_at("value", 3_000, 3_550).await, Some(3_600));
        assert_eq!(noticed_at("", 3_000, 2_000).await, Some(2_000), "nobody has to read an empty body");
    }
}
