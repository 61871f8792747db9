//! Text as people save it.

use std::io::{self, BufRead, BufReader, Read};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};

/// Drops a byte-order mark, and turns UTF-16 that has one into UTF-8. Other bytes pass unchanged, since values may be binary.
///
/// Malformed UTF-16 is an error. `encoding_rs_io` would replace it, and so store what nobody has written.
pub(crate) fn decoded(input: impl Read) -> impl BufRead {
    BufReader::new(Decoded { input: BufReader::new(input), is_at_start: true, utf16: None })
}

struct Decoded<R> {
    input: BufReader<R>,
    is_at_start: bool,
    utf16: Option<Decoder>,
}

impl<R: Read> Read for Decoded<R> {
    fn read(&mut self, output: &mut [u8]) -> io::Result<usize> {
        if std::mem::take(&mut self.is_at_start)
            && let Some((encoding, mark_bytes)) = Encoding::for_bom(self.input.fill_buf()?)
        {
            self.input.consume(mark_bytes);
            self.utf16 = (encoding != UTF_8).then(|| encoding.new_decoder_without_bom_handling());
        }

        while let Some(decoder) = &mut self.utf16 {
            let bytes = self.input.fill_buf()?;
            let is_last = bytes.is_empty();
            let (result, read, written) = decoder.decode_to_utf8_without_replacement(bytes, output, is_last);
            self.input.consume(read);

            if is_last {
                self.utf16 = None;
            }
            if let DecoderResult::Malformed(..) = result {
                return Err(io::Error::new(io::ErrorKind::InvalidData, "it is not valid UTF-16; save it as UTF-8"));
            }
            if written > 0 {
                return Ok(written);
            }
        }

        self.input.read(output)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text_of(input: impl Read) -> io::Result<String> {
        io::read_to_string(decoded(input))
    }

    fn utf16(text: &str) -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
    }

    #[test]
    fn utf_16_is_the_same_in_any_pieces() {
        let text = "a🦀ä\r\n".repeat(3_000);
        let bytes = utf16(&text);

        for cut in 2..12 {
            assert!(text_of(bytes[..cut].chain(&bytes[cut..])).unwrap() == text, "{cut}");
        }
    }

    #[test]
    fn malformed_utf_16_is_never_replaced() {
        let crab = utf16("🦀");

        for bytes in [&crab[..3], &crab[..4], &[&crab[..4], b"a\0"].concat()] {
            assert_eq!(text_of(bytes).unwrap_err().kind(), io::ErrorKind::InvalidData);
        }
    }

    /// A program at the other end of a pipe waits for the answer.
    #[test]
    fn a_short_line_waits_for_no_further_input() {
        let (reader, mut writer) = io::pipe().unwrap();
        io::Write::write_all(&mut writer, b"?\n").unwrap();

        assert_eq!(decoded(reader).lines().next().unwrap().unwrap(), "?");
    }
}
