//! A row of the table of settings, and the macro that turns the table into code.

use super::syntax::Kind;

/// The prefix of our environment variables.
pub(super) const VARIABLE_PREFIX: &str = "RAFTD_";

/// What flags, variables, the file and the help need to know about a setting.
#[derive(Clone, Copy, Debug)]
pub(super) struct Row {
    /// The name of the flag, without its dashes, and of the key in the file.
    pub(super) name: &'static str,
    pub(super) help: &'static str,
    pub(super) kind: Kind,
    /// What stands for the value in `--help`.
    pub(super) placeholder: &'static str,
    pub(super) presence: Presence,
    /// The settings without which this one would be ignored, and would leave open what the operator means to close.
    pub(super) needs: &'static [&'static str],
    /// A variable that other programs read as well, or that holds a secret. It replaces both the `RAFTD_*` variable and the flag.
    pub(super) shared_variable: Option<&'static str>,
}

/// What happens if no source sets a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    /// The configuration is rejected.
    Required,
    /// The field is `None`, empty or false.
    Optional,
    /// This text is parsed instead.
    Default(&'static str),
}

impl Row {
    pub(super) const fn default(&self) -> Option<&'static str> {
        match self.presence {
            Presence::Default(text) => Some(text),
            Presence::Required | Presence::Optional => None,
        }
    }

    pub(super) const fn has_flag(&self) -> bool {
        self.shared_variable.is_none()
    }

    pub(super) fn variable(&self) -> String {
        match self.shared_variable {
            Some(variable) => variable.to_owned(),
            None => format!("{VARIABLE_PREFIX}{}", self.name.replace('-', "_").to_ascii_uppercase()),
        }
    }
}

/// Expands the table of settings into three items: `Settings`, with a typed field for each row; `TABLE`, with the
/// [`Row`] of each under the same name; and `ROWS`, which lists the rows in order.
macro_rules! settings {
    ($(
        $(#[doc = $help:literal])+
        $field:ident: $type:ty = $name:literal, $syntax:ident $(in $range:expr)?, $presence:ident $(($default:literal))?
            $(, needs [$($needed:literal),+])? $(, variable $variable:literal)?;
    )+) => {
        /// The value of every setting, each valid in isolation.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub(crate) struct Settings {
            $( $(#[doc = $help])+ pub(crate) $field: $type, )+
        }

        impl Settings {
            /// Parses every value, and checks its range. The required settings must be present.
            pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, Invalid> {
                Ok(Self {$(
                    $field: {
                        let value = reader.read(&TABLE.$field, &syntax::$syntax)?;
                        $( reader.check_range(&TABLE.$field, &syntax::$syntax, value.as_ref(), &($range))?; )?
                        settings!(@field $presence, value)
                    },
                )+})
            }
        }

        /// The type of [`TABLE`].
        pub(super) struct Table {
            $( pub(super) $field: Row, )+
        }

        /// The rows by name.
        pub(super) const TABLE: Table = Table {$(
            $field: Row {
                name: $name,
                help: concat!($($help),+).trim_ascii_start(),
                kind: syntax::$syntax.kind,
                placeholder: syntax::$syntax.placeholder,
                presence: Presence::$presence $(($default))?,
                needs: &[$($($needed),+)?],
                shared_variable: settings!(@option $($variable)?),
            },
        )+};

        /// The rows in order.
        pub(super) const ROWS: &[Row] = &[$(TABLE.$field),+];

        /// For each row that has a range, its ends as a user would write them.
        #[cfg(test)]
        pub(super) fn ranges() -> BTreeMap<&'static str, [String; 2]> {
            BTreeMap::from([$($(
                ($name, [($range).start(), ($range).end()].map(syntax::$syntax.print)),
            )?)+])
        }
    };
    (@field Optional, $value:ident) => { $value.map(Into::into).unwrap_or_default() };
    (@field $presence:ident, $value:ident) => { $value.expect("a setting that is not optional has a value") };
    (@option) => { None };
    (@option $value:literal) => { Some($value) };
}

pub(super) use settings;
