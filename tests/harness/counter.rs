//! A client that counts: every write that is lost or applied twice shows at once.

use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use serde_json::json;

use crate::{Ctl, Script};

/// Increments one key, with one request at a time, until it is stopped or dropped.
#[derive(Debug)]
pub struct Counter {
    /// The thread counts while this exists.
    running: Arc<()>,
    thread: JoinHandle<(u64, Duration)>,
}

impl Counter {
    /// Starts to increment `key`.
    pub fn start(ctl: &Ctl, key: &str) -> Self {
        let running = Arc::new(());
        let (script, command, is_running) = (ctl.script(), format!("incr {key}"), Arc::downgrade(&running));
        Self { running, thread: std::thread::spawn(move || count(script, &command, &is_running)) }
    }

    /// Stops it. Returns how far it counted, and the longest time that an increment took.
    ///
    /// # Panics
    /// If an increment failed, was lost or was applied twice.
    pub fn stop(self) -> (u64, Duration) {
        drop(self.running);
        self.thread.join().expect("every increment is applied exactly once")
    }
}

fn count(mut script: Script, command: &str, is_running: &Weak<()>) -> (u64, Duration) {
    let (mut count, mut longest) = (0, Duration::ZERO);
    while is_running.strong_count() > 0 {
        let begun = Instant::now();
        let answer = script.ask(command);
        longest = longest.max(begun.elapsed());
        count += 1;
        assert_eq!(answer.get("value"), Some(&json!(count)), "{command} is applied exactly once: {answer}");
    }
    assert_eq!(script.finish(), 0);
    (count, longest)
}
