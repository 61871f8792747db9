//! The table `math`. Every result is a floating-point number, as in Lua 5.1.

use lua_types::LuaValue;
use lua_vm::state::LuaState;

use crate::run;
use crate::values::{
    Native, Result, Table, argument_count, argument_error, error, functions, give_all, give_number, integer_argument,
    number_argument, set_field,
};

const FUNCTIONS: &[(&str, Native)] = &[
    ("abs", |lua| unary(lua, f64::abs)),
    ("acos", |lua| unary(lua, f64::acos)),
    ("asin", |lua| unary(lua, f64::asin)),
    ("atan", |lua| unary(lua, f64::atan)),
    ("atan2", |lua| binary(lua, f64::atan2)),
    ("ceil", |lua| unary(lua, f64::ceil)),
    ("cos", |lua| unary(lua, f64::cos)),
    ("cosh", |lua| unary(lua, f64::cosh)),
    ("deg", |lua| unary(lua, |radians| radians / 1_f64.to_radians())),
    ("exp", |lua| unary(lua, f64::exp)),
    ("floor", |lua| unary(lua, f64::floor)),
    ("fmod", |lua| binary(lua, |left, right| left % right)),
    ("frexp", split_exponent),
    ("ldexp", |lua| binary(lua, |number, exponent| scale(number, exponent as i32))),
    ("log", |lua| unary(lua, f64::ln)),
    ("log10", |lua| unary(lua, f64::log10)),
    ("max", |lua| extreme(lua, f64::gt)),
    ("min", |lua| extreme(lua, f64::lt)),
    ("mod", |lua| binary(lua, |left, right| left % right)),
    ("modf", split_fraction),
    ("pow", |lua| binary(lua, f64::powf)),
    ("rad", |lua| unary(lua, f64::to_radians)),
    ("random", random),
    ("randomseed", seed),
    ("sin", |lua| unary(lua, f64::sin)),
    ("sinh", |lua| unary(lua, f64::sinh)),
    ("sqrt", |lua| unary(lua, f64::sqrt)),
    ("tan", |lua| unary(lua, f64::tan)),
    ("tanh", |lua| unary(lua, f64::tanh)),
];

pub(super) fn library(lua: &mut LuaState) -> Result<Table> {
    let library = functions(lua, FUNCTIONS)?;
    set_field(lua, library, "pi", LuaValue::Float(std::f64::consts::PI))?;
    set_field(lua, library, "huge", LuaValue::Float(f64::INFINITY))?;
    Ok(library)
}

fn unary(lua: &mut LuaState, operation: fn(f64) -> f64) -> Result<usize> {
    let result = operation(number_argument(lua, 1)?);
    give_number(lua, result)
}

fn binary(lua: &mut LuaState, operation: fn(f64, f64) -> f64) -> Result<usize> {
    let result = operation(number_argument(lua, 1)?, number_argument(lua, 2)?);
    give_number(lua, result)
}

fn extreme(lua: &mut LuaState, is_better: fn(&f64, &f64) -> bool) -> Result<usize> {
    let mut best = number_argument(lua, 1)?;
    for position in 2..=argument_count(lua) {
        let number = number_argument(lua, position)?;
        if is_better(&number, &best) {
            best = number;
        }
    }
    give_number(lua, best)
}

/// Multiplies by a power of two, in several steps because the power alone may be out of range.
fn scale(number: f64, exponent: i32) -> f64 {
    let exponent = exponent.clamp(-3000, 3000);
    let third = exponent / 3;
    number * 2_f64.powi(third) * 2_f64.powi(third) * 2_f64.powi(exponent - 2 * third)
}

fn split_exponent(lua: &mut LuaState) -> Result<usize> {
    let number = number_argument(lua, 1)?;
    let stored_exponent = |number: f64| (number.abs().to_bits() >> 52) as i32 - 1022;
    let exponent = match number {
        _ if number.is_normal() => stored_exponent(number),
        _ if number.is_subnormal() => stored_exponent(scale(number, 64)) - 64,
        _ => 0,
    };
    give_all(lua, &[scale(number, -exponent), exponent.into()].map(LuaValue::Float))
}

fn split_fraction(lua: &mut LuaState) -> Result<usize> {
    let number = number_argument(lua, 1)?;
    let fraction = if number.is_infinite() { 0.0 } else { number.fract() };
    give_all(lua, &[number.trunc(), fraction.copysign(number)].map(LuaValue::Float))
}

/// The state of the generator at the start of a run. Runs get unrelated ones, so that a seed reaches no other script.
pub(crate) fn random_state(run_number: u64) -> u64 {
    // This is the mixing function of SplitMix64.
    let bits = run_number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ bits >> 31
}

/// The generator is `lrand48` of POSIX, so a seed gives the same numbers as in Redis.
fn random(lua: &mut LuaState) -> Result<usize> {
    let bits = run::with(|run| {
        run.random = run.random.wrapping_mul(0x5_deec_e66d).wrapping_add(11) % (1 << 48);
        (run.random >> 17) as i32
    });
    let fraction = f64::from(bits % i32::MAX) / f64::from(i32::MAX);
    let count = argument_count(lua);
    let (low, high) = match count {
        0 => return give_number(lua, fraction),
        1 => (1, integer_argument(lua, 1)? as i32),
        2 => (integer_argument(lua, 1)? as i32, integer_argument(lua, 2)? as i32),
        _ => return Err(error(lua, "wrong number of arguments")),
    };
    if low > high {
        return Err(argument_error(lua, count, "interval is empty"));
    }
    let (low, high) = (f64::from(low), f64::from(high));
    give_number(lua, (fraction * (high - low + 1.0)).floor() + low)
}

fn seed(lua: &mut LuaState) -> Result<usize> {
    let seed = integer_argument(lua, 1)? as u32;
    run::with(|run| run.random = u64::from(seed) << 16 | 0x330e);
    Ok(0)
}
