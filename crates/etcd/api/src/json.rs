//! Protobuf's JSON mapping, as etcd's gateway applies it.
//!
//! Bytes are base64. Numbers of 64 bits are written as strings and enums as names; both are also read from numbers.
//! Defaults are omitted. Fields are read in snake case and camel case, and unknown ones are ignored.
//!
//! The versions of etcd use two libraries for this. What only one of them reads is mostly read here too.

use std::fmt::Write;

use base64::Engine;
use base64::alphabet::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use bytes::Bytes;
use serde_json::Value;

use crate::status::{Code, Status};
use crate::{depth, number};

const BASE64: GeneralPurpose = GeneralPurpose::new(
    &STANDARD,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// A message, in protobuf and in JSON.
pub trait Message: prost::Message + Default + Field + 'static {
    /// Reads its JSON form. No text at all, or `null`, is the empty message. What follows the first value is ignored.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] with the reason.
    fn from_json(text: &[u8]) -> Result<Self, Status> {
        let text = number::with_plain_integers(text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text));
        let mut parser = serde_json::Deserializer::from_slice(&text);
        parser.disable_recursion_limit();
        let message = depth::check_json_depth(&text).and_then(|()| match parser.into_iter().next() {
            None | Some(Ok(Value::Null)) => Ok(Self::default()),
            Some(Ok(value)) => Self::read(&value, &[]),
            Some(Err(error)) => Err(format!("expected a JSON object in UTF-8: {error}")),
        });
        message.map_err(|reason| Status::new(Code::InvalidArgument, reason))
    }

    /// Reads its protobuf form, for [`crate::grpc::decode`].
    fn from_protobuf(bytes: Bytes) -> Result<Self, Status> {
        depth::flat(bytes)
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

fn integer<T: TryFrom<i128>>(value: &Value) -> Result<T, String> {
    let whole = value.as_str().map_or_else(|| value.as_number()?.as_i128(), |text| number::whole(text.trim_ascii()));
    let fitting = whole.and_then(|whole| whole.try_into().ok());
    fitting.ok_or_else(|| format!("expected an integer of type {}", std::any::type_name::<T>()))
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
        // Up to 3.5, etcd also reads a list of numbers.
        if let Some(numbers) = value.as_array() {
            return numbers.iter().map(integer::<u8>).collect();
        }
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
/// the names of an enum's values after `in`. A message that contains itself names its decoder after `by`.
macro_rules! messages {
    ($(
        $(#[$doc:meta])*
        $message:ident $(by $decode:path)? { $($field:ident: $type:ty [$($prost:tt)*] $(as $json:literal)? $(in $names:path)?),* $(,)? }
    )*) => {$(
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, prost::Message)]
        #[allow(missing_docs, reason = "the fields are etcd's, and documented there")]
        pub struct $message {
            $(#[prost($($prost)*)] pub $field: $type,)*
        }

        impl crate::json::Message for $message {$(
            fn from_protobuf(bytes: Bytes) -> Result<Self, crate::Status> {
                $decode(bytes, 0)
            }
        )?}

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

#[cfg(test)]
mod tests {
    use crate::{Message, RangeRequest};

    fn read(fields: &str) -> Result<String, String> {
        let request = RangeRequest::from_json(format!("{{{fields}}}").as_bytes());
        request.map(|request| request.to_json()).map_err(|status| status.message.into_owned())
    }

    #[test]
    fn an_integer_is_read_exactly_in_every_notation() {
        for (numbers, value) in [
            (&["12", "12.0", "1.2e1", "1.20E+1", "1200e-2", "0.012e3"][..], r#""limit":"12""#),
            (
                &["7587899829026235681", "7587899829026235681.0", "7.587899829026235681e18"],
                r#""limit":"7587899829026235681""#,
            ),
            (&["-9223372036854775808", "-9.223372036854775808e18"], r#""limit":"-9223372036854775808""#),
            (&["0", "-0", "0.0", "0e9"], ""),
        ] {
            for number in numbers.iter().flat_map(|number| [(*number).to_owned(), format!("\"{number}\"")]) {
                assert_eq!(read(&format!(r#""limit":{number}"#)), Ok(format!("{{{value}}}")), "{number}");
            }
        }
        for number in ["1.5", "1e-1", "1.0000000000000000001", "9223372036854775808", "1e19", "true", "[1]"] {
            assert_eq!(read(&format!(r#""limit":{number}"#)), Err("limit: expected an integer of type i64".into()));
        }
        for number in ["", "1.", ".1", "1e", "0x1", "1e2147483647", "0.1e-2147483648", "1.-0", "NaN"] {
            assert!(read(&format!(r#""limit":"{number}""#)).is_err(), "{number}");
        }
    }

    #[test]
    fn each_other_clause_of_the_mapping_is_read() {
        for (fields, expected) in [
            (r#""rangeEnd":"YQ==","keys_only":true"#, r#""range_end":"YQ==","keys_only":true"#),
            (r#""key":null,"limit":null,"sort_order":null,"count_only":null"#, ""),
            (r#""unknown":{"a":[1.5,"\"",true]},"limit":1e0"#, r#""limit":"1""#),
            (r#""unknown":"\\","key":"1e10""#, r#""key":"1e10""#),
            (r#""sort_order":"DESCEND","sort_target":2.0"#, r#""sort_order":"DESCEND","sort_target":"CREATE""#),
            (r#""sort_order":7"#, r#""sort_order":7"#),
            (r#""key":"YQ","range_end":"YR==""#, r#""key":"YQ==","range_end":"YQ==""#),
            (r#""key":"-_8=","range_end":"Y\r\nQ==\n""#, r#""key":"+/8=","range_end":"YQ==""#),
            (r#""key":[97,255],"limit":" 1""#, r#""key":"Yf8=","limit":"1""#),
        ] {
            assert_eq!(read(fields), Ok(format!("{{{expected}}}")), "{fields}");
        }
        assert!(read(r#""key":[256]"#).is_err());
        for text in ["", " \n", "null", "{}'", r#"{}{"limit":1}"#] {
            assert_eq!(RangeRequest::from_json(text.as_bytes()), Ok(RangeRequest::default()), "{text}");
        }
    }
}
