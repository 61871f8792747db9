//! The data browser at `/data/`. Its files are in `page/`, and it needs nothing of the node but the HTTP API, `rights` and `redis_data`.

use bytes::Bytes;
use hyper::{Response, StatusCode};

use crate::http::response::{page, response};

/// Its address from the live view. Both pages name all addresses relatively, so that a proxy may serve them below a path.
pub(crate) const LINK: &str = "data/";

const TEMPLATE: &str = include_str!("../../../page/index.html");
const STYLE: &str = include_str!("../../../page/style.css");

macro_rules! modules {
    ($($name:literal),* $(,)?) => { &[$(($name, include_str!(concat!("../../../page/", $name)))),*] };
}

/// The name and the source of each module.
const MODULES: &[(&str, &str)] = modules![
    "api.js",
    "bytes.js",
    "connection.js",
    "deletion.js",
    "diff.js",
    "dom.js",
    "editor.js",
    "history.js",
    "key.js",
    "keyspaces.js",
    "login.js",
    "main.js",
    "redis-key.js",
    "redis.js",
    "table.js",
    "tree.js",
    "value.js",
    "viewer.js",
    "words.js"
];

/// The page, or one of its modules; `None` if there is no such file. `path` is that of the request.
pub(crate) fn file(name: &str, path: &str) -> Option<Response<Bytes>> {
    if name.is_empty() {
        return Some(page(|nonce| {
            let root = if path.ends_with('/') { "../" } else { "./" };
            let document = TEMPLATE
                .replace("{{nonce}}", nonce)
                .replace("{{root}}", root)
                .replace("{{style}}", &[raft_view::STYLE, STYLE].concat());
            let policy = format!(
                "default-src 'none'; script-src 'nonce-{nonce}'; style-src 'nonce-{nonce}'; img-src data:; connect-src 'self'; \
                 base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
            );
            (document, policy)
        }));
    }
    let (_, source) = MODULES.iter().find(|(known, _)| *known == name)?;
    Some(response(StatusCode::OK, "text/javascript; charset=utf-8", Bytes::from_static(source.as_bytes())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_module_is_served_and_none_turns_text_into_markup() {
        for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/page")).unwrap() {
            let name = entry.unwrap().file_name().into_string().unwrap();
            assert_eq!(file(&name, "").is_some(), name.ends_with(".js"), "{name}");
        }
        assert!(MODULES.iter().all(|(_, source)| !source.contains("HTML =") && !source.contains("HTML(")));
    }
}
