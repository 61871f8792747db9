//! The text of a transaction: `if value(a) == "1" && mod(b) < 7 then set b 2; get c else get a`.
//!
//! ```text
//! transaction = [ "if" condition { "&&" condition } ] "then" operations [ "else" operations ]
//! condition   = ( "value" | "version" | "create" | "mod" | "lease" ) "(" keys ")" relation word
//!             | ( "exists" | "absent" ) "(" keys ")"
//! keys        = word | "--prefix" word | "--from-key" word [ "--to-key" word ]
//! relation    = "==" | "!=" | "<" | "<=" | ">" | ">="
//! operations  = [ operation { ";" operation } [ ";" ] ]
//! operation   = "get" word | "del" ( keys | "--all" ) | "incr" word [ number ] | "(" transaction ")"
//!             | "set" word word [ lease | "--keep-lease" ] | "touch" word [ lease | "--no-lease" ]
//!             | "scan" [ prefix ] { bound | "--limit" number | "--keys" } | "count" [ prefix ] { bound }
//! prefix      = [ "--prefix" ] word
//! lease       = "--ttl" word | "--lease" word
//! bound       = "--from-key" word | "--to-key" word
//! ```
//!
//! Words are separated by blanks and quoted as in [`crate::words`]; unquoted they have none of `( ) ; & = ! < > ' "`. A quoted
//! `"then"` is an ordinary word. Errors name the column, counted in bytes from 1.
//!
//! `--from` and `--to` are accepted as short spellings of the bounds, and `--large` is ignored after the value of a `set`.

use bytes::Bytes;
use kv_client::{Compare, Condition, Get, Keys, Op, Put, PutLease, Relation, Revision, Test, Txn};
use kv_store::protocol::MAX_LARGE_OP_DEPTH;

use super::Transact;
use crate::arguments::{lease_id, number, time_to_live};
use crate::commands::keys::range::{keys_within, with_named_start};
use crate::words;
use crate::words::mistakes::QuotingMistake;

/// The spellings of each flag that selects keys.
const PREFIX: &[&str] = &["--prefix"];
const FROM_KEY: &[&str] = &["--from-key", "--from"];
const TO_KEY: &[&str] = &["--to-key", "--to"];

/// The text of a transaction is mostly in single quotes, so they are no cure here.
const LOST_QUOTES: &str = r#"nothing was written, since this word would lose quotes or backslashes; write it as in "{\"a\":1}" or "C:\\temp""#;

/// The kind of a token.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Kind {
    /// An unquoted word, which may be a keyword.
    Bare,
    /// A quoted word, which is never a keyword.
    Quoted,
    /// `(`, `)`, `;`, `&&` or a relation.
    Sign(&'static str),
    /// The end of the text.
    End,
}

/// A token of the text.
#[derive(Clone, Debug)]
struct Token {
    kind: Kind,
    word: Vec<u8>,
    column: usize,
}

const SIGNS: [&str; 10] = ["(", ")", ";", "&&", "==", "!=", "<=", ">=", "<", ">"];

/// Parses a transaction.
///
/// # Errors
/// Names the column, and what was expected there.
pub(crate) fn parse(text: &[u8]) -> Result<Transact, String> {
    let mut parser = Parser { tokens: tokens(text)?, at: 0 };
    let txn = parser.transaction(1)?;
    parser.expect_end()?;
    Ok(Transact { txn })
}

fn tokens(text: &[u8]) -> Result<Vec<Token>, String> {
    let mut tokens = Vec::new();
    let mut at = 0;
    while let Some(byte) = text.get(at) {
        let rest = text.get(at..).unwrap_or_default();
        let column = at + 1;
        let gap_end = words::gap_end(text, at, |byte| byte.is_ascii_whitespace());
        if gap_end > at {
            at = gap_end;
        } else if let Some(sign) = SIGNS.into_iter().find(|sign| rest.starts_with(sign.as_bytes())) {
            tokens.push(Token { kind: Kind::Sign(sign), word: sign.into(), column });
            at += sign.len();
        } else if matches!(byte, b'=' | b'&' | b'!') {
            let wanted = if *byte == b'&' { "&&" } else { "== or !=" };
            return Err(format!("column {column}: unexpected `{}`; write {wanted}", char::from(*byte)));
        } else {
            let ends = |byte: u8| byte.is_ascii_whitespace() || b"();&=!<>".contains(&byte);
            let (word, end) = words::word_at(text, at, ends).map_err(|error| error.to_string())?;
            let typed = text.get(at..end).unwrap_or_default();
            if QuotingMistake::in_word(typed).is_some_and(QuotingMistake::loses_text) {
                return Err(format!("column {column}: {LOST_QUOTES}"));
            }

            let is_bare = !typed.iter().any(|byte| b"'\"\\".contains(byte));
            tokens.push(Token { kind: if is_bare { Kind::Bare } else { Kind::Quoted }, word, column });
            at = end;
        }
    }
    tokens.push(Token { kind: Kind::End, word: Vec::new(), column: text.len() + 1 });
    Ok(tokens)
}

struct Parser {
    /// The last one is [`Kind::End`].
    tokens: Vec<Token>,
    at: usize,
}

impl Parser {
    fn peek(&self) -> &Token {
        self.tokens.get(self.at).or(self.tokens.last()).expect("there is an end")
    }

    fn next(&mut self) -> Token {
        let token = self.peek().clone();
        self.at += 1;
        token
    }

    fn wrong<T>(&self, wanted: &str) -> Result<T, String> {
        let Token { kind, word, column } = self.peek();
        let found = match kind {
            Kind::End => "the end of the text".to_owned(),
            Kind::Bare | Kind::Quoted | Kind::Sign(_) => format!("`{}`", String::from_utf8_lossy(word).escape_debug()),
        };
        Err(format!("column {column}: expected {wanted}, found {found}"))
    }

    fn is_keyword(&self, keyword: &str) -> bool {
        let token = self.peek();
        // A flag stands where a key could, so only its exact spelling counts.
        let is_flag = keyword.starts_with('-');
        token.kind == Kind::Bare
            && if is_flag {
                token.word == keyword.as_bytes()
            } else {
                token.word.eq_ignore_ascii_case(keyword.as_bytes())
            }
    }

    fn take_keyword(&mut self, keyword: &str) -> bool {
        let found = self.is_keyword(keyword);
        self.at += usize::from(found);
        found
    }

    fn take_sign(&mut self, sign: &str) -> bool {
        let found = matches!(self.peek().kind, Kind::Sign(found) if found == sign);
        self.at += usize::from(found);
        found
    }

    fn expect_sign(&mut self, sign: &str) -> Result<(), String> {
        if self.take_sign(sign) { Ok(()) } else { self.wrong(&format!("`{sign}`")) }
    }

    fn expect_end(&self) -> Result<(), String> {
        if self.peek().kind == Kind::End { Ok(()) } else { self.wrong("`;`, `else` or the end of the text") }
    }

    fn word(&mut self, what: &str) -> Result<Bytes, String> {
        match self.peek().kind {
            Kind::Bare | Kind::Quoted => Ok(self.next().word.into()),
            Kind::Sign(_) | Kind::End => self.wrong(what),
        }
    }

    fn key(&mut self) -> Result<Bytes, String> {
        let column = self.peek().column;
        let key = self.word("a key")?;
        if key.is_empty() { Err(format!("column {column}: the key is empty")) } else { Ok(key) }
    }

    /// Whether the token `ahead` of the next one is a word that can be left out, and so is no keyword.
    fn is_argument(&self, ahead: usize) -> bool {
        self.tokens.get(self.at + ahead).is_some_and(|token| match token.kind {
            Kind::Bare => !matches!(&*token.word, b"else" | b"--limit" | b"--keys"),
            Kind::Quoted => true,
            Kind::Sign(_) | Kind::End => false,
        })
    }

    /// Whether a spelling of `flag` is next, with a value. Without a value it is a key.
    fn is_flag(&self, flag: &[&str]) -> bool {
        flag.iter().any(|spelling| self.is_keyword(spelling)) && self.is_argument(1)
    }

    fn take_flag(&mut self, flag: &[&str]) -> Option<Bytes> {
        self.is_flag(flag).then(|| {
            self.at += 1;
            self.next().word.into()
        })
    }

    /// Reads a word with `parse`.
    fn parsed<T>(&mut self, what: &str, parse: fn(&[u8]) -> Result<T, String>) -> Result<T, String> {
        let column = self.peek().column;
        parse(&self.word(what)?).map_err(|error| format!("column {column}: {error}"))
    }

    fn number<T: std::str::FromStr>(&mut self, what: &str) -> Result<T, String> {
        match number(&self.peek().word) {
            Some(number) => {
                self.at += 1;
                Ok(number)
            }
            None => self.wrong(what),
        }
    }

    fn keys(&mut self) -> Result<Keys, String> {
        let column = self.peek().column;
        if let Some(prefix) = self.take_flag(PREFIX) {
            return Ok(Keys::Prefix(prefix));
        }
        let Some(from) = self.take_flag(FROM_KEY) else { return self.key().map(Keys::Key) };
        keys_within(b"", Some(&from), self.take_flag(TO_KEY).as_deref())
            .map_err(|error| format!("column {column}: {error}"))
    }

    /// Reads a transaction; the outermost one has `depth` 1.
    fn transaction(&mut self, depth: usize) -> Result<Txn, String> {
        if depth > MAX_LARGE_OP_DEPTH {
            return Err(format!("column {}: transactions nest at most {MAX_LARGE_OP_DEPTH} deep", self.peek().column));
        }
        let mut compares = Vec::new();
        if self.take_keyword("if") {
            compares.push(self.condition()?);
            while self.take_sign("&&") {
                compares.push(self.condition()?);
            }
        }
        if !self.take_keyword("then") {
            return self.wrong(if compares.is_empty() { "`if` or `then`" } else { "`&&` or `then`" });
        }
        let then = self.operations(depth)?;
        let otherwise = if self.take_keyword("else") { self.operations(depth)? } else { Vec::new() };
        Ok(Txn { compares, then, otherwise })
    }

    fn condition(&mut self) -> Result<Compare, String> {
        const NAMES: [&str; 7] = ["value", "version", "create", "mod", "lease", "exists", "absent"];
        let Some(name) = NAMES.into_iter().find(|name| self.take_keyword(name)) else {
            return self
                .wrong("value(KEY), version(KEY), create(KEY), mod(KEY), lease(KEY), exists(KEY) or absent(KEY)");
        };
        self.expect_sign("(")?;
        let keys = self.keys()?;
        self.expect_sign(")")?;
        let test = match name {
            "exists" => Test::Present,
            "absent" => Test::Absent,
            "value" => Test::Value(self.relation()?, self.word("a value")?),
            "version" => Test::Version(self.relation()?, self.number("a number")?),
            "create" => Test::CreateRevision(self.relation()?, Revision(self.number("a revision")?)),
            "mod" => Test::ModRevision(self.relation()?, Revision(self.number("a revision")?)),
            _ => {
                let relation = self.relation()?;
                let is_none = self.take_keyword("none");
                let id = if is_none { None } else { Some(self.parsed("a lease ID or `none`", lease_id)?) };
                return Ok(Compare { keys, condition: Condition::Lease(relation, id) });
            }
        };
        Ok(Compare::new(keys, test))
    }

    fn relation(&mut self) -> Result<Relation, String> {
        let relation = match self.peek().kind {
            Kind::Sign("==") => Relation::Equal,
            Kind::Sign("!=") => Relation::NotEqual,
            Kind::Sign("<") => Relation::Less,
            Kind::Sign("<=") => Relation::LessOrEqual,
            Kind::Sign(">") => Relation::Greater,
            Kind::Sign(">=") => Relation::GreaterOrEqual,
            Kind::Sign(_) | Kind::Bare | Kind::Quoted | Kind::End => {
                return self.wrong("one of == != < <= > >=");
            }
        };
        self.at += 1;
        Ok(relation)
    }

    fn operations(&mut self, depth: usize) -> Result<Vec<Op>, String> {
        let mut operations = Vec::new();
        while !matches!(self.peek().kind, Kind::End | Kind::Sign(")")) && !self.is_keyword("else") {
            operations.push(self.operation(depth)?);
            if !self.take_sign(";") {
                break;
            }
        }
        Ok(operations)
    }

    fn operation(&mut self, depth: usize) -> Result<Op, String> {
        if self.take_keyword("get") {
            Ok(Op::Get(Get::all(Keys::Key(self.key()?))))
        } else if self.take_keyword("set") {
            self.set().map(Op::Put)
        } else if self.take_keyword("touch") {
            let key = self.key()?;
            let lease = if self.take_keyword("--no-lease") { Some(PutLease::None) } else { self.lease()? };
            Ok(Op::Put(Put { key, value: None, lease: lease.unwrap_or(PutLease::Keep) }))
        } else if self.take_keyword("del") {
            self.deleted_keys().map(Op::Delete)
        } else if self.take_keyword("incr") {
            let key = self.key()?;
            Ok(Op::Increment { key, by: if self.is_argument(0) { self.number("a 64-bit integer")? } else { 1 } })
        } else if self.take_keyword("scan") {
            self.listing(false).map(Op::Get)
        } else if self.take_keyword("count") {
            self.listing(true).map(Op::Get)
        } else if self.take_sign("(") {
            let nested = self.transaction(depth + 1)?;
            if self.take_sign(")") { Ok(Op::Txn(nested)) } else { self.wrong("`;`, `else` or `)`") }
        } else {
            self.wrong("get, set, touch, del, incr, scan, count or `(`")
        }
    }

    fn deleted_keys(&mut self) -> Result<Keys, String> {
        if self.take_keyword("--all") {
            return Ok(Keys::Prefix(Bytes::new()));
        }

        let column = self.peek().column;
        let keys = if self.take_keyword("--prefix") { Keys::Prefix(self.word("a prefix")?) } else { self.keys()? };
        with_named_start(keys).map_err(|error| format!("column {column}: {error}"))
    }

    fn set(&mut self) -> Result<Put, String> {
        let (key, value) = (self.key()?, Some(self.word("a value")?));
        self.take_keyword("--large");
        let lease = if self.take_keyword("--keep-lease") { Some(PutLease::Keep) } else { self.lease()? };
        self.take_keyword("--large");
        Ok(Put { key, value, lease: lease.unwrap_or(PutLease::None) })
    }

    fn lease(&mut self) -> Result<Option<PutLease>, String> {
        if self.take_keyword("--ttl") {
            Ok(Some(PutLease::Own { ttl_ms: self.parsed("a TTL", time_to_live)? }))
        } else if self.take_keyword("--lease") {
            Ok(Some(PutLease::Granted(self.parsed("a lease ID", lease_id)?)))
        } else {
            Ok(None)
        }
    }

    /// Reads the arguments of `scan`, or of `count`.
    fn listing(&mut self, count: bool) -> Result<Get, String> {
        let column = self.peek().column;
        // In `scan --prefix --to b`, the first word is itself the prefix, because a bound follows it.
        let is_bound = |parser: &Self| parser.is_flag(FROM_KEY) || parser.is_flag(TO_KEY);
        let prefix = if self.is_argument(0) && !is_bound(self) {
            let is_flag = self.is_flag(PREFIX);
            let word = self.word("a prefix")?;
            if is_flag && !is_bound(self) { self.word("a prefix")? } else { word }
        } else {
            Bytes::new()
        };
        let (mut from, mut to, mut keys_only) = (None, None, count);
        let mut limit = if count { 0 } else { u64::MAX };
        loop {
            if FROM_KEY.iter().any(|spelling| self.take_keyword(spelling)) {
                from = Some(self.word("a key")?);
            } else if TO_KEY.iter().any(|spelling| self.take_keyword(spelling)) {
                to = Some(self.word("a key")?);
            } else if !count && self.take_keyword("--limit") {
                limit = self.number("a number of keys")?;
            } else if !count && self.take_keyword("--keys") {
                keys_only = true;
            } else {
                let keys = keys_within(&prefix, from.as_deref(), to.as_deref());
                let keys = keys.map_err(|error| format!("column {column}: {error}"))?;
                return Ok(Get { keys, limit, keys_only, count });
            }
        }
    }
}

#[cfg(test)]
mod tests;
