//! Basic authentication (RFC 7617).

use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::header::HeaderValue;
use kv_client::{Credentials, Password};

/// The credentials in an `Authorization` header, if there is one.
///
/// # Errors
/// Says what the header must be.
pub(super) fn credentials(authorization: Option<&HeaderValue>) -> Result<Option<Credentials>, &'static str> {
    let invalid = "invalid Authorization; expected Basic, with user and password";
    authorization.map(|header| decode(header).ok_or(invalid)).transpose()
}

fn decode(header: &HeaderValue) -> Option<Credentials> {
    let (_, encoded) =
        header.to_str().ok()?.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("basic"))?;
    let decoded = String::from_utf8(BASE64_STANDARD.decode(encoded.trim()).ok()?).ok()?;
    let (user, password) = decoded.split_once(':')?;
    Some(Credentials::new(user, Password::new(password).ok()?))
}
