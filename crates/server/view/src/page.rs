//! The page as one HTML document. Its files are in `page/`.
//!
//! The scripts are ES modules that import each other as `#name`. An import map resolves each name to a `data:` URL with
//! the module's source, so the files need no build step, and the document needs no other file.

use std::fmt::Write;

use crate::event::{Event, to_lines};

const TEMPLATE: &str = include_str!("../page/index.html");
/// The page's style sheet, for other pages of the same server.
pub const STYLE: &str = concat!(include_str!("../page/style.css"), include_str!("../page/screens.css"));

macro_rules! modules {
    ($($name:literal),* $(,)?) => { &[$(($name, include_str!(concat!("../page/", $name, ".js")))),*] };
}

/// The name and the source of each module.
const MODULES: &[(&str, &str)] = modules![
    "draw/client",
    "draw/contents",
    "draw/dom",
    "draw/layout",
    "draw/logs",
    "draw/ring",
    "draw/shapes",
    "draw/timeline",
    "draw/traffic",
    "input",
    "live/choices",
    "live/cluster",
    "live/control",
    "live/faults",
    "live/feed",
    "live/links",
    "live/nodes",
    "live/offers",
    "live/page",
    "live/panel",
    "live/readings",
    "live/remote",
    "live/save",
    "live/source",
    "live/write",
    "main",
    "model/clocks",
    "model/columns",
    "model/film",
    "model/following",
    "model/format",
    "model/history",
    "model/log",
    "model/messages",
    "model/motion",
    "model/player",
    "model/progress",
    "model/recording",
    "model/sorted",
    "model/world",
    "model/writes",
    "stories/elections",
    "stories/guide",
    "stories/membership",
    "stories/partitions",
    "stories/shelf",
    "stories/stage",
    "stories/write",
    "text/code",
    "text/commands",
    "text/elections",
    "text/explanations",
    "text/fates",
    "text/faults",
    "text/markup",
    "text/narrator",
    "text/replication",
    "text/requests",
    "text/sources",
    "text/summary",
    "text/words",
    "view",
];

/// The modules that only the playground has.
const PLAYGROUND_MODULES: &[(&str, &str)] = modules![
    "course/elections",
    "course/failures",
    "course/lesson",
    "course/lessons",
    "course/logs",
    "course/majorities",
    "course/roles",
    "playground/challenges",
    "playground/clock",
    "playground/damage",
    "playground/engine",
    "playground/excerpts",
    "playground/link",
    "playground/page",
    "playground/responses",
    "playground/rules",
    "playground/rust",
    "playground/script",
    "playground/simulation",
];

/// A file has no secret for a nonce. The policy still keeps the page from loading or sending anything.
const PLAYGROUND_NONCE: &str = "playground";

/// What differs between the pages.
#[derive(Default)]
struct Parts<'a> {
    title: &'a str,
    nonce: &'a str,
    /// Markup for the head, and for the place beside the title.
    head: &'a str,
    link: &'a str,
    events: &'a str,
    more_modules: &'a [(&'a str, &'a str)],
}

/// Returns the page that shows the cluster of the server that serves it. Serve it with the
/// [`content_security_policy`] for the same `nonce`.
#[must_use]
pub fn live_page(nonce: &str) -> String {
    live_page_with_link(nonce, None)
}

/// The same, with the name and the address of another page beside its title. That opens in a new tab, so this one keeps its events
/// and the fault controls in its address.
#[must_use]
pub fn live_page_with_link(nonce: &str, link: Option<(&str, &str)>) -> String {
    let anchor = |(name, address)| {
        format!("<a class=\"soft\" href=\"{}\" target=\"_blank\">{}</a>", escape_html(address), escape_html(name))
    };
    let link = &link.map(anchor).unwrap_or_default();
    document(&Parts { title: "Raft in slow motion", nonce, link, ..Parts::default() })
}

/// Returns the `Content-Security-Policy` of [`live_page`]. `nonce` is base64, and random for each response.
///
/// The page may connect to any host: members can be added while it is open.
#[must_use]
pub fn content_security_policy(nonce: &str) -> String {
    format!(
        "default-src 'none'; script-src 'nonce-{nonce}'; style-src 'nonce-{nonce}'; img-src data:; \
         connect-src http: https:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    )
}

/// Returns a self-contained page that plays `events`. Those of each server must be in order.
///
/// A note that begins with `VIOLATION ` gets a shortcut beside the title.
#[must_use]
pub fn recording_page(title: &str, events: &[Event]) -> String {
    // The line break distinguishes a recording without events from a live page.
    let events = &format!("\n{}", escape_json(&to_lines(events)));
    document(&Parts { title, events, ..Parts::default() })
}

/// Returns a self-contained page that runs a cluster itself. `page/playground/page.js` describes `cluster`.
#[must_use]
pub fn playground_page(cluster: &serde_json::Value) -> String {
    let nonce = PLAYGROUND_NONCE;
    let head = &format!(
        "\n<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; \
         script-src 'nonce-{nonce}' 'wasm-unsafe-eval' data:; style-src 'nonce-{nonce}'; img-src data:; \
         base-uri 'none'; form-action 'none'\">\n\
         <script id=\"cluster\" type=\"application/json\">{}</script>",
        escape_json(&cluster.to_string())
    );
    document(&Parts { title: "Raft playground", nonce, head, more_modules: PLAYGROUND_MODULES, ..Parts::default() })
}

/// JSON has a `<` only in strings. Without one, nothing can end a script element or start a comment.
fn escape_json(json: &str) -> String {
    json.replace('<', "\\u003c")
}

/// Fills the template in one pass, so that a value is never searched for placeholders.
fn document(&Parts { title, nonce, head, link, events, more_modules }: &Parts<'_>) -> String {
    let (title, nonce) = (escape_html(title), escape_html(nonce));
    let sources: usize = MODULES.iter().map(|(_, source)| source.len()).sum();
    // A server makes one for each request, so it is allocated once. Escapes add less than a quarter to the sources.
    let mut document = String::with_capacity(TEMPLATE.len() + STYLE.len() + sources * 5 / 4 + events.len());
    for part in TEMPLATE.split("{{") {
        let (name, rest) = part.split_once("}}").unwrap_or(("", part));
        match name {
            "title" => document.push_str(&title),
            "nonce" => document.push_str(&nonce),
            "head" => document.push_str(head),
            "link" => document.push_str(link),
            "style" => document.push_str(STYLE),
            "imports" => write_import_map(more_modules, &mut document),
            "events" => document.push_str(events),
            _ => assert!(name.is_empty(), "the template has the unknown placeholder {name}"),
        }
        document.push_str(rest);
    }
    document
}

fn write_import_map(more_modules: &[(&str, &str)], out: &mut String) {
    out.push_str("{\"imports\":{");
    for (place, (name, source)) in MODULES.iter().chain(more_modules).enumerate() {
        out.extend([if place == 0 { "\n\"#" } else { ",\n\"#" }, name, "\":\""]);
        write_data_url(source, out);
        out.push('"');
    }
    out.push_str("\n}}");
}

/// Encodes what has a meaning in a URL, in a JSON string or in a script element.
fn write_data_url(source: &str, out: &mut String) {
    out.push_str("data:text/javascript;charset=utf-8,");
    for byte in source.bytes() {
        if (b' '..=b'~').contains(&byte) && !b"%#?\"\\<".contains(&byte) {
            out.push(char::from(byte));
        } else {
            write!(out, "%{byte:02X}").expect("only memory is written to");
        }
    }
}

fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::event::{Kind, from_lines};

    const HOSTILE: &str = "</script><!--<script>\"&{{events}}";

    fn events_in(page: &str) -> &str {
        let (_, rest) = page.split_once("type=\"application/x-ndjson\">").unwrap();
        rest.split_once("</script>").unwrap().0
    }

    fn scripts_in(directory: &Path, prefix: &str) -> Vec<String> {
        let entries = std::fs::read_dir(directory).unwrap().map(Result::unwrap);
        let scripts = entries.flat_map(|entry| {
            let name = format!("{prefix}{}", entry.file_name().to_str().unwrap());
            if entry.path().is_dir() {
                scripts_in(&entry.path(), &format!("{name}/"))
            } else {
                name.strip_suffix(".js").map(str::to_owned).into_iter().collect()
            }
        });
        scripts.collect()
    }

    #[test]
    fn every_module_is_embedded() {
        let mut files = scripts_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("page"), "");
        files.sort();
        let mut embedded: Vec<_> = MODULES.iter().chain(PLAYGROUND_MODULES).map(|(name, _)| *name).collect();
        embedded.sort_unstable();
        assert_eq!(files, embedded);
    }

    #[test]
    fn the_import_map_is_json_that_cannot_end_its_element() {
        let (mut text, mut url) = (String::new(), String::new());
        write_import_map(&[], &mut text);
        let map: serde_json::Value = serde_json::from_str(&text).unwrap();
        assert_eq!(map["imports"].as_object().unwrap().len(), MODULES.len());
        assert!(!text.contains('<'));
        write_data_url("a <\"#%\\?\n§", &mut url);
        assert_eq!(url, "data:text/javascript;charset=utf-8,a %3C%22%23%25%5C%3F%0A%C2%A7");
    }

    #[test]
    fn the_live_page_runs_only_by_its_nonce() {
        let page = live_page("bm9uY2U=");
        assert_eq!(page.matches(" nonce=\"bm9uY2U=\"").count(), 3, "the style, the import map and the first module");
        assert_eq!(events_in(&page), "");
        let policy = content_security_policy("bm9uY2U=");
        assert!(policy.contains("script-src 'nonce-bm9uY2U=';"), "{policy}");
        assert!(policy.contains("frame-ancestors 'none'"), "{policy}");
    }

    #[test]
    fn hostile_text_stays_text() {
        let events = [Event { t: 1, node: 1, kind: Kind::Note { text: HOSTILE.to_owned() } }];
        let page = recording_page(HOSTILE, &events);
        assert_eq!(from_lines(events_in(&page).as_bytes()).unwrap(), events);
        assert!(page.contains("<title>&lt;/script&gt;&lt;!--&lt;script&gt;&quot;&amp;{{events}}</title>"));
        assert!(!page.contains("<!--"));
        assert_eq!(page.matches("<script").count(), live_page("").matches("<script").count());
    }

    #[test]
    fn an_empty_recording_is_not_a_live_page() {
        assert_eq!(events_in(&recording_page("empty", &[])), "\n");
    }
}
