//! Protobuf's JSON mapping, as etcd's gateway applies it.
//!
//! Bytes are base64. Numbers of 64 bits are written as strings and enums as names; both are also read from numbers.
//! Defaults are omitted. Fields are read in snake case and camel case, and unknown ones are ignored.

use std::fmt::Write;

use base64::Engine;
use base64::alphabet::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use bytes::Bytes;
use serde_json::Value;

use crate::status::{Code, Status};

const BASE64: GeneralPurpose = GeneralPurpose::new(
    &STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// A message, in protobuf and in JSON.
pub trait Message: prost::Message + Default + Field + 'static {
    /// Reads its JSON form. No text at all is the empty message.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] with the reason.
    fn from_json(text: &[u8]) -> Result<Self, Status> {
        let text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text);
        if text.trim_ascii().is_empty() {
            return Ok(Self::default());
        }
        let value = serde_json::from_slice(text).map_err(|error| format!("expected a JSON object in UTF-8: {error}"));
        value.and_then(|value| Self::read(&value, &[])).map_err(|reason| Status::new(Code::InvalidArgument, reason))
    }

    /// Its JSON form, on one line.
    fn to_json(&self) -> String {
        let mut text = String::new();
        self.write(&[], &mut text);
        text
    }
}

/// The type of a field. `names` are those of its values if it is an enum.
pub trait Field: Sized {
    /// Reads a value that is not `null`.
    fn read(value: &Value, names: &[&str]) -> Result<Self, String>;
    fn write(&self, names: &[&str], out: &mut String);
}

/// Whether a JSON name is that of a field, in any case.
pub(crate) fn is_named(name: &str, field: &str) -> bool {
    let letters = |name| str::bytes(name).filter(|byte| *byte != b'_').map(|byte| byte.to_ascii_lowercase());
    letters(name).eq(letters(field))
}

/// Writes a field of the object that `out` ends in, unless it has its default.
pub(crate) fn write_field<T: Field + Default + PartialEq>(name: &str, value: &T, names: &[&str], out: &mut String) {
    if *value != T::default() {
        out.extend([if out.ends_with('{') { "\"" } else { ",\"" }, name, "\":"]);
        value.write(names, out);
    }
}

fn integer<T: std::str::FromStr>(value: &Value) -> Result<T, String> {
    let parsed = value.as_str().map_or_else(|| value.as_number()?.to_string().parse().ok(), |text| text.parse().ok());
    parsed.ok_or_else(|| format!("expected an integer of type {}", std::any::type_name::<T>()))
}

macro_rules! integers {
    ($($type:ty: $format:literal),*) => {$(
        impl Field for $type {
            fn read(value: &Value, _: &[&str]) -> Result<Self, String> {
                integer(value)
            }

            fn write(&self, _: &[&str], out: &mut String) {
                write!(out, $format, self).expect("only memory is written to");
            }
        }
    )*};
}

integers!(i64: "\"{}\"", u64: "\"{}\"", u32: "{}");

/// An enum.
impl Field for i32 {
    fn read(value: &Value, names: &[&str]) -> Result<Self, String> {
        let named = (0..).zip(names).find(|(_, name)| value.as_str() == Some(name)).map(|(number, _)| number);
        named.or_else(|| integer(value).ok()).ok_or_else(|| format!("expected one of {}", names.join(", ")))
    }

    fn write(&self, names: &[&str], out: &mut String) {
        match usize::try_from(*self).ok().and_then(|number| names.get(number)) {
            Some(name) => out.extend(["\"", name, "\""]),
            None => out.push_str(&self.to_string()),
        }
    }
}

impl Field for bool {
    fn read(value: &Value, _: &[&str]) -> Result<Self, String> {
        value.as_bool().ok_or_else(|| "expected true or false".to_owned())
    }

    fn write(&self, _: &[&str], out: &mut String) {
        out.push_str(if *self { "true" } else { "false" });
    }
}

impl Field for String {
    fn read(value: &Value, _: &[&str]) -> Result<Self, String> {
        value.as_str().map(str::to_owned).ok_or_else(|| "expected a string".to_owned())
    }

    fn write(&self, _: &[&str], out: &mut String) {
        out.push_str(&Value::from(self.as_str()).to_string());
    }
}

impl Field for Bytes {
    fn read(value: &Value, _: &[&str]) -> Result<Self, String> {
        let text = value.as_str().ok_or("expected a string in base64")?;
        // The alphabet for URLs is allowed, too. The program `base64` breaks its lines.
        let standard = |byte| match byte {
            b'-' => Some(b'+'),
            b'_' => Some(b'/'),
            b'\r' | b'\n' => None,
            byte => Some(byte),
        };
        let text: Vec<u8> = text.bytes().filter_map(standard).collect();
        BASE64.decode(text).map(Self::from).map_err(|error| format!("expected base64: {error}"))
    }

    fn write(&self, _: &[&str], out: &mut String) {
        out.push('"');
        BASE64.encode_string(self, out);
        out.push('"');
    }
}

impl<T: Field> Field for Vec<T> {
    fn read(value: &Value, names: &[&str]) -> Result<Self, String> {
        value.as_array().ok_or("expected a list")?.iter().map(|value| T::read(value, names)).collect()
    }

    fn write(&self, names: &[&str], out: &mut String) {
        out.push('[');
        for (place, value) in self.iter().enumerate() {
            out.push_str(if place == 0 { "" } else { "," });
            value.write(names, out);
        }
        out.push(']');
    }
}

impl<T: Field> Field for Option<T> {
    fn read(value: &Value, names: &[&str]) -> Result<Self, String> {
        T::read(value, names).map(Some)
    }

    fn write(&self, names: &[&str], out: &mut String) {
        self.iter().for_each(|value| value.write(names, out));
    }
}

impl<T: Field> Field for Box<T> {
    fn read(value: &Value, names: &[&str]) -> Result<Self, String> {
        T::read(value, names).map(Self::new)
    }

    fn write(&self, names: &[&str], out: &mut String) {
        T::write(self, names, out);
    }
}

/// Defines messages. A field is `name: Type [its prost attribute]`, then its JSON name after `as` if that is another, then
/// the names of an enum's values after `in`.
macro_rules! messages {
    ($(
        $(#[$doc:meta])*
        $message:ident { $($field:ident: $type:ty [$($prost:tt)*] $(as $json:literal)? $(in $names:path)?),* $(,)? }
    )*) => {$(
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, prost::Message)]
        #[allow(missing_docs, reason = "the fields are etcd's, and documented there")]
        pub struct $message {
            $(#[prost($($prost)*)] pub $field: $type,)*
        }

        impl crate::json::Message for $message {}

        #[allow(unused_mut, unused_variables, reason = "one message has no fields")]
        impl crate::json::Field for $message {
            fn read(value: &serde_json::Value, _: &[&str]) -> Result<Self, String> {
                let mut message = Self::default();
                for (name, value) in value.as_object().ok_or("expected an object")? {$(
                    if !value.is_null() && crate::json::is_named(name, [$($json,)? stringify!($field)][0]) {
                        let read = crate::json::Field::read(value, [$($names,)? &[]][0]);
                        message.$field = read.map_err(|reason| format!("{name}: {reason}"))?;
                    }
                )*}
                Ok(message)
            }

            fn write(&self, _: &[&str], out: &mut String) {
                out.push('{');
                $(crate::json::write_field([$($json,)? stringify!($field)][0], &self.$field, [$($names,)? &[]][0], out);)*
                out.push('}');
            }
        }
    )*};
}

pub(crate) use messages;
