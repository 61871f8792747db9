//! What belongs to the present run. The machine calls plain functions, which find it in a variable of the thread.

use redis_resp::Protocol;
use scoped_tls_hkt::scoped_thread_local;

use crate::host::Host;

/// All that a script can change outside of Lua's values. Each run gets a new one, so nothing reaches the next.
pub(crate) struct Run<'a> {
    pub(crate) host: &'a mut dyn Host,
    /// The version in which the script sees replies, which `redis.setresp` changes.
    pub(crate) protocol: Protocol,
    /// The state of `math.random`.
    pub(crate) random: u64,
    pub(crate) json: JsonSettings,
    /// Where the error that ends the script was thrown, such as `@user_script:1`.
    pub(crate) error_place: Option<Vec<u8>>,
}

/// The settings of `cjson`. A switch holds the index of its word among `off`, `on` and `null`.
#[derive(Clone, Copy)]
pub(crate) struct JsonSettings {
    pub(crate) sparse_convert: usize,
    pub(crate) sparse_ratio: usize,
    pub(crate) sparse_safe: usize,
    pub(crate) encode_max_depth: usize,
    pub(crate) decode_max_depth: usize,
    pub(crate) precision: usize,
    pub(crate) keep_buffer: usize,
    pub(crate) encode_invalid_numbers: usize,
    pub(crate) decode_invalid_numbers: usize,
}

impl JsonSettings {
    /// The default depth is also the greatest, whatever a script sets, because the stack must hold it.
    pub(crate) const MAX_DEPTH: usize = 1000;

    const DEFAULT: Self = Self {
        sparse_convert: 0,
        sparse_ratio: 2,
        sparse_safe: 10,
        encode_max_depth: Self::MAX_DEPTH,
        decode_max_depth: Self::MAX_DEPTH,
        precision: 14,
        keep_buffer: 1,
        encode_invalid_numbers: 0,
        decode_invalid_numbers: 1,
    };
}

scoped_thread_local!(static mut CURRENT: for<'a> &'a mut (dyn Lend + 'a));

/// Hides the lifetime of the host, which a variable of the thread cannot name.
trait Lend {
    fn lend(&mut self, borrower: &mut dyn FnMut(&mut Run<'_>));
}

impl Lend for Run<'_> {
    fn lend(&mut self, borrower: &mut dyn FnMut(&mut Run<'_>)) {
        borrower(self);
    }
}

impl<'a> Run<'a> {
    pub(crate) fn new(host: &'a mut dyn Host, random: u64) -> Self {
        Self { host, protocol: Protocol::Resp2, random, json: JsonSettings::DEFAULT, error_place: None }
    }

    /// Makes this the present run while `body` is executed.
    pub(crate) fn enter<T>(&mut self, body: impl FnOnce() -> T) -> T {
        CURRENT.set(self, body)
    }
}

/// Gives access to the present run. `body` must not call into Lua.
pub(crate) fn with<T>(body: impl FnOnce(&mut Run<'_>) -> T) -> T {
    let mut body = Some(body);
    let mut result = None;
    CURRENT.with(|current| current.lend(&mut |run| result = body.take().map(|body| body(run))));
    result.expect("a run lends itself exactly once")
}
