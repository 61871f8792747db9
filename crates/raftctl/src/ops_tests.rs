use super::*;
use crate::parse;
use crate::request::Request;
use crate::words::split;

fn request(line: &str) -> Result<Request, String> {
    parse::request(&split(line.as_bytes()).unwrap()).map_err(|failure| failure.message)
}

fn range(from: &'static str, to: Option<&'static str>) -> Keys {
    Keys::Range { from: from.into(), to: to.map(Bytes::from) }
}

#[test]
fn forms_of_the_first_release_need_no_operations() {
    for line in [
        "set k v --ttl 1s --if-absent",
        "del --prefix p",
        "scan p --from q --rev 3",
        "watch --prefix p --from 3 --prev",
        "lease grant 1s",
        "txn 'if exists(a) then set a 1; scan; del --prefix p else get a'",
    ] {
        assert!(matches!(request(line), Ok(Request::Command(_))), "{line}");
    }
}

#[test]
fn a_range_is_cut_to_the_prefix() {
    for (line, keys) in [
        ("count", Keys::Prefix("".into())),
        ("count p --from a --to z", Keys::Prefix("p".into())),
        ("count p --from p5", range("p5", Some("q"))),
        ("count p --to p5", range("p", Some("p5"))),
        ("count --from a", range("a", None)),
    ] {
        assert_eq!(request(line), Ok(Request::Ops(OpsRequest::Count { keys, at: None })), "{line}");
    }
}

#[test]
fn touch_keeps_the_lease_unless_told_and_set_only_if_told() {
    for (line, wanted) in [
        ("touch k", PutLease::Keep),
        ("touch k --no-lease", PutLease::None),
        ("touch k --ttl 1s", PutLease::Own { ttl_ms: 1_000 }),
        ("set k v --large", PutLease::None),
        ("set k v --keep-lease", PutLease::Keep),
    ] {
        assert!(matches!(request(line), Ok(Request::Ops(OpsRequest::Set { lease, .. })) if lease == wanted), "{line}");
    }
    assert!(request("set k - --large").unwrap().one_shot_only().is_some());
}

#[test]
fn mistakes_are_explained() {
    for (line, wanted) in [
        ("set k v --keep-lease --ttl 1s", "either --ttl or --keep-lease"),
        ("set k v --keep-lease --if-absent", "either --if-absent or --keep-lease"),
        ("touch k --lease 7f --no-lease", "either --lease or --no-lease"),
        ("touch ''", "the key is empty"),
        ("del --to b", "expected del KEY"),
        ("del k --from a", "expected del KEY"),
        ("del --prefix p --from a", "expected del KEY"),
        ("del --from ''", "matches every key"),
        ("del --from a --to ''", "the range is empty"),
        ("scan --from b --to a", "the range is empty"),
        ("watch k --to z", "--from-key KEY [--to END]"),
        ("watch --full", "expected watch KEY"),
        ("lease show", "show ID [--keys]"),
        ("lease list --keys", "show ID [--keys]"),
        ("lease grant 1s --id 0", "invalid --id 0"),
        ("compact now", "invalid REVISION now"),
    ] {
        let message = request(line).unwrap_err();
        assert!(message.contains(wanted), "{line}: {message}");
    }
}
