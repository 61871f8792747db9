//! The syntaxes that a row of the table can choose from. Each parses a value and prints it back.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::net::IpAddr;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use ipnet::IpNet;
use kv_store::auth::Password;
use raft_core::NodeId;
use raftd_syntax::lists::{
    parse_address, parse_destination, parse_destinations, parse_id, parse_list, parse_members, parse_nodes, print_list,
    print_nodes,
};
use raftd_syntax::path::refuse_tilde;
use raftd_syntax::{HostPort, Problem};

use super::log::{LogFilter, LogFormat};
use super::tls_mode::TlsMode;
use crate::units::{ByteSize, Period, UnitError, parse_bytes, parse_duration, parse_number};

/// The range of any timer. An hour is long enough for any network, and far from overflowing in sums.
pub(super) const TIMER_RANGE: RangeInclusive<Duration> = Duration::from_millis(1)..=Duration::from_secs(3_600);

/// Decides how a flag takes a value, and which type the value has in the TOML file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Number,
    Size,
    Duration,
    /// A long duration, or 0.
    Age,
    DurationRange,
    /// A flag without a value, or `true` or `false`.
    Switch,
    /// Its value need not be UTF-8.
    Path,
    /// The same, and it is never shown.
    Secret,
    /// Items that are separated by commas.
    List,
    /// A list whose flag may also be repeated.
    RepeatableList,
    Text,
}

/// How values of type `T` are written.
pub(super) struct Syntax<T> {
    pub(super) kind: Kind,
    /// What stands for the value in `--help`.
    pub(super) placeholder: &'static str,
    parser: Parser<T>,
    /// Prints a value in its canonical form, which parses to the same value.
    pub(super) print: fn(&T) -> String,
}

enum Parser<T> {
    Text(fn(&str) -> Result<T, Problem>),
    Bytes(fn(&OsStr) -> Result<T, Problem>),
}

impl<T> Syntax<T> {
    const fn new(
        kind: Kind,
        placeholder: &'static str,
        parse: fn(&str) -> Result<T, Problem>,
        print: fn(&T) -> String,
    ) -> Self {
        Self { kind, placeholder, parser: Parser::Text(parse), print }
    }

    pub(super) fn parse(&self, text: &OsStr) -> Result<T, Problem> {
        match self.parser {
            Parser::Text(parse) => parse(&text.to_string_lossy()),
            Parser::Bytes(parse) => parse(text),
        }
    }
}

impl<T: PartialOrd> Syntax<T> {
    pub(super) fn check_range(&self, value: &T, range: &RangeInclusive<T>) -> Result<(), Problem> {
        if range.contains(value) {
            return Ok(());
        }
        Err(Problem::OutOfRange { least: (self.print)(range.start()), most: (self.print)(range.end()) })
    }
}

// --- numbers and times -------------------------------------------------------------------------------------------

pub(super) const NUMBER: Syntax<u64> = Syntax::new(Kind::Number, "N", |text| Ok(parse_number(text)?), u64::to_string);

pub(super) const NODE_ID: Syntax<NodeId> = Syntax::new(Kind::Number, "N", parse_id, |id| id.as_u64().to_string());

pub(super) const FEATURE_LEVEL: Syntax<u32> = Syntax::new(Kind::Number, "N", parse_level, u32::to_string);

pub(super) const SIZE: Syntax<u64> =
    Syntax::new(Kind::Size, "BYTES", |text| Ok(parse_bytes(text)?), |bytes| ByteSize(*bytes).to_string());

pub(super) const DURATION: Syntax<Duration> =
    Syntax::new(Kind::Duration, "DURATION", |text| Ok(parse_duration(text)?), |time| Period(*time).to_string());

pub(super) const AGE: Syntax<Duration> = Syntax::new(Kind::Age, "DURATION", parse_age, print_age);

pub(super) const TIMEOUT_RANGE: Syntax<TimeoutRange> =
    Syntax::new(Kind::DurationRange, "MIN..MAX", parse_timeout_range, print_timeout_range);

/// The range from which random timeouts are drawn. Its maximum is at least twice its minimum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TimeoutRange {
    pub(crate) min: Duration,
    pub(crate) max: Duration,
}

/// The units of an age in seconds, the largest first. Days are missing, since earlier releases must be able to read what
/// `--check-config` prints.
const AGE_UNITS: [(&str, u64); 3] = [("h", 3_600), ("m", 60), ("s", 1)];

/// Rounds up to whole seconds, which is all that `print_age` shows.
fn parse_age(text: &str) -> Result<Duration, Problem> {
    match parse_duration(text) {
        Ok(age) => Ok(Duration::from_secs(age.as_secs() + u64::from(age.subsec_nanos() > 0))),
        Err(UnitError::MissingUnit { number: 0 }) => Ok(Duration::ZERO),
        Err(UnitError::TooLarge) => Err(UnitError::TooLarge.into()),
        Err(_) => Err(Problem::Expected("a duration with d, h, m or s, such as 24h; or 0 for no limit")),
    }
}

fn print_age(age: &Duration) -> String {
    let seconds = age.as_secs();
    let unit = AGE_UNITS.iter().find(|(_, unit)| seconds > 0 && seconds.is_multiple_of(*unit));
    unit.map_or_else(|| "0".to_owned(), |(name, unit)| format!("{}{name}", seconds / unit))
}

fn parse_level(text: &str) -> Result<u32, Problem> {
    u32::try_from(parse_number(text)?).map_err(|_| UnitError::TooLarge.into())
}

fn parse_timeout_range(text: &str) -> Result<TimeoutRange, Problem> {
    // A third dot would turn `100ms...5s` into half a second.
    let (min, max) = text.split_once("..").filter(|(_, max)| !max.starts_with('.')).ok_or(Problem::NotARange)?;
    let (min, max) = (parse_duration(min)?, parse_duration(max)?);
    for timeout in [min, max] {
        DURATION.check_range(&timeout, &TIMER_RANGE)?;
    }
    if max < min * 2 { Err(Problem::RangeTooNarrow { min }) } else { Ok(TimeoutRange { min, max }) }
}

fn print_timeout_range(range: &TimeoutRange) -> String {
    format!("{}..{}", Period(range.min), Period(range.max))
}

// --- paths -------------------------------------------------------------------------------------------------------

pub(super) const DIRECTORY: Syntax<PathBuf> = path("DIR", |text| parse_path(text, Problem::NoDirectory));

pub(super) const FILE: Syntax<PathBuf> = path("FILE", |text| parse_path(text, Problem::Expected("the name of a file")));

pub(super) const PASSWORD: Syntax<Password> = Syntax {
    kind: Kind::Secret,
    placeholder: "PASSWORD",
    parser: Parser::Bytes(|text| Password::new(text.as_encoded_bytes()).or(Err(Problem::Expected("1 to 1024 bytes")))),
    print: |_| HIDDEN.to_owned(),
};

/// What is shown in place of a secret.
pub(super) const HIDDEN: &str = "(hidden)";

const fn path(placeholder: &'static str, parse: fn(&OsStr) -> Result<PathBuf, Problem>) -> Syntax<PathBuf> {
    Syntax { kind: Kind::Path, placeholder, parser: Parser::Bytes(parse), print: |path| path.display().to_string() }
}

fn parse_path(text: &OsStr, if_empty: Problem) -> Result<PathBuf, Problem> {
    if text.is_empty() { Err(if_empty) } else { Ok(refuse_tilde(text.into())?) }
}

// --- addresses and names -----------------------------------------------------------------------------------------

/// An address to listen on, which may be a wildcard and may have port 0.
pub(super) const LISTEN_ADDRESS: Syntax<HostPort> = address(parse_address);

/// An address to listen on whose port is reported nowhere, and therefore must not be 0.
pub(super) const FIXED_LISTEN_ADDRESS: Syntax<HostPort> = address(parse_fixed_address);

pub(super) const FIXED_LISTEN_ADDRESSES: Syntax<Vec<HostPort>> =
    list("HOST:PORT,..", |text| parse_list(text, parse_fixed_address));

/// An address that others connect to.
pub(super) const DESTINATION: Syntax<HostPort> = address(parse_destination);

pub(super) const DESTINATIONS: Syntax<Vec<HostPort>> =
    Syntax::new(Kind::List, "HOST:PORT,..", parse_destinations, |addresses| print_list(addresses));

/// Nodes, each with an address of its own.
pub(super) const MEMBERS: Syntax<BTreeMap<NodeId, HostPort>> =
    Syntax::new(Kind::List, "ID=HOST:PORT,..", parse_members, print_nodes);

/// Nodes with addresses that they may share.
pub(super) const NODE_ADDRESSES: Syntax<BTreeMap<NodeId, HostPort>> =
    Syntax::new(Kind::RepeatableList, "ID=HOST:PORT,..", parse_nodes, print_nodes);

pub(super) const NAMES: Syntax<Vec<String>> = list("NAME,..", |text| parse_list(text, |name| Ok(name.to_owned())));

/// Host names, which are converted to lower case, or `*`.
pub(super) const HOST_NAMES: Syntax<Vec<String>> = list("NAME,..", |text| parse_list(text, parse_host_name));

pub(super) const NETWORKS: Syntax<Vec<IpNet>> = list("CIDR,..", |text| parse_list(text, parse_network));

pub(super) const MEMBER_NAME: Syntax<String> = word("NAME", |text| {
    let is_name =
        (1..=256).contains(&text.len()) && !text.contains(|letter: char| letter.is_control() || ",=".contains(letter));
    is_name
        .then(|| text.to_owned())
        .ok_or(Problem::Expected("a name of at most 256 bytes, without commas and equals signs"))
});

pub(super) const VERSION: Syntax<String> = word("X.Y.Z", |text| {
    let is_number = |part: &str| !part.starts_with('+') && part.parse::<u8>().is_ok();
    let is_version = text.split('.').count() == 3 && text.split('.').all(is_number);
    is_version.then(|| text.to_owned()).ok_or(Problem::Expected("a version of three numbers, such as 7.4.0"))
});

pub(super) const URLS: Syntax<Vec<String>> = list("URL,..", |text| {
    let urls = parse_list(text, |url| {
        let address = ["http://", "https://"].iter().find_map(|scheme| url.strip_prefix(scheme));
        address.ok_or(Problem::Expected("URLs such as https://10.0.0.1:2379"))?.parse::<HostPort>()?;
        Ok(url.to_owned())
    })?;
    if urls.len() <= 8 { Ok(urls) } else { Err(Problem::Expected("at most 8 URLs")) }
});

const fn address(parse: fn(&str) -> Result<HostPort, Problem>) -> Syntax<HostPort> {
    Syntax::new(Kind::Text, "HOST:PORT", parse, HostPort::to_string)
}

const fn list<T: ToString>(placeholder: &'static str, parse: fn(&str) -> Result<Vec<T>, Problem>) -> Syntax<Vec<T>> {
    Syntax::new(Kind::RepeatableList, placeholder, parse, |items| print_list(items))
}

fn parse_fixed_address(text: &str) -> Result<HostPort, Problem> {
    Ok(parse_address(text)?.dialable()?)
}

fn parse_host_name(text: &str) -> Result<String, Problem> {
    let is_host = text == "*" || text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter));
    is_host.then(|| text.to_ascii_lowercase()).ok_or(Problem::Expected("host names without scheme and port, or *"))
}

fn parse_network(text: &str) -> Result<IpNet, Problem> {
    let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
    network.map_err(|_| Problem::Expected("IP addresses or networks, such as 10.0.0.9,10.1.0.0/16"))
}

// --- choices -----------------------------------------------------------------------------------------------------

pub(super) const SWITCH: Syntax<bool> =
    Syntax::new(Kind::Switch, "true|false", |text| one_of([true, false], text, "true or false"), bool::to_string);

pub(super) const CLIENT_TLS_MODE: Syntax<TlsMode> =
    word("accept|require", |text| one_of([TlsMode::Accept, TlsMode::Require], text, "accept or require"));

pub(super) const PEER_TLS_MODE: Syntax<TlsMode> = word("accept|dial|require", |text| {
    one_of([TlsMode::Accept, TlsMode::Dial, TlsMode::Require], text, "accept, dial or require")
});

pub(super) const PROTOCOLS: Syntax<Vec<&'static str>> = list("NAME,..", |text| {
    parse_list(text, |name| one_of(["view", "etcd", "kv", "redis", "none"], name, "view, etcd, kv, redis or none"))
});

pub(super) const TLS12_CIPHERS: Syntax<Vec<&'static str>> = list("NAME,..", |text| {
    let expected = "none, or suites with ECDHE and with GCM or ChaCha20, such as TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";
    text.split(',')
        .map(|name| one_of(raft_tls::internal::TLS12_CIPHERS.into_iter().chain(["none"]), name.trim(), expected))
        .collect()
});

pub(super) const LOG_FORMAT: Syntax<LogFormat> = word("pretty|json", |text| Ok(text.parse()?));

pub(super) const LOG_FILTER: Syntax<LogFilter> = word("FILTER", |text| text.parse().map_err(|_| Problem::LogFilter));

const fn word<T: ToString>(placeholder: &'static str, parse: fn(&str) -> Result<T, Problem>) -> Syntax<T> {
    Syntax::new(Kind::Text, placeholder, parse, T::to_string)
}

/// Returns the choice that prints as `text`.
fn one_of<T: ToString>(choices: impl IntoIterator<Item = T>, text: &str, expected: &'static str) -> Result<T, Problem> {
    choices.into_iter().find(|choice| choice.to_string() == text).ok_or(Problem::Expected(expected))
}
