//! Finds the records of a file, one at a time.
//!
//! A file is a sequence of flat JSON objects, which may stand in an array. Line breaks mean nothing, so JSON lines, the output of
//! `jq .` and an export of Consul are all read in the same way, with any line ends.

use std::io::BufRead;

use kv_store::ops::MAX_PUT_BYTES;

use super::record::Record;

/// The longest object: the largest key and value, with six characters for each byte.
const MAX_OBJECT_BYTES: usize = 13 * MAX_PUT_BYTES;

pub(super) const EXPECTED: &str = r#"expected an object such as {"key":"a","value":"1"}"#;

pub(super) struct Reader<R> {
    input: R,
    lines: Lines,
    is_in_list: bool,
    object: Vec<u8>,
}

/// Counts lines that end in LF, CR LF or CR.
struct Lines {
    current: u64,
    is_after_cr: bool,
}

impl Lines {
    fn pass(&mut self, byte: u8) {
        self.current += u64::from(byte == b'\r' || (byte == b'\n' && !self.is_after_cr));
        self.is_after_cr = byte == b'\r';
    }
}

/// Whether a byte may stand between two objects: blanks and commas, a byte-order mark, and the end-of-file mark of DOS.
pub(super) const fn is_filler(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\r' | b'\n' | b',' | 0xEF | 0xBB | 0xBF | 0x1A)
}

impl<R: BufRead> Reader<R> {
    pub(super) const fn new(input: R) -> Self {
        Self { input, lines: Lines { current: 1, is_after_cr: false }, is_in_list: false, object: Vec::new() }
    }

    /// The next record; `None` after the last. An error names the line on which the record begins.
    pub(super) fn next(&mut self) -> Result<Option<Record>, String> {
        let found = self.skip_to_object();
        let line = self.lines.current;
        let record = found.and_then(|found| found.then(|| self.read_object()).transpose());
        record.map_err(|reason| format!("line {line}: {reason}"))
    }

    /// Returns whether there is another object.
    fn skip_to_object(&mut self) -> Result<bool, String> {
        loop {
            let byte = match (self.input.fill_buf().map_err(|error| error.to_string())?.first(), self.is_in_list) {
                (None, true) => return Err("the list does not end; is the file complete?".to_owned()),
                (None, false) => return Ok(false),
                (Some(b'{'), _) => return Ok(true),
                (Some(&bracket @ b'['), false) | (Some(&bracket @ b']'), true) => {
                    self.is_in_list = !self.is_in_list;
                    bracket
                }
                (Some(&byte), _) if is_filler(byte) => byte,
                (Some(_), _) => return Err(EXPECTED.to_owned()),
            };
            self.lines.pass(byte);
            self.input.consume(1);
        }
    }

    /// Reads up to the first closing brace outside a string. In an invalid object, the parser finds the fault before that.
    fn read_object(&mut self) -> Result<Record, String> {
        self.object.clear();
        let (mut is_quoted, mut is_escaped) = (false, false);
        loop {
            let buffer = self.input.fill_buf().map_err(|error| error.to_string())?;
            let end = buffer.iter().position(|&byte| {
                self.lines.pass(byte);
                is_quoted ^= byte == b'"' && !is_escaped;
                is_escaped = byte == b'\\' && !is_escaped;
                if is_quoted { byte < b' ' } else { byte == b'}' }
            });
            let (length, is_last) = end.map_or((buffer.len(), buffer.is_empty()), |end| (end + 1, true));
            self.object.extend(buffer.iter().take(length));
            self.input.consume(length);
            if is_last {
                return Record::parse(&self.object, self.is_in_list);
            }
            if self.object.len() > MAX_OBJECT_BYTES {
                return Err(format!("the object is too long; a value may have {MAX_PUT_BYTES} bytes"));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{self, BufReader, Read};

    use proptest::prelude::*;

    use super::*;

    fn read(input: impl Read, chunk_bytes: usize) -> Result<Vec<Record>, String> {
        let mut reader = Reader::new(BufReader::with_capacity(chunk_bytes, input));
        std::iter::from_fn(|| reader.next().transpose()).collect()
    }

    fn text_or_bytes() -> impl Strategy<Value = Vec<u8>> {
        prop_oneof![
            r#"[a{}\[\]"\\\n\x00ä]{1,6}"#.prop_map(String::into_bytes),
            prop::collection::vec(any::<u8>(), 1..6)
        ]
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn what_is_written_is_read_in_any_chunks(
            fields in prop::collection::vec((text_or_bytes(), text_or_bytes(), prop::option::of(0..9_u64)), 0..5),
            chunk_bytes in 1..40_usize,
        ) {
            let records: Vec<_> = fields.into_iter().map(|(key, value, ttl)| Record::new(key.into(), value.into(), ttl)).collect();
            let mut file = Vec::new();
            records.iter().for_each(|record| record.write(&mut file));
            prop_assert_eq!(read(&*file, chunk_bytes), Ok(records));
        }
    }

    #[test]
    fn files_are_read_as_editors_and_consul_write_them() {
        let wanted = [Record::new("a".into(), "1".into(), None), Record::new("b/".into(), "".into(), None)];
        for file in [
            "\u{feff}{\"key\":\"a\",\"value\":\"1\"}\r\n\r\n  {\"value\":\"\",\"key\":\"b/\"} \r\n\x1a",
            "{\n  \"key\": \"a\",\n  \"value\": \"1\"\n}\r\u{feff}{\"key_b64\":\"Yi8=\",\"value_b64\":\"\",\"mod_revision\":3}",
            "[\n\t{\n\t\t\"key\": \"a\",\n\t\t\"flags\": 0,\n\t\t\"value\": \"MQ==\"\n\t},\n\t{\"key\":\"b/\",\"flags\":0,\"value\":\"\"}\n]\n",
            r#"[{"LockIndex":0,"Key":"a","Flags":0,"Value":"MQ==","CreateIndex":7,"ModifyIndex":7},{"Key":"b/","Flags":0,"Value":null}]"#,
        ] {
            assert_eq!(read(file.as_bytes(), 7).as_deref(), Ok(&wanted[..]), "{file}");
        }
    }

    #[test]
    fn an_error_names_the_line_and_the_cause() {
        let good = &br#"{"key":"a","value":"1"}"#[..];
        for (bad, wanted) in [
            (&br#"{"key":"a","value":1}"#[..], "invalid type: integer `1`, expected a string"),
            (br#"{"key":"a","value":{"b":1}}"#, "invalid type: map, expected a string"),
            (br#"{"key":"a","value":null}"#, "\"value\" is missing"),
            (br#"{"key":"a","value":"1","ttl":5}"#, "unknown field `ttl`; expected key, value,"),
            (br#"{"key":"","value":"1"}"#, "the key"),
            (br#"{"key":"a","value_b64":"!"}"#, "\"value_b64\" is not valid base64"),
            (br#"{"key":"a","value":"1}"#, "a string is not closed"),
            (br#"{"key":"a","value":"1""#, "expected `,` or `}`"),
            (b"{\"key\":\"a\",\"value\":\"\xe4\"}", "the text is not UTF-8"),
            (br#"[{"key":"a","value":"MQ=="}]"#, "a list is taken for an export of Consul"),
            (b"a=1", "expected an object"),
        ] {
            for end in [&b"\n"[..], b"\r\n", b"\r"] {
                let message = read(&*[good, b"", bad, good].join(end), 5).unwrap_err();
                assert!(message.starts_with(&format!("line 3: {wanted}")), "{message}");
            }
        }
        assert!(read(&good[..9], 5).unwrap_err().ends_with("is the file complete?"));
        assert!(read(&br#"[{"key":"a","flags":0,"value":""},"#[..], 5).unwrap_err().ends_with("is the file complete?"));
    }

    #[test]
    fn an_endless_object_is_refused() {
        assert!(read(b"{\"key\":\"".chain(io::repeat(b'a')), 1 << 16).unwrap_err().contains("too long"));
    }
}
