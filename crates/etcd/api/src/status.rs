//! Errors, in the trailers of gRPC and in JSON.

use std::borrow::Cow;

use hyper::StatusCode;
use hyper::header::{HeaderMap, HeaderName, HeaderValue};

pub(crate) const GRPC_STATUS: HeaderName = HeaderName::from_static("grpc-status");
const GRPC_MESSAGE: HeaderName = HeaderName::from_static("grpc-message");

/// The codes of gRPC that etcd uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "they are gRPC's, and documented there")]
pub enum Code {
    Unknown = 2,
    InvalidArgument = 3,
    NotFound = 5,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    FailedPrecondition = 9,
    OutOfRange = 11,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    Unauthenticated = 16,
}

/// Each code, and its status in the JSON form.
const CODES: [(Code, StatusCode); 11] = [
    (Code::Unknown, StatusCode::INTERNAL_SERVER_ERROR),
    (Code::InvalidArgument, StatusCode::BAD_REQUEST),
    (Code::NotFound, StatusCode::NOT_FOUND),
    (Code::PermissionDenied, StatusCode::FORBIDDEN),
    (Code::ResourceExhausted, StatusCode::TOO_MANY_REQUESTS),
    (Code::FailedPrecondition, StatusCode::BAD_REQUEST),
    (Code::OutOfRange, StatusCode::BAD_REQUEST),
    (Code::Unimplemented, StatusCode::NOT_IMPLEMENTED),
    (Code::Internal, StatusCode::INTERNAL_SERVER_ERROR),
    (Code::Unavailable, StatusCode::SERVICE_UNAVAILABLE),
    (Code::Unauthenticated, StatusCode::UNAUTHORIZED),
];

/// Why a call has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Status {
    /// The class.
    pub code: Code,
    /// The reason. Clients compare those that begin with `etcdserver: ` to the letter.
    pub message: Cow<'static, str>,
}

impl Status {
    /// An error with this code and reason.
    pub fn new(code: Code, message: impl Into<Cow<'static, str>>) -> Self {
        Self { code, message: message.into() }
    }

    /// The trailers that end a call with this result.
    pub fn trailers(result: Result<(), &Self>) -> HeaderMap {
        let Err(Self { code, message }) = result else {
            return HeaderMap::from_iter([(GRPC_STATUS, HeaderValue::from_static("0"))]);
        };
        let escape = |byte| match byte {
            b' '..=b'$' | b'&'..=b'~' => char::from(byte).to_string(),
            _ => format!("%{byte:02X}"),
        };
        let message = HeaderValue::try_from(message.bytes().map(escape).collect::<String>()).expect("it is ASCII");
        HeaderMap::from_iter([(GRPC_STATUS, (*code as u16).into()), (GRPC_MESSAGE, message)])
    }

    /// The result in trailers, or in the headers of a call that has failed at once; `None` if they have none.
    pub(crate) fn of_trailers(trailers: &HeaderMap) -> Option<Result<(), Self>> {
        let number: u16 = trailers.get(GRPC_STATUS)?.to_str().ok()?.parse().ok()?;
        if number == 0 {
            return Some(Ok(()));
        }
        let code = CODES.iter().map(|(code, _)| *code).find(|code| *code as u16 == number).unwrap_or(Code::Unknown);
        let mut parts = trailers.get(GRPC_MESSAGE).and_then(|text| text.to_str().ok()).unwrap_or_default().split('%');
        let mut message = parts.next().unwrap_or_default().as_bytes().to_vec();
        for (digits, rest) in parts.filter_map(|part| part.split_at_checked(2)) {
            message.extend(u8::from_str_radix(digits, 16).into_iter().chain(rest.bytes()));
        }
        Some(Err(Self::new(code, String::from_utf8_lossy(&message).into_owned())))
    }

    /// The status of its response in JSON.
    pub fn http_status(&self) -> StatusCode {
        CODES
            .iter()
            .find(|(code, _)| *code == self.code)
            .map_or(StatusCode::INTERNAL_SERVER_ERROR, |(_, status)| *status)
    }

    /// The body of that response, with the fields of etcd 3.5 and of 3.6.
    pub fn to_json(&self) -> String {
        serde_json::json!({ "error": self.message, "code": self.code as u16, "message": self.message, "details": [] })
            .to_string()
    }

    /// The last line of a stream in JSON.
    pub fn to_json_line(&self) -> String {
        let (code, status) = (self.code as u16, self.http_status());
        let error = serde_json::json!({
            "grpc_code": code,
            "code": code,
            "http_code": status.as_u16(),
            "message": self.message,
            "http_status": status.canonical_reason(),
        });
        format!("{{\"error\":{error}}}\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_text_passes_through_trailers() {
        let status = Status::new(Code::OutOfRange, "100 % of §\r\n");
        let trailers = Status::trailers(Err(&status));
        assert_eq!(trailers[GRPC_MESSAGE], "100 %25 of %C2%A7%0D%0A");
        assert_eq!(Status::of_trailers(&trailers), Some(Err(status)));
        assert_eq!(Status::of_trailers(&Status::trailers(Ok(()))), Some(Ok(())));
    }
}
