//! The decimal digits of a double, by Grisu2 (Loitsch, "Printing Floating-Point Numbers Quickly and Accurately with Integers", 2010).
//!
//! Redis uses it, and now and then its digits are not the shortest ones: `-6749.8499999999995`, where Rust writes
//! `-6749.849999999999`. Both read back alike, but a client may compare the text. The crate `dtoa` has the algorithm too, but does
//! not round the last digit of long fractions.

use std::iter::successors;
use std::sync::LazyLock;

/// The most bits after the point that a scaled number has, so that ten times its fraction fits in 64.
const MAX_FRACTION_BITS: i32 = 60;

/// Ten to the power of `decimal`, as `mantissa` times two to the power of `binary`.
#[derive(Clone, Copy)]
struct Power {
    decimal: i32,
    mantissa: u128,
    binary: i32,
}

impl Power {
    /// The same with a mantissa of so many bits.
    const fn rounded(self, bits: i32) -> Self {
        let surplus = self.mantissa.ilog2().cast_signed() + 1 - bits;
        Self { mantissa: (self.mantissa + (1 << surplus >> 1)) >> surplus, binary: self.binary + surplus, ..self }
    }
}

/// The powers that Redis has in its table, from the lowest. Others would round differently.
static POWERS: LazyLock<Vec<Power>> = LazyLock::new(|| {
    let one = Power { decimal: 0, mantissa: 1 << 119, binary: -119 };
    let series = |next: fn(Power) -> Power| successors(Some(one), move |last| Some(next(*last).rounded(120))).take(349);
    let higher = series(|last| Power { decimal: last.decimal + 1, mantissa: last.mantissa * 10, ..last });
    let lower =
        series(|last| Power { decimal: last.decimal - 1, mantissa: last.mantissa * 16 / 10, binary: last.binary - 4 });
    let mut powers: Vec<_> =
        lower.chain(higher).filter(|power| power.decimal.rem_euclid(8) == 4).map(|power| power.rounded(64)).collect();
    powers.sort_by_key(|power| power.decimal);
    powers
});

/// The digits of a finite number above zero, and the power of ten that the last one stands for.
pub(crate) fn digits_of(value: f64) -> (u64, i32) {
    let (bounds, binary) = with_bounds(value);
    let fraction_bits = |power: &Power| -(binary + power.binary + 64);
    let power = POWERS.get(POWERS.partition_point(|power| fraction_bits(power) > MAX_FRACTION_BITS));
    let power = power.expect("the powers span all doubles");
    let [low, exact, high] = bounds.map(|bound| (u128::from(bound) * power.mantissa + (1 << 63)) >> 64);
    // The bounds move inwards by what the rounding may have added.
    let (digits, last) = shortest_between([low + 1, exact, high - 1], 1 << fraction_bits(power));
    (digits as u64, last - power.decimal)
}

/// A number between the points halfway to its neighbours, as three mantissas of up to 64 bits and their common power of two.
fn with_bounds(value: f64) -> ([u64; 3], i32) {
    const HIDDEN_BIT: u64 = 1 << 52;
    let (fraction, biased) = (value.to_bits() % HIDDEN_BIT, (value.to_bits() / HIDDEN_BIT) as i32);
    let quarters = 4 * if biased == 0 { fraction } else { HIDDEN_BIT + fraction };
    // Below a power of two, the numbers are twice as dense.
    let bounds = [quarters - if fraction == 0 { 1 } else { 2 }, quarters, quarters + 2];
    let shift = quarters.leading_zeros();
    (bounds.map(|bound| bound << shift), biased.max(1) - 1_075 - 2 - shift.cast_signed())
}

/// Among the decimals with the fewest digits from `low` to `high`, the nearest to `exact`. All three count in parts of `one`.
fn shortest_between([mut low, mut exact, mut high]: [u128; 3], one: u128) -> (u128, i32) {
    let (mut unit, mut last) = (one, 0);
    let whole = |number: u128| number & !(one - 1);
    if whole(high) >= low {
        while high % (10 * unit) <= high - low {
            (unit, last) = (10 * unit, last + 1);
        }
    } else {
        while whole(high) <= low {
            (low, exact, high, last) = (10 * low, 10 * exact, 10 * high, last - 1);
        }
    }
    let mut digits = high / unit;
    while (digits - 1) * unit >= low && exact.abs_diff((digits - 1) * unit) < exact.abs_diff(digits * unit) {
        digits -= 1;
    }
    (digits, last)
}
