//! Finds the records of a file, one at a time.
//!
//! A file is a sequence of flat JSON objects, which may stand in an array. Line breaks mean nothing, so JSON lines, the output of
//! `jq .` and an export of Consul are all read in the same way, with any line ends. In an answer of
//! `etcdctl get -w json`, what surrounds the array is skipped.
//!
//! All objects of a file must have the same [`Format`].

use std::io::{BufRead, Read as _};

use kv_store::ops::MAX_PUT_BYTES;

use super::record::{Format, IF_DECODED, Place, Record, is_text};

/// The longest object: the largest key and value, with six characters for each byte.
const MAX_OBJECT_BYTES: usize = 13 * MAX_PUT_BYTES;

/// More than an answer of etcd has before or after its keys.
const MAX_ENVELOPE_BYTES: usize = 1 << 10;

const INCOMPLETE_LIST: &str = "the list does not end; is the file complete?";

const REPORT: &str = "this is the report of `export` on standard error, which a terminal or 2>&1 has added; remove it and \
                      any notes after it, or use `export --file`";

pub(super) const EXPECTED: &str = r#"expected an object such as {"key":"a","value":"1"}"#;

pub(super) struct Reader<R> {
    input: R,
    lines: Lines,
    place: Place,
    object: Vec<u8>,
    /// That of the first record.
    format: Option<Format>,
    /// Whether there was anything but blanks.
    has_content: bool,
    /// How many keys of etcd were text once they were decoded, and how many were not.
    text_keys: u64,
    binary_keys: u64,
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
        Self {
            input,
            lines: Lines { current: 1, is_after_cr: false },
            place: Place::Alone,
            object: Vec::new(),
            format: None,
            has_content: false,
            text_keys: 0,
            binary_keys: 0,
        }
    }

    /// The next record; `None` after the last. An error names the line on which the record begins.
    pub(super) fn next(&mut self) -> Result<Option<Record>, String> {
        loop {
            let found = self.skip_to_object();
            let line = self.lines.current;
            let at_line = |reason| format!("line {line}: {reason}");
            if !found.map_err(at_line)? {
                return self.check_whole().map(|()| None);
            }

            self.read_object().map_err(at_line)?;
            match Record::parse(&self.object, self.place) {
                Err(_) if self.has_read_etcds_header() => self.skip_envelope().map_err(at_line)?,
                record => return record.and_then(|record| self.check_format(record)).map(Some).map_err(at_line),
            }
        }
    }

    fn check_format(&mut self, record: Record) -> Result<Record, String> {
        let first = *self.format.get_or_insert(record.format);
        if record.format != first {
            let [this, earlier] = [record.format, first].map(Format::program);
            return Err(format!(
                "this object is as {this} writes them, and the earlier ones as {earlier} does; use one file for each"
            ));
        }

        if record.format == Format::Etcd {
            let count = if is_text(&record.key) { &mut self.text_keys } else { &mut self.binary_keys };
            *count += 1;
        }
        Ok(record)
    }

    fn check_whole(&self) -> Result<(), String> {
        if !self.has_content {
            return Err(
                "it is empty; the command that wrote it has found no keys, has failed, or was killed".to_owned()
            );
        }
        // Plain text such as `app/port` is valid base64 too, but what comes of it is hardly ever text.
        if self.binary_keys > self.text_keys {
            return Err(format!(
                "the fields are those of etcd, but most keys are no text when they are read as base64; {IF_DECODED}, and if \
                 they are binary, use `import etcd`, or name them key_b64 and value_b64"
            ));
        }
        Ok(())
    }

    /// Returns whether there is another object.
    fn skip_to_object(&mut self) -> Result<bool, String> {
        loop {
            let Some(byte) = self.peek()? else {
                return if self.place == Place::Alone { Ok(false) } else { Err(INCOMPLETE_LIST.to_owned()) };
            };
            self.has_content |= !is_filler(byte);
            if byte == b'{' {
                return Ok(true);
            }
            self.skip(byte);
            match (byte, self.place) {
                (b'[', Place::Alone) => self.place = Place::InList,
                (b']', Place::InList) => self.place = Place::Alone,
                (b']', Place::InEtcdAnswer) => self.skip_envelope()?,
                _ if is_filler(byte) => {}
                (b'e', Place::Alone) if self.continues_with(b"xported ") => return Err(REPORT.to_owned()),
                _ => return Err(EXPECTED.to_owned()),
            }
        }
    }

    /// Consumes the bytes that it compares.
    fn continues_with(&mut self, text: &[u8]) -> bool {
        (&mut self.input).bytes().map_while(Result::ok).take(text.len()).eq(text.iter().copied())
    }

    /// Whether the bytes up to the first closing brace are the beginning of an answer of etcd.
    fn has_read_etcds_header(&self) -> bool {
        let text = self.object.iter().take(MAX_ENVELOPE_BYTES).filter(|byte| !byte.is_ascii_whitespace());
        let text: String = text.copied().map(char::from).collect();
        self.place == Place::Alone && text.contains(r#""header":{"cluster_id""#)
    }

    /// Skips the fields of an answer of etcd up to its keys, or up to its end.
    fn skip_envelope(&mut self) -> Result<(), String> {
        let mut text = String::new();
        while !text.ends_with(['[', '}']) && text.len() < MAX_ENVELOPE_BYTES {
            let byte = self.peek()?.ok_or(INCOMPLETE_LIST)?;
            self.skip(byte);
            text.extend((!byte.is_ascii_whitespace()).then_some(char::from(byte)));
        }

        if text.contains(r#""more":true"#) {
            return Err("etcd has left out keys; repeat `etcdctl get` without --limit".to_owned());
        }
        self.place = match text.chars().last() {
            Some('}') => Place::Alone,
            _ if text.ends_with(r#""kvs":["#) => Place::InEtcdAnswer,
            _ => return Err("it is an answer of etcd, but not one to `etcdctl get`".to_owned()),
        };
        Ok(())
    }

    fn peek(&mut self) -> Result<Option<u8>, String> {
        let buffer = self.input.fill_buf().map_err(|error| error.to_string())?;
        Ok(buffer.first().copied())
    }

    fn skip(&mut self, byte: u8) {
        self.lines.pass(byte);
        self.input.consume(1);
    }

    /// Reads up to the first closing brace outside a string. In an invalid object, the parser finds the fault before that.
    fn read_object(&mut self) -> Result<(), String> {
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
                return Ok(());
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
        let records = std::iter::from_fn(|| reader.next().transpose());
        records.map(|record| Ok(Record { format: Format::Export, ..record? })).collect()
    }

    #[test]
    fn the_report_of_an_export_is_named_as_such() {
        let saved = b"{\"key\":\"a\",\"value\":\"1\"}\r\nexported 1 key (2B) of revision 1\r\n";
        for chunk_bytes in [1, 100] {
            assert_eq!(read(&saved[..], chunk_bytes).unwrap_err(), format!("line 2: {REPORT}"));
        }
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
            fields in prop::collection::vec((text_or_bytes(), text_or_bytes(), prop::option::of(0..9_u64)), 1..5),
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
    fn what_etcd_writes_is_decoded_and_what_scan_writes_is_not() {
        let item = r#"{"key":"YWJj","create_revision":2,"mod_revision":2,"version":1,"value":"Z3JlZW4="}"#;
        let sorted = r#"{"create_revision":2,"key":"YWJj","mod_revision":2,"value":"Z3JlZW4=","version":1}"#;
        let header = r#""header": {"cluster_id":14841639068965178418,"member_id":1,"revision":2,"raft_term":2}"#;
        for file in [
            item.to_owned(),
            format!("[{item}]"),
            format!("{{{header},\"kvs\":[{item}],\"count\":1}}\n{{{header}}}\n"),
            format!("{{\n \"count\": 1,\n {header},\n \"kvs\": [\n{sorted}\n]\n}}"),
            r#"{"create_revision":"2","key":"YWJj","mod_revision":"2","value":"Z3JlZW4=","version":"1"}"#.to_owned(),
        ] {
            assert_eq!(read(file.as_bytes(), 7), Ok(vec![Record::new("abc".into(), "green".into(), None)]), "{file}");
        }

        let of_scan = r#"{"key":"YWJj","value":"blue","create_revision":2,"mod_revision":2,"version":1}"#;
        assert_eq!(read(of_scan.as_bytes(), 7), Ok(vec![Record::new("YWJj".into(), "blue".into(), None)]));

        for (file, wanted) in [
            (sorted.to_owned(), "the fields are sorted"),
            (format!("{{{header},\"kvs\":[{item}],\"more\":true,\"count\":2}}"), "without --limit"),
            (format!("{{{header},\"kvs\":[{item}]"), "is the file complete?"),
            (format!("{{{header},\"members\":[{{}}]}}"), "not one to `etcdctl get`"),
        ] {
            let message = read(file.as_bytes(), 7).unwrap_err();
            assert!(message.contains(wanted), "{file}: {message}");
        }
    }

    #[test]
    fn a_file_has_one_format_and_text_is_not_decoded_again() {
        let of_etcd = |key: &str, value: &str| {
            format!(r#"{{"key":"{key}","create_revision":2,"mod_revision":2,"version":1,"value":"{value}"}}"#)
        };
        let encoded = of_etcd("YWJj", "MQ==");
        let looks_encoded = of_etcd("app/port", "8080");

        for (file, wanted) in [
            (looks_encoded.clone() + &of_etcd("app/name.full", "shop"), r#""key" is not valid base64"#),
            (of_etcd("YWJj", "corner shop"), r#""value" is not valid base64"#),
            (looks_encoded.clone(), "most keys are no text"),
            (format!(r#"{{"header":{{"cluster_id":1}},"kvs":[{looks_encoded}]}}"#), "most keys are no text"),
            (encoded.clone() + r#"{"key":"a","value":"1"}"#, "the earlier ones as etcd does"),
            (r#"{"key":"a","flags":0,"value":""}"#.to_owned() + &encoded, "the earlier ones as Consul does"),
            ("\n".to_owned(), "it is empty"),
        ] {
            let message = read(file.as_bytes(), 7).unwrap_err();
            assert!(message.contains(wanted), "{file}: {message}");
        }

        assert_eq!(read((encoded + &of_etcd("/w==", "")).as_bytes(), 7).unwrap().len(), 2);
        assert_eq!(read(&b"[]"[..], 7), Ok(Vec::new()));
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
