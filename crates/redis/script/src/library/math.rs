//! The random numbers of the table `math`. Lua's own share their state with the whole process.

use crate::run;
use crate::values::{argument_error, error, give_number, integer_argument};
use crate::vm::{Lua, Native, Result};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[("random", random), ("randomseed", seed)];

/// The state of the generator at the start of a run. Runs get unrelated ones, so that a seed reaches no other script.
pub(crate) fn random_state(run_number: u64) -> u64 {
    // This is the mixing function of SplitMix64.
    let bits = run_number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ bits >> 31
}

/// The generator is `lrand48` of POSIX, so a seed gives the same numbers as in Redis.
fn random(lua: &mut Lua<'_>) -> Result<usize> {
    let bits = run::with(|run| {
        run.random = run.random.wrapping_mul(0x5_deec_e66d).wrapping_add(11) % (1 << 48);
        (run.random >> 17) as i32
    });
    let fraction = f64::from(bits % i32::MAX) / f64::from(i32::MAX);
    let count = lua.argument_count();
    let (low, high) = match count {
        0 => return give_number(lua, fraction),
        1 => (1, integer_argument(lua, 1)? as i32),
        2 => (integer_argument(lua, 1)? as i32, integer_argument(lua, 2)? as i32),
        _ => return Err(error(lua, "wrong number of arguments")),
    };
    if low > high {
        return Err(argument_error(lua, count, "interval is empty"));
    }
    let low = f64::from(low);
    let high = f64::from(high);
    give_number(lua, (fraction * (high - low + 1.0)).floor() + low)
}

fn seed(lua: &mut Lua<'_>) -> Result<usize> {
    let seed = integer_argument(lua, 1)? as u32;
    run::with(|run| run.random = u64::from(seed) << 16 | 0x330e);
    Ok(0)
}
