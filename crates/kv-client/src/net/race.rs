//! Attempts to connect that run side by side. A slow one is not given up when the next begins, as its server may only be far away.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use tokio::time::{Instant, timeout_at};

type Attempt<T> = Pin<Box<dyn Future<Output = Result<T, String>> + Send>>;

/// The attempts of one operation that have not ended, by address, the oldest first.
pub(crate) struct Race<T>(Vec<(Arc<str>, Attempt<T>)>);

impl<T> Race<T> {
    pub(crate) const fn new() -> Self {
        Self(Vec::new())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds an attempt, unless one for this address is in progress.
    pub(crate) fn enter(&mut self, address: &str, attempt: impl Future<Output = Result<T, String>> + Send + 'static) {
        if !self.0.iter().any(|(entered, _)| **entered == *address) {
            self.0.push((address.into(), Box::pin(attempt)));
        }
    }

    /// Waits until any attempt succeeds, or that for `latest` fails. Returns `None` if neither has happened by `until`.
    pub(crate) async fn run(&mut self, latest: &str, until: Instant) -> Option<Result<(Arc<str>, T), String>> {
        timeout_at(until, poll_fn(|context| self.poll(latest, context))).await.ok()
    }

    /// The address of the oldest attempt.
    pub(crate) fn oldest(&self) -> Option<Arc<str>> {
        self.0.first().map(|(address, _)| Arc::clone(address))
    }

    fn poll(&mut self, latest: &str, context: &mut Context<'_>) -> Poll<Result<(Arc<str>, T), String>> {
        let mut place = 0;
        while let Some((_, attempt)) = self.0.get_mut(place) {
            let Poll::Ready(result) = attempt.as_mut().poll(context) else {
                place += 1;
                continue;
            };

            let (address, _) = self.0.remove(place);
            if result.is_ok() || *address == *latest {
                return Poll::Ready(result.map(|connected| (address, connected)));
            }
        }

        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::sleep;

    use super::*;

    const STEP: Duration = Duration::from_millis(250);

    async fn after(steps: u32, result: Result<(), &str>) -> Result<(), String> {
        sleep(steps * STEP + Duration::from_millis(10)).await;
        result.map_err(str::to_owned)
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_attempt_wins_while_later_ones_are_waited_for() {
        let mut race = Race::new();
        for (address, result) in [("refusing", Err("refused")), ("distant", Ok(()))] {
            race.enter(address, after(2, result));
            assert_eq!(race.run(address, Instant::now() + STEP).await, None);
        }
        race.enter("distant", after(0, Err("it was dialled twice")));
        race.enter("silent", std::future::pending());
        assert_eq!(race.run("silent", Instant::now() + 9 * STEP).await, Some(Ok(("distant".into(), ()))));
    }

    #[tokio::test(start_paused = true)]
    async fn a_failure_of_the_latest_attempt_ends_the_wait() {
        let mut race = Race::new();
        race.enter("silent", std::future::pending());
        race.enter("refusing", after(0, Err("refused")));
        assert_eq!(race.run("refusing", Instant::now() + STEP).await, Some(Err("refused".to_owned())));
        assert_eq!(race.oldest().as_deref(), Some("silent"));
    }
}
