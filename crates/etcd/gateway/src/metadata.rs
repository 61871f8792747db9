//! The headers of a call that mean something to the gateway.

use hyper::header::{HeaderMap, HeaderValue};

/// The names of a token, in the order in which they count.
const TOKENS: [&str; 3] = ["token", "grpc-metadata-token", "authorization"];

#[derive(Debug, Default)]
pub(crate) struct Metadata<'a> {
    tokens: [Option<&'a HeaderValue>; TOKENS.len()],
    pub(crate) timeout: Option<&'a HeaderValue>,
    /// Whether the client would rather fail than wait for a leader.
    pub(crate) needs_leader: bool,
    is_forwarded: bool,
    is_websocket: bool,
}

impl<'a> Metadata<'a> {
    /// A call has a handful of headers. One pass over them is quicker than parsing and hashing each wanted name.
    pub(crate) fn of(headers: &'a HeaderMap) -> Self {
        let mut found = Self::default();

        for (name, value) in headers {
            match name.as_str() {
                "grpc-timeout" => _ = found.timeout.get_or_insert(value),
                "hasleader" | "grpc-metadata-hasleader" => found.needs_leader |= value == "true",
                "x-forwarded-for" => found.is_forwarded = true,
                "sec-websocket-key" => found.is_websocket = true,
                other => {
                    if let Some((_, token)) = TOKENS.iter().zip(&mut found.tokens).find(|(name, _)| **name == other) {
                        token.get_or_insert(value);
                    }
                }
            }
        }

        found
    }

    pub(crate) fn token(&self) -> Option<&'a str> {
        let token = self.tokens.into_iter().flatten().next().filter(|token| !token.is_empty())?;
        Some(token.to_str().unwrap_or_default())
    }

    /// A proxy such as Traefik discards the rest of a request once the response has begun, and then aborts the response too.
    pub(crate) const fn may_be_half_duplex(&self) -> bool {
        self.is_forwarded && !self.is_websocket
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &'static str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (name.parse().unwrap(), HeaderValue::from_static(value))).collect()
    }

    #[test]
    fn a_token_of_etcd_goes_before_the_credentials_of_a_proxy_in_any_order() {
        let (own, foreign) = (("token", "own"), ("authorization", "Basic abc"));

        assert_eq!(Metadata::of(&headers(&[own, foreign])).token(), Some("own"));
        assert_eq!(Metadata::of(&headers(&[foreign, own, ("token", "later")])).token(), Some("own"));
        assert_eq!(Metadata::of(&headers(&[foreign])).token(), Some("Basic abc"));
        assert_eq!(Metadata::of(&headers(&[("token", "")])).token(), None);
    }
}
