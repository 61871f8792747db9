//! The table `struct`, which packs values as a C program would lay them out on a 64-bit little-endian machine.

use crate::budget;
use crate::numbers::truncate;
use crate::values::{
    argument_error, error, give_number, give_string, may_return, number_argument, optional_integer, push_string,
    text_argument, until_zero,
};
use crate::vm::{Lua, Native, Result};

pub(super) const FUNCTIONS: &[(&str, Native)] = &[("pack", pack), ("unpack", unpack), ("size", size)];

const MAX_INTEGER_BYTES: usize = 32;

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Signed,
    Unsigned,
    Float,
    Padding,
    /// A string of a fixed size. With the size zero, it is that of the argument or the number read before.
    Characters,
    /// A string that ends with a zero byte.
    Terminated,
}

struct Field {
    kind: Kind,
    size_bytes: usize,
    /// How many bytes before the field align it.
    gap_bytes: usize,
}

struct Format<'a> {
    rest: &'a [u8],
    is_big_endian: bool,
    alignment: usize,
}

impl<'a> Format<'a> {
    fn new(lua: &Lua<'_>, text: &'a [u8]) -> Result<Self> {
        budget::spend_bytes(lua, text.len())?;
        Ok(Self { rest: until_zero(text), is_big_endian: false, alignment: 1 })
    }

    fn read_count(&mut self, lua: &Lua<'_>, default: usize) -> Result<usize> {
        let digits;
        (digits, self.rest) = self.rest.split_at(self.rest.iter().take_while(|byte| byte.is_ascii_digit()).count());
        if digits.is_empty() {
            return Ok(default);
        }
        let count = digits.iter().try_fold(0_i32, |sum, digit| sum.checked_mul(10)?.checked_add((digit - b'0').into()));
        count.map(|count| count as usize).ok_or_else(|| error(lua, "integral size overflow"))
    }

    /// The field that follows `offset` bytes.
    #[inline(always)]
    fn next_field(&mut self, lua: &mut Lua<'_>, offset: usize) -> Result<Option<Field>> {
        while let Some(&letter) = self.rest.split_off_first() {
            budget::step(lua, 0)?;
            let integer = if letter.is_ascii_lowercase() { Kind::Signed } else { Kind::Unsigned };
            let (kind, size_bytes) = match letter {
                b'b' | b'B' => (integer, 1),
                b'h' | b'H' => (integer, 2),
                b'l' | b'L' | b'T' => (integer, 8),
                b'i' | b'I' => match self.read_count(lua, 4)? {
                    size @ ..=MAX_INTEGER_BYTES => (integer, size),
                    size => {
                        let message = format!("integral size {size} is larger than limit of {MAX_INTEGER_BYTES}");
                        return Err(error(lua, message));
                    }
                },
                b'f' => (Kind::Float, 4),
                b'd' => (Kind::Float, 8),
                b'x' => (Kind::Padding, 1),
                b'c' => (Kind::Characters, self.read_count(lua, 1)?),
                b's' => (Kind::Terminated, 0),
                _ => {
                    self.apply_option(lua, letter)?;
                    continue;
                }
            };
            let mask = if kind == Kind::Characters { 0 } else { size_bytes.clamp(1, self.alignment) - 1 };
            return Ok(Some(Field { kind, size_bytes, gap_bytes: (mask + 1 - (offset & mask)) & mask }));
        }
        Ok(None)
    }

    fn apply_option(&mut self, lua: &mut Lua<'_>, letter: u8) -> Result<()> {
        match letter {
            b' ' => {}
            b'<' | b'>' => self.is_big_endian = letter == b'>',
            b'!' => match self.read_count(lua, 8)? {
                alignment if alignment.is_power_of_two() => self.alignment = alignment,
                alignment => return Err(error(lua, format!("alignment {alignment} is not a power of 2"))),
            },
            _ => return Err(argument_error(lua, 1, &format!("invalid format option '{}'", char::from(letter)))),
        }
        Ok(())
    }

    /// Copies as many bytes as fit, and converts between little-endian and the format's order.
    fn reorder(&self, bytes: &[u8], buffer: &mut [u8]) {
        for (place, byte) in buffer.iter_mut().zip(bytes) {
            *place = *byte;
        }
        if self.is_big_endian {
            buffer.reverse();
        }
    }
}

fn pack(lua: &mut Lua<'_>) -> Result<usize> {
    let format = text_argument(lua, 1)?;
    let mut format = Format::new(lua, format)?;
    let mut out = budget::buffer();
    let mut position = 1;
    // Redis reports a missing value as nil.
    lua.push_nil();
    lua.extend_arguments();
    while let Some(Field { kind, size_bytes, gap_bytes }) = format.next_field(lua, out.len())? {
        out.resize(out.len() + gap_bytes, 0);
        position += usize::from(kind != Kind::Padding);
        match kind {
            Kind::Padding => budget::append(lua, &mut out, &[0])?,
            Kind::Signed | Kind::Unsigned | Kind::Float => {
                let bits = match number_argument(lua, position)? {
                    number if kind == Kind::Float && size_bytes == 4 => (number as f32).to_bits().into(),
                    number if kind == Kind::Float => number.to_bits(),
                    number if number < 0.0 => truncate(number).cast_unsigned(),
                    number => number as u64,
                };
                let mut buffer = [0; MAX_INTEGER_BYTES];
                let bytes = buffer.split_at_mut(size_bytes).0;
                format.reorder(&bits.to_le_bytes(), bytes);
                budget::append(lua, &mut out, bytes)?;
            }
            Kind::Characters | Kind::Terminated => {
                let text = text_argument(lua, position)?;
                let bytes = text.get(..if size_bytes == 0 { text.len() } else { size_bytes });
                let bytes = bytes.ok_or_else(|| argument_error(lua, position + 1, "string too short"))?;
                budget::append(lua, &mut out, bytes)?;
                out.extend((kind == Kind::Terminated).then_some(0));
            }
        }
    }
    give_string(lua, out)
}

fn unpack(lua: &mut Lua<'_>) -> Result<usize> {
    let format = text_argument(lua, 1)?;
    let data = text_argument(lua, 2)?;
    let Some(mut at) = (optional_integer(lua, 3, 1)? as usize).checked_sub(1) else {
        return Err(argument_error(lua, 3, "offset must be 1 or greater"));
    };
    let mut format = Format::new(lua, format)?;
    while let Some(Field { kind, mut size_bytes, gap_bytes }) = format.next_field(lua, at)? {
        if kind == Kind::Characters && size_bytes == 0 {
            let previous = if result_count(lua) > 0 { lua.coerce_to_number(lua.top()) } else { None };
            size_bytes = truncate(previous.ok_or_else(|| error(lua, "format 'c0' needs a previous size"))?) as usize;
            lua.pop(1);
        }
        at = at.saturating_add(gap_bytes);
        let Some((rest, bytes)) = data.get(at..).and_then(|rest| Some((rest, rest.get(..size_bytes)?))) else {
            return Err(argument_error(lua, 2, "data string too short"));
        };
        if !may_return(lua, result_count(lua) + 2) {
            return Err(error(lua, "stack overflow (too many results)"));
        }
        match kind {
            Kind::Padding => {}
            Kind::Signed | Kind::Unsigned | Kind::Float => {
                let mut buffer = [0; MAX_INTEGER_BYTES];
                let little_endian = buffer.split_at_mut(size_bytes).0;
                format.reorder(bytes, little_endian);
                lua.push_number(read_number(kind, little_endian));
            }
            Kind::Characters => {
                push_string(lua, bytes)?;
            }
            Kind::Terminated => {
                let text = until_zero(rest);
                budget::spend_bytes(lua, text.len())?;
                if text.len() == rest.len() {
                    return Err(error(lua, "unfinished string in data"));
                }
                push_string(lua, text)?;
                at += text.len() + 1;
            }
        }
        at += size_bytes;
    }
    lua.push_number(at as f64 + 1.0);
    Ok(result_count(lua))
}

fn result_count(lua: &Lua<'_>) -> usize {
    lua.top() - lua.argument_count()
}

/// Of an integer with more than eight bytes, the lowest eight count.
fn read_number(kind: Kind, little_endian: &[u8]) -> f64 {
    let is_negative = kind == Kind::Signed && little_endian.last().is_some_and(|byte| *byte >= 0x80);
    let filler = if is_negative { 0xff } else { 0 };
    let bits = u64::from_le_bytes(std::array::from_fn(|index| little_endian.get(index).copied().unwrap_or(filler)));
    match (kind, little_endian.len()) {
        (Kind::Float, 4) => f32::from_bits(bits as u32).into(),
        (Kind::Float, _) => f64::from_bits(bits),
        (Kind::Signed, _) => bits.cast_signed() as f64,
        _ => bits as f64,
    }
}

fn size(lua: &mut Lua<'_>) -> Result<usize> {
    let format = text_argument(lua, 1)?;
    let mut format = Format::new(lua, format)?;
    let mut total_bytes = 0;
    while let Some(field) = format.next_field(lua, total_bytes)? {
        match (field.kind, field.size_bytes) {
            (Kind::Terminated, _) => return Err(argument_error(lua, 1, "option 's' has no fixed size")),
            (Kind::Characters, 0) => return Err(argument_error(lua, 1, "option 'c0' has no fixed size")),
            _ => total_bytes += field.gap_bytes + field.size_bytes,
        }
    }
    give_number(lua, total_bytes as f64)
}
