//! The optional first line of a script, such as `#!lua flags=no-writes`.

use bytes::{Bytes, BytesMut};
use redis_resp::{Limits, RequestDecoder};

/// What a script declares about itself. The flags that concern only replicas and clusters are accepted and ignored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Flags {
    /// Whether the script starts with `#!lua`. Without that, it declares nothing.
    pub has_shebang: bool,
    /// Whether it promises not to write.
    pub no_writes: bool,
    /// Whether it may run and write while the store is full.
    pub allow_oom: bool,
}

/// Returns the flags and the code. The line break stays with the code, so that lines keep their numbers.
pub(crate) fn split(source: &[u8]) -> Result<(Flags, &[u8]), Bytes> {
    if !source.starts_with(b"#!") {
        return Ok((Flags::default(), source));
    }
    let refuse = |text: &str, word: &[u8]| Err([b"ERR ", text.as_bytes(), word].concat().into());
    let Some(end) = memchr::memchr(b'\n', source) else { return refuse("Invalid script shebang", b"") };
    let (line, code) = source.split_at(end);
    let Some(words) = split_words(line) else { return refuse("Invalid engine in script shebang", b"") };
    let mut words = words.iter().map(|word| &word[..]);
    if let Some(engine) = words.next().filter(|engine| engine != b"#!lua") {
        return refuse("Unexpected engine in script shebang: ", engine);
    }
    let mut flags = Flags { has_shebang: true, ..Flags::default() };
    for word in words {
        let Some(names) = word.strip_prefix(b"flags=") else { return refuse("Unknown lua shebang option: ", word) };
        for name in names.split(|byte| *byte == b',').filter(|_| !names.is_empty()) {
            match name {
                b"no-writes" => flags.no_writes = true,
                b"allow-oom" => flags.allow_oom = true,
                b"allow-stale" | b"no-cluster" | b"allow-cross-slot-keys" => {}
                _ => return refuse("Unexpected flag in script shebang: ", name),
            }
        }
    }
    Ok((flags, code))
}

/// Redis splits the line as it does an inline request, so words may be quoted.
fn split_words(line: &[u8]) -> Option<Vec<Bytes>> {
    let limits =
        Limits { arguments: line.len(), argument_bytes: line.len(), request_bytes: line.len(), is_authenticated: true };
    let mut request = BytesMut::from(line);
    request.extend_from_slice(b"\n");
    RequestDecoder::default().decode(&mut request, &limits).ok()?
}
