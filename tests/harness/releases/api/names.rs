//! The public paths of the items of a crate, which may differ from where they are defined.

use std::collections::{BTreeMap, BTreeSet};

use rustdoc_types::{Crate, Id, Item, ItemEnum, Module, Use};

/// Items of other projects: the path of their definition, and their public path.
const ELSEWHERE: &[(&str, &str)] = &[
    ("bytes::bytes::Bytes", "bytes::Bytes"),
    ("bytes::bytes_mut::BytesMut", "bytes::BytesMut"),
    ("clap_builder::Error", "clap::Error"),
    ("clap_builder::builder::command::Command", "clap::Command"),
    ("clap_builder::derive::Args", "clap::Args"),
    ("clap_builder::derive::CommandFactory", "clap::CommandFactory"),
    ("clap_builder::derive::FromArgMatches", "clap::FromArgMatches"),
    ("clap_builder::derive::Parser", "clap::Parser"),
    ("clap_builder::derive::Subcommand", "clap::Subcommand"),
    ("clap_builder::derive::ValueEnum", "clap::ValueEnum"),
    ("http::header::map::HeaderMap", "hyper::HeaderMap"),
    ("http::request::Parts", "hyper::http::request::Parts"),
    ("http::response::Response", "hyper::Response"),
    ("http::status::StatusCode", "hyper::StatusCode"),
    ("http_body::Body", "hyper::body::Body"),
    ("hyper::body::incoming::Incoming", "hyper::body::Incoming"),
    ("postcard::error::Error", "postcard::Error"),
    ("prost::message::Message", "prost::Message"),
    ("serde_core::de::Deserialize", "serde::Deserialize"),
    ("serde_core::de::DeserializeOwned", "serde::de::DeserializeOwned"),
    ("serde_core::ser::Serialize", "serde::Serialize"),
    ("serde_json::value::Value", "serde_json::Value"),
    ("std::os::unix::net::listener::UnixListener", "std::os::unix::net::UnixListener"),
    ("tokio::io::async_read::AsyncRead", "tokio::io::AsyncRead"),
    ("tokio::io::async_write::AsyncWrite", "tokio::io::AsyncWrite"),
    ("tokio::io::split::ReadHalf", "tokio::io::ReadHalf"),
    ("tokio::net::tcp::split_owned::OwnedWriteHalf", "tokio::net::tcp::OwnedWriteHalf"),
    ("tokio::net::tcp::stream::TcpStream", "tokio::net::TcpStream"),
    ("tokio::runtime::runtime::Runtime", "tokio::runtime::Runtime"),
    ("tokio::sync::broadcast::Receiver", "tokio::sync::broadcast::Receiver"),
    ("tokio::sync::mpsc::bounded::Receiver", "tokio::sync::mpsc::Receiver"),
    ("tokio::sync::mpsc::bounded::Sender", "tokio::sync::mpsc::Sender"),
    ("tokio::sync::oneshot::Sender", "tokio::sync::oneshot::Sender"),
    ("tokio::sync::watch::Receiver", "tokio::sync::watch::Receiver"),
    ("tokio_util::codec::decoder::Decoder", "tokio_util::codec::Decoder"),
    ("tokio_util::codec::encoder::Encoder", "tokio_util::codec::Encoder"),
    ("tokio_util::codec::framed::Framed", "tokio_util::codec::Framed"),
    ("tokio_util::sync::cancellation_token::CancellationToken", "tokio_util::sync::CancellationToken"),
    ("tracing_subscriber::filter::directive::ParseError", "tracing_subscriber::filter::ParseError"),
];

/// Items that need no path, for shorter lines.
const PRELUDE: &[&str] = &[
    "std::boxed::Box",
    "std::clone::Clone",
    "std::cmp::Eq",
    "std::cmp::Ord",
    "std::cmp::PartialEq",
    "std::cmp::PartialOrd",
    "std::convert::From",
    "std::convert::Into",
    "std::default::Default",
    "std::iter::IntoIterator",
    "std::iter::Iterator",
    "std::marker::Copy",
    "std::marker::Send",
    "std::marker::Sync",
    "std::marker::Unpin",
    "std::ops::Fn",
    "std::ops::FnMut",
    "std::ops::FnOnce",
    "std::option::Option",
    "std::result::Result",
    "std::string::String",
    "std::vec::Vec",
];

/// An item at a public path.
#[derive(Debug)]
pub(super) struct Public<'a> {
    pub(super) path: String,
    /// `None` if another crate defines it.
    pub(super) item: Option<&'a Item>,
}

/// The public paths of the items of some crates, by the path of their definition.
#[derive(Debug)]
pub(super) struct Names {
    crates: BTreeSet<String>,
    paths: BTreeMap<String, String>,
}

impl Names {
    pub(super) fn of(crates: &[Crate]) -> Self {
        let mut paths: BTreeMap<String, String> = BTreeMap::new();
        for krate in crates {
            for Public { path, item } in public(krate) {
                let Some(defined) = item.and_then(|item| krate.paths.get(&item.id)) else { continue };
                let name = paths.entry(defined.path.join("::")).or_insert_with(|| path.clone());
                if path.matches("::").count() < name.matches("::").count() {
                    *name = path;
                }
            }
        }
        Self { crates: crates.iter().map(|krate| root(krate).to_owned()).collect(), paths }
    }

    /// The public path of an item; `None` if it is private.
    ///
    /// # Panics
    /// If it belongs to another project and is not in [`ELSEWHERE`].
    pub(super) fn name(&self, krate: &Crate, id: Id) -> Option<String> {
        let defined = &krate.paths.get(&id)?.path;
        let (first, path) = (defined.first()?, defined.join("::"));
        if self.crates.contains(first) {
            return self.paths.get(&path).cloned();
        }
        if let Some((_, public)) = ELSEWHERE.iter().find(|(defined, _)| *defined == path) {
            return Some((*public).to_owned());
        }
        // The standard library defines `Vec` in `alloc::vec`, and `Iterator` in `core::iter::traits::iterator`.
        if let ("core" | "alloc" | "std", [_, module, .., last]) = (first.as_str(), &**defined) {
            let path = format!("std::{module}::{last}");
            return Some(if PRELUDE.contains(&&*path) { last.clone() } else { path });
        }
        panic!("add the public path of {path} to ELSEWHERE")
    }
}

/// The name of a crate in paths.
pub(super) fn root(krate: &Crate) -> &str {
    let root = krate.index.get(&krate.root).and_then(|root| root.name.as_deref());
    root.expect("rustdoc names the crate it describes")
}

/// All public items of a crate, in the order of its modules.
pub(super) fn public(krate: &Crate) -> Vec<Public<'_>> {
    let mut found = Vec::new();
    if let Some(ItemEnum::Module(module)) = krate.index.get(&krate.root).map(|root| &root.inner) {
        visit(krate, module, root(krate), &mut found);
    }
    found
}

fn visit<'a>(krate: &'a Crate, module: &'a Module, path: &str, found: &mut Vec<Public<'a>>) {
    for item in module.items.iter().filter_map(|id| krate.index.get(id)) {
        if let ItemEnum::Use(Use { name, id, is_glob, .. }) = &item.inner {
            let target = id.and_then(|id| krate.index.get(&id));
            match target.map(|target| &target.inner) {
                Some(ItemEnum::Module(module)) if *is_glob => visit(krate, module, path, found),
                _ => add(krate, target, format!("{path}::{name}"), found),
            }
        } else if let Some(name) = &item.name {
            add(krate, Some(item), format!("{path}::{name}"), found);
        }
    }
}

fn add<'a>(krate: &'a Crate, item: Option<&'a Item>, path: String, found: &mut Vec<Public<'a>>) {
    if let Some(ItemEnum::Module(module)) = item.map(|item| &item.inner) {
        visit(krate, module, &path, found);
    } else {
        found.push(Public { path, item });
    }
}
