//! The flags as they were given: on the command line, in variables or in the file.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fmt::Display;
use std::os::unix::ffi::OsStrExt;
use std::str::FromStr;

use super::Refusal;
use super::flags::{self, COMMANDS, RESTRICTING_SWITCHES, RESTRICTIONS, Treatment};
use crate::config::names::nearest;
use crate::units::shorten;

/// The flags that are not translated yet, by name.
#[derive(Debug, Default)]
pub(super) struct Given {
    flags: BTreeMap<String, Flag>,
    /// The sources of those that have no effect.
    ignored: Vec<String>,
}

/// The value of a flag.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Flag {
    pub(super) text: OsString,
    /// Where it was given: `--name`, `ETCD_NAME` or `etcd.yml:3: name`.
    pub(super) source: String,
}

impl Flag {
    /// What etcd has for a flag that is not given.
    pub(super) fn default_of(name: &str, text: impl Into<OsString>) -> Self {
        Self { text: text.into(), source: format!("etcd's default for --{name}") }
    }

    pub(super) fn as_text(&self) -> String {
        self.text.to_string_lossy().trim().to_owned()
    }

    /// The items of a list.
    pub(super) fn items(&self) -> Vec<String> {
        self.as_text().split(',').map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
    }

    pub(super) fn refusal(&self, why: impl Display) -> Refusal {
        Refusal(format!("{} {}: {why}", self.source, shorten(&self.as_text())))
    }

    /// A whole number. Templates such as Helm's write a large one as a float: `8.589934592e+09`.
    pub(super) fn as_integer<T: FromStr>(&self) -> Option<T> {
        let text = self.as_text().replace('_', "");
        let text = in_other_base(&text).map_or(text, |number| number.to_string());
        // A float is printed without an exponent, and a whole one without a fraction.
        text.parse().ok().or_else(|| text.parse::<f64>().ok()?.to_string().parse().ok())
    }

    /// A truth value, as Go or YAML 1.1 writes it.
    fn as_bool(&self) -> Option<bool> {
        match self.as_text().to_ascii_lowercase().as_str() {
            "1" | "t" | "true" | "y" | "yes" | "on" => Some(true),
            "0" | "f" | "false" | "n" | "no" | "off" => Some(false),
            _ => None,
        }
    }
}

impl Given {
    /// Reads flags as Go does: with one dash or two, and with the value after `=` or as the next argument. The last one counts.
    pub(super) fn from_arguments(arguments: Vec<OsString>) -> Result<Self, Refusal> {
        let (mut given, mut arguments) = (Self::default(), arguments.into_iter().peekable());
        while let Some(argument) = arguments.next() {
            let Some((name, value)) = split(&argument) else {
                let word = shorten(&argument.to_string_lossy());
                return Err(Refusal(format!("\"{word}\" is not a flag; a switch takes its value after =")));
            };
            let text = match (flags::treatment(&name).ok_or_else(|| unknown(&name))?, value) {
                (_, Some(value)) => value,
                (Treatment::Value, None) => {
                    arguments.next().ok_or_else(|| Refusal(format!("--{name} needs a value")))?
                }
                (Treatment::Switch, None) => "true".into(),
                // etcd takes no other arguments than flags, so a word that follows is a value.
                (Treatment::Ignored | Treatment::Refused(_), None) => {
                    arguments.next_if(|next| split(next).is_none()).unwrap_or_else(|| "true".into())
                }
            };
            given.set(&name, Flag { text, source: format!("--{}", shorten(&name)) });
        }
        Ok(given)
    }

    /// Adds the `ETCD_*` variables, which flags override.
    pub(super) fn add_variables(&mut self, variables: &[(OsString, OsString)]) {
        for (variable, text) in variables.iter().filter(|(_, text)| !text.is_empty()) {
            let variable = variable.to_string_lossy();
            let Some(name) = variable.strip_prefix("ETCD_") else { continue };
            let name = name.to_ascii_lowercase().replace('_', "-");
            if self.flags.contains_key(&name) || COMMANDS.contains(&name.as_str()) {
                self.ignored.push(shorten(&variable));
            } else {
                self.set(&name, Flag { text: text.clone(), source: shorten(&variable) });
            }
        }
    }

    /// An empty value is the same as none.
    pub(super) fn set(&mut self, name: &str, flag: Flag) {
        if flag.text.is_empty() {
            self.flags.remove(name);
        } else {
            self.flags.insert(name.to_owned(), flag);
        }
    }

    /// With a file, etcd ignores all flags and variables.
    pub(super) fn replaced_by(self, mut file: Self) -> Result<Self, Refusal> {
        for (name, flag) in &self.flags {
            let is_restriction = RESTRICTIONS.contains(&name.as_str()) || RESTRICTING_SWITCHES.contains(&name.as_str());
            if is_restriction && file.flags.get(name).is_none_or(|of_file| of_file.text != flag.text) {
                return Err(flag.refusal("this has no effect beside a configuration file; move it into the file"));
            }
        }
        file.ignored.extend(self.finish()?);
        Ok(file)
    }

    pub(super) fn take(&mut self, name: &str) -> Option<Flag> {
        self.flags.remove(name)
    }

    pub(super) fn take_or(&mut self, name: &str, default: impl Into<OsString>) -> Flag {
        self.take(name).unwrap_or_else(|| Flag::default_of(name, default))
    }

    /// Returns the flag if it is turned on.
    pub(super) fn take_if_on(&mut self, name: &str) -> Result<Option<Flag>, Refusal> {
        let Some(flag) = self.take(name) else { return Ok(None) };
        let is_on = flag.as_bool().ok_or_else(|| flag.refusal("expected true or false"))?;
        Ok(is_on.then_some(flag))
    }

    pub(super) fn take_switch(&mut self, name: &str) -> Result<bool, Refusal> {
        Ok(self.take_if_on(name)?.is_some())
    }

    /// etcd makes a certificate only if it was given none.
    pub(super) fn ignore_needless_auto_tls(&mut self) {
        for (switch, certificate) in [("auto-tls", "cert-file"), ("peer-auto-tls", "peer-cert-file")] {
            if self.flags.contains_key(certificate) {
                self.ignored.extend(self.flags.remove(switch).map(|flag| flag.source));
            }
        }
    }

    /// Fails if a flag asks for what raftd does not do.
    pub(super) fn check_refused(&self) -> Result<(), Refusal> {
        let check = |(name, flag): (&String, &Flag)| match flags::treatment(name) {
            Some(Treatment::Refused(advice)) if flag.as_bool() != Some(false) => {
                Err(Refusal(format!("{} is not supported: {advice}", flag.source)))
            }
            _ => Ok(()),
        };
        self.flags.iter().try_for_each(check)
    }

    /// Returns the sources of all flags that have no effect, but not their values: a variable may hold a password.
    pub(super) fn finish(self) -> Result<Vec<String>, Refusal> {
        self.check_refused()?;
        let mut ignored = self.ignored;
        ignored.extend(self.flags.into_values().map(|flag| flag.source));
        ignored.sort();
        Ok(ignored)
    }
}

/// A number with a prefix for its base. For Go's flags and for etcd's YAML, a leading zero means octal.
fn in_other_base(text: &str) -> Option<u64> {
    let rest = text.strip_prefix('0')?;
    let (digits, radix) = match rest.split_at_checked(1)? {
        ("x" | "X", digits) => (digits, 16),
        ("o" | "O", digits) => (digits, 8),
        ("b" | "B", digits) => (digits, 2),
        _ => (rest, 8),
    };
    u64::from_str_radix(digits, radix).ok()
}

/// The name of a flag, and its value if that follows `=`.
fn split(argument: &OsStr) -> Option<(String, Option<OsString>)> {
    let bytes = argument.as_bytes();
    let flag = bytes.strip_prefix(b"--").or_else(|| bytes.strip_prefix(b"-"))?;
    let mut parts = flag.splitn(2, |byte| *byte == b'=');
    let name = parts.next().filter(|name| name.first().is_some_and(u8::is_ascii_alphabetic))?;
    Some((String::from_utf8_lossy(name).into_owned(), parts.next().map(|value| OsStr::from_bytes(value).to_owned())))
}

fn unknown(name: &str) -> Refusal {
    let advice = nearest(name, flags::names().map(str::to_owned)).map_or_else(
        || "raftd's own settings are RAFTD_* variables here".to_owned(),
        |near| format!("did you mean --{near}?"),
    );
    Refusal(format!("--{} is not a flag of etcd; {advice}", shorten(name)))
}
