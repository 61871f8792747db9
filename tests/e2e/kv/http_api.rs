//! The HTTP API under `/kv/`, with real servers. `tests/view` has the data browser, which uses it.

use std::collections::BTreeMap;
use std::io::BufRead;

use raftd_tests::http::{Response, request, request_streaming};
use raftd_tests::patience::until;
use raftd_tests::shorthand::{done, text};
use raftd_tests::{Cluster, Ctl};
use serde_json::{Value, json};

use crate::security::users::{basic, secured, user};

/// Sends `METHOD TARGET`, where the target is relative to `/kv/`.
fn call(address: &str, line: &str, headers: &[&str], body: &[u8]) -> Response {
    let (method, target) = line.split_once(' ').unwrap();
    request(address, method, &format!("/kv/{target}"), headers, body).unwrap()
}

#[track_caller]
fn page(address: &str, target: &str, headers: &[&str]) -> Value {
    let response = call(address, &format!("GET {target}"), headers, b"");
    assert_eq!(response.status, 200, "{response:?}");
    response.json()
}

/// The names of all entries of a listing, each folder with the number of its keys.
fn names(address: &str, target: &str, headers: &[&str]) -> Vec<String> {
    let (mut names, mut rest) = (Vec::new(), String::new());
    loop {
        let page = page(address, &format!("{target}{rest}"), headers);
        let name = |item: &Value| {
            item["key"]
                .as_str()
                .map_or_else(|| format!("{} {}", item["prefix"].as_str().unwrap(), item["keys"]), str::to_owned)
        };
        names.extend(page["items"].as_array().unwrap().iter().map(name));
        let Some(next) = page["next"].as_str() else { return names };
        rest = format!("&from={}&rev={}", next.replace('\0', "%00"), page["revision"]);
    }
}

fn fill(ctl: &Ctl, keys: impl IntoIterator<Item = impl AsRef<str>>) {
    let lines: String = keys.into_iter().map(|key| json!({"key": key.as_ref(), "value": "v"}).to_string()).collect();
    ctl.run_with_input(&["import", "file", "-"], lines.as_bytes()).done();
}

#[test]
fn a_value_is_the_body_whatever_its_bytes_and_is_never_served_as_a_page() {
    let cluster = Cluster::start(3);
    let [one, other] = [1, 2].map(|id| cluster.address(id));
    let large = vec![0xFF; kv_store::ops::MAX_PUT_BYTES];
    for (value, media_type) in [
        (&b"<script>alert(1)</script>"[..], "text/plain; charset=utf-8"),
        (b"", "text/plain; charset=utf-8"),
        (&large, "application/octet-stream"),
    ] {
        let put = call(&one, "PUT a/%FF.html", &["Content-Type: text/html"], value);
        let got = call(&other, "GET a/%FF.html", &["Accept: text/html"], b"");
        assert!(got.status == 200 && got.body == value, "{put:?}");
        assert_eq!((got.header("etag"), got.header("content-type")), (put.header("etag"), media_type));
        assert_eq!(put.header("etag"), format!("\"{}\"", put.json()["revision"]));
        assert!(
            got.header("x-content-type-options") == "nosniff"
                && got.header("content-security-policy").ends_with("sandbox")
        );
    }
    let head = call(&other, "HEAD a/%FF.html", &[], b"");
    assert_eq!((head.header("content-length"), head.header("raftd-version"), head.body.len()), ("1572864", "3", 0));
    let announced = request(&one, "PUT", "/kv/a", &["Content-Length: 1572865", "Expect: 100-continue"], b"").unwrap();
    assert_eq!((announced.status, &announced.json()["error"]), (413, &json!("too_large")));
    let deleted = call(&one, "DELETE a/%FF.html", &[], b"").json()["revision"].as_u64().unwrap();
    let statuses = ["GET a/%FF.html", "DELETE a/%FF.html", "POST a", "GET a?rev=99", "PUT a?ttl=keep"]
        .map(|line| call(&one, line, &[], b"").status);
    assert_eq!(statuses, [404, 404, 405, 400, 404]);
    assert_eq!(
        call(&other, &format!("GET a/%FF.html?rev={}", deleted - 3), &[], b"").body,
        b"<script>alert(1)</script>"
    );
    done(&cluster.ctl(), &format!("compact {deleted}"));
    let compacted = call(&one, "GET a?rev=2", &[], b"");
    assert_eq!((compacted.status, &compacted.json()["oldest"]), (410, &json!(deleted)));
}

#[test]
fn a_conditional_write_happens_only_if_its_condition_holds() {
    let cluster = Cluster::start(1);
    let address = cluster.address(1);
    let status = |line, condition: &str| call(&address, line, &[condition], b"").status;
    assert_eq!(
        [status("PUT a", "If-Match: *"), status("PUT a", "If-Match: \"0\""), status("DELETE a", "If-Match: *")],
        [412; 3]
    );
    for (condition, wanted) in [
        ("If-None-Match: *", 200),
        ("If-None-Match: *", 412),
        ("If-Match: \"999\"", 412),
        ("If-Match: \"NOW\"", 200),
        ("If-Match: NOW", 200),
        ("If-Match: \"999\", W/\"NOW\"", 200),
        ("If-None-Match: \"NOW\"", 412),
        ("If-Match: *", 200),
        ("If-Match: green", 400),
    ] {
        let before = cluster.ctl().run(&["get", "a"]).json()["mod_revision"].clone();
        assert_eq!(status("PUT a", &condition.replace("NOW", &before.to_string())), wanted, "{condition}");
        assert_eq!(done(&cluster.ctl(), "get a")["mod_revision"] != before, wanted == 200, "{condition}");
    }
    let tag = call(&address, "GET a", &[], b"").header("etag").to_owned();
    assert_eq!([status("GET a", &format!("If-None-Match: {tag}")), status("GET a", "If-Match: 1")], [304, 412]);
    assert_eq!([status("DELETE a", "If-Match: 1"), status("DELETE a", &format!("If-Match: {tag}"))], [412, 200]);
}

#[test]
fn a_key_expires_unless_a_write_removes_its_ttl() {
    let cluster = Cluster::start(1);
    let address = cluster.address(1);
    let ttl_after = |line| {
        assert_eq!(call(&address, line, &[], b"1").status, 200);
        call(&address, "GET a", &[], b"").header("raftd-ttl-ms").parse::<u64>().ok().map(|ms| ms.div_ceil(3_600_000))
    };
    assert_eq!(["PUT a?ttl=2h", "PUT a?ttl=keep", "PUT a"].map(ttl_after), [Some(2), Some(2), None]);
    call(&address, "PUT a?ttl=1ms", &[], b"");
    until(|| call(&address, "GET a", &[], b"").status, |status| *status == 404);
    let history = page(&address, "a?history&limit=2", &[]);
    assert_eq!(
        [&history["changes"][0]["event"], &history["changes"][1]["value"], &history["more"]],
        [&json!("del"), &json!(""), &json!(true)]
    );
    assert_eq!(
        page(&address, &format!("a?history&rev={}", history["next"]), &[])["changes"].as_array().unwrap().len(),
        3
    );
}

#[test]
fn pages_of_any_size_list_the_same_keys_folders_and_matches() {
    let cluster = Cluster::start(1);
    let address = cluster.address(1);
    let small = ["a", "a/", "a/b", "a//c", "a/b/c", "a0", "b/X", "z/z/z"].map(str::to_owned);
    let mut keys: Vec<_> = (0..2_500).map(|number| format!("big/{}/{number}", number % 3)).chain(small).collect();
    keys.sort();
    fill(&cluster.ctl(), &keys);
    assert_eq!(names(&address, "?list&keys", &[]), keys);
    for prefix in ["", "a", "a/", "big/", "absent"] {
        let mut wanted: BTreeMap<&str, Option<u64>> = BTreeMap::new();
        for key in keys.iter().filter(|key| key.starts_with(prefix)) {
            match key[prefix.len()..].find('/') {
                Some(place) => *wanted.entry(&key[..=prefix.len() + place]).or_default().get_or_insert(0) += 1,
                None => _ = wanted.insert(key, None),
            }
        }
        let wanted: Vec<_> = wanted
            .iter()
            .map(|(name, keys)| keys.map_or((*name).to_owned(), |keys| format!("{name} {keys}")))
            .collect();
        for limit in [1, 2, 1_000] {
            assert_eq!(
                names(&address, &format!("{prefix}?list&separator=/&limit={limit}"), &[]),
                wanted,
                "{prefix:?} by {limit}"
            );
        }
    }
    assert_eq!(names(&address, "?list&search=/x&limit=1", &[]), ["b/X"]);
    assert_eq!(names(&address, "big/?list&search=2499", &[]), ["big/0/2499"]);
    let revision = call(&address, "PUT %FF", &[], b"\xFE").json()["revision"].clone();
    let item = json!({"key_b64": "/w==", "value_b64": "/g==", "value_bytes": 1, "mod_revision": revision});
    assert_eq!(page(&address, "%FF?list", &[]), json!({"items": [item], "more": false, "revision": revision}));
}

/// Reads a message of a stream. Returns its ID, and its key if it is a change.
fn message(stream: &mut impl BufRead) -> (String, Option<String>) {
    let lines: Vec<_> = stream.lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let field = |name| lines.iter().find_map(|line| line.strip_prefix(name));
    let key =
        field("data: ").map(|data| serde_json::from_str::<Value>(data).unwrap()["key"].as_str().unwrap().to_owned());
    (field("id: ").unwrap_or_else(|| panic!("{lines:?}")).to_owned(), key)
}

fn changes(stream: &mut impl BufRead, count: usize) -> Vec<(String, Option<String>)> {
    std::iter::repeat_with(|| message(stream)).filter(|(_, key)| key.is_some()).take(count).collect()
}

#[test]
fn a_stream_resumes_at_another_node_after_any_event() {
    let mut cluster = Cluster::start(3);
    let (head, mut stream) = request_streaming(&cluster.address(1), "GET", "/kv/w/?watch", &[], b"").unwrap();
    assert_eq!((head.status, head.header("content-type")), (200, "text/event-stream"));
    let start = message(&mut stream);
    text(
        &cluster.ctl(),
        "txn 'then set w/b 1; set w/a 1; set x 1; set w/c 1'\nset $'w/\\n\\ndata: 1' 2\ndel --prefix w/",
    );
    let all = changes(&mut stream, 8);
    let keys: Vec<_> = all.iter().map(|(_, key)| key.as_deref().unwrap()).collect();
    assert_eq!(keys, ["w/a", "w/b", "w/c", "w/\n\ndata: 1", "w/\n\ndata: 1", "w/a", "w/b", "w/c"]);
    cluster.common_hash();
    cluster.node(1).kill();
    for (seen, (id, _)) in [&start].into_iter().chain(&all[..7]).enumerate() {
        let last = format!("Last-Event-ID: {id}");
        let (_, mut resumed) =
            request_streaming(&cluster.address(2), "GET", "/kv/w/?watch&rev=0", &[&last], b"").unwrap();
        assert_eq!(message(&mut resumed), (id.clone(), None));
        assert_eq!(changes(&mut resumed, 8 - seen), all[seen..]);
    }
}

#[test]
fn a_prefix_is_deleted_unless_it_is_empty_or_has_a_condition() {
    let cluster = Cluster::start(1);
    let address = cluster.address(1);
    fill(&cluster.ctl(), ["a", "a/", "a/b/c", "ab"]);
    assert_eq!(call(&address, "DELETE ?prefix", &[], b"").status, 400);
    assert_eq!(call(&address, "DELETE a/?prefix", &["If-Match: *"], b"").status, 400);
    for deleted in [2, 0] {
        assert_eq!(call(&address, "DELETE a/?prefix", &[], b"").json()["deleted"], deleted);
    }
    assert_eq!(names(&address, "?list", &[]), ["a", "ab"]);
}

#[test]
fn a_stream_ends_with_its_client() {
    let cluster = Cluster::start(1);
    let watches = || {
        done(&cluster.ctl(), "clients")["clients"].as_array().unwrap().iter().filter(|one| one["watches"] == 1).count()
    };
    let stream = request_streaming(&cluster.address(1), "GET", "/kv/a?watch&exact", &[], b"").unwrap();
    assert_eq!(watches(), 1);
    drop(stream);
    until(watches, |watches| *watches == 0);
}

#[test]
fn a_user_sees_and_writes_only_what_it_may() {
    let cluster = secured(1);
    let (address, root, alice) = (cluster.address(1), user(&cluster, "root"), basic("alice", "alice"));
    fill(&root, ["app/a", "app/b/c", "other/open", "other/secret", "top"]);
    done(&root, "role grant app read other/open");
    for headers in [&[][..], &[&*basic("alice", "wrong")], &["Authorization: Bearer 1"]] {
        let denied = call(&address, "GET app/a", headers, b"");
        assert!(denied.status == 401 && denied.header("www-authenticate").starts_with("Basic "), "{denied:?}");
    }
    let status = |line| call(&address, line, &[&alice], b"").status;
    assert_eq!(["GET app/a", "PUT app/a", "GET other/open?history"].map(status), [200; 3]);
    assert_eq!(
        ["GET top", "PUT other/open", "DELETE top", "GET top?history", "GET t?list", "GET ?watch"].map(status),
        [403; 6]
    );
    assert_eq!(status("DELETE other/?prefix"), 403);
    assert_eq!(names(&address, "?list&separator=/&limit=1", &[&alice]), ["app/ 2", "other/ 1"]);
    assert_eq!(names(&address, "?list&search=e", &[&alice]), ["other/open"]);

    let (_, stream) = request_streaming(&address, "GET", "/kv/app/?watch", &[&alice], b"").unwrap();
    done(&root, "user revoke alice app");
    let rest = std::io::read_to_string(stream).unwrap();
    assert!(rest.contains("event: end\ndata: {") && rest.contains("\"denied\""), "{rest}");
}

#[test]
fn it_has_the_defaults_and_guards_of_the_other_protocols() {
    for (flags, refusal) in [
        (&["--protocols", "view,etcd"][..], Some("the HTTP API is not among this node's --protocols")),
        (&["--trusted-proxies", "127.0.0.9"], Some("or --protocols kv")),
        (&["--trusted-proxies", "127.0.0.9", "--protocols", "kv"], None),
    ] {
        let cluster = Cluster::start_with(1, flags);
        for path in ["/kv/?list", "/data/", "/data/main.js", "/data/rights", "/data/redis/databases"] {
            let response = request(&cluster.address(1), "GET", path, &[], b"").unwrap();
            let is_refused =
                |reason| response.status == 403 && String::from_utf8_lossy(&response.body).contains(reason);
            assert!(refusal.map_or(response.status == 200, is_refused), "{path}: {response:?}");
        }
    }
    let cluster = Cluster::start(1);
    let (address, as_json) = (cluster.address(1), "Content-Type: application/json");
    let own = format!("Origin: http://{address}");
    let status = |headers: &[&str]| call(&address, "PUT a", headers, b"").status;
    assert_eq!(
        [status(&["Origin: http://other.example", as_json]), status(&["Host: other.example"]), status(&[&own])],
        [403, 403, 415]
    );
    assert_eq!([call(&address, "GET a", &[], b"").status, status(&[&own, as_json])], [404, 200]);
}
