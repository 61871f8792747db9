//! How commands show the expiry of a key.

use kv_client::Expiry;

use super::json::{Json, joined, json, optional};

/// Returns a text such as `expires in 9.2 s`.
pub(crate) fn expiry_text(expiry: Expiry) -> String {
    let left = match expiry.left_ms {
        ms @ 0..1_000 => format!("{ms} ms"),
        ms @ 1_000..60_000 => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
        ms @ 60_000..3_600_000 => format!("{} min {} s", ms / 60_000, ms % 60_000 / 1_000),
        ms => format!("{} h {} min", ms / 3_600_000, ms % 3_600_000 / 60_000),
    };
    let lease = expiry.lease.map_or_else(String::new, |id| format!(" with lease {id}"));
    format!("expires in {left}{lease}")
}

pub(crate) fn expiry_fields(expiry: Option<Expiry>) -> Json {
    let Some(expiry) = expiry else { return Json::Null };
    joined([json!({"expires_in_ms": expiry.left_ms}), optional("lease", expiry.lease.map(|id| id.to_string()))])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expiry_is_shown_in_fitting_units() {
        for (left_ms, text) in [(999, "999 ms"), (61_500, "1 min 1 s"), (90_000_000, "25 h 0 min")] {
            assert_eq!(expiry_text(Expiry::new(left_ms, None)), format!("expires in {text}"));
        }
    }
}
