//! The improved estimator of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017), with its names.

use std::f64::consts::LOG2_E;

use super::{REGISTERS, VALUE_BITS};

/// 1 / (2 ln 2).
const ALPHA: f64 = LOG2_E / 2.0;

/// How many different elements have led to these registers.
pub(super) fn of(registers: &[u8]) -> u64 {
    let mut histogram = [0_u32; VALUE_BITS as usize + 2];
    for value in registers {
        // No element causes a higher value, but a client can store one.
        if let Some(count) = histogram.get_mut(usize::from(*value)) {
            *count += 1;
        }
    }
    let [empty, between @ .., saturated] = histogram.map(f64::from);

    let m = REGISTERS as f64;
    let of_saturated = m * tau(1.0 - saturated / m);
    let of_filled = between.into_iter().rfold(of_saturated, |sum, count| (sum + count) / 2.0);
    let estimate = ALPHA * m * m / (of_filled + m * sigma(empty / m));
    // An estimate beyond 63 bits has the same bits as in Redis.
    (estimate.round() as u64).min(1 << 63)
}

/// Corrects for the share `x` of registers that are empty.
fn sigma(x: f64) -> f64 {
    if x >= 1.0 {
        return f64::INFINITY;
    }
    let mut power = x;
    series(x, |k| {
        power *= power;
        power * 2_f64.powi(k - 1)
    })
}

/// Corrects for the registers that are saturated. `x` is the share of the others.
fn tau(x: f64) -> f64 {
    if x <= 0.0 {
        return 0.0;
    }
    let mut root = x;
    let sum = series(1.0 - x, |k| {
        root = root.sqrt();
        -(1.0 - root).powi(2) * 2_f64.powi(-k)
    });
    sum / 3.0
}

/// Adds the terms for k = 1, 2 and so on, until one is too small to change the sum.
fn series(mut sum: f64, mut term: impl FnMut(i32) -> f64) -> f64 {
    for k in 1.. {
        let next = sum + term(k);
        if next.to_bits() == sum.to_bits() {
            break;
        }
        sum = next;
    }
    sum
}
