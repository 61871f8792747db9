//! The table `os`. As in Redis, it has only a clock.

use crate::run;
use crate::values::give_number;
use crate::vm::{Lua, Native, Result};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[("clock", clock)];

fn clock(lua: &mut Lua<'_>) -> Result<usize> {
    give_number(lua, run::with(|run| run.host.clock()).as_secs_f64())
}
