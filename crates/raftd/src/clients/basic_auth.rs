//! Basic authentication (RFC 7617).

use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::header::HeaderValue;

/// The user and the password in an `Authorization` header; `None` if it has another form.
pub(crate) fn decode(header: &HeaderValue) -> Option<(String, String)> {
    let (_, encoded) =
        header.to_str().ok()?.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("basic"))?;
    let decoded = String::from_utf8(BASE64_STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (user, password) = decoded.split_once(':')?;
    Some((user.to_owned(), password.to_owned()))
}
