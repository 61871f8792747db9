//! Moves between blocking and asynchronous code.

use tokio::sync::oneshot;

use crate::exit::RunError;

/// Runs `work` on a new thread. The receiver gets its result, and may be dropped by a caller that no longer waits.
pub(crate) fn on_a_thread<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<oneshot::Receiver<T>, RunError> {
    let (done, result) = oneshot::channel();
    let thread = std::thread::Builder::new().name(name.to_owned()).spawn(move || drop(done.send(work())));
    thread.map(|_| result).map_err(|error| RunError::failed_at(format!("cannot start the thread {name}"), error))
}

/// Runs the life of a server on the calling thread, in a runtime of its own. The server's tasks end with it.
pub(crate) fn block_on(server: impl Future<Output = Result<(), RunError>>) -> Result<(), RunError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| RunError::failed_at("cannot start the server's runtime", error))?.block_on(server)
}
