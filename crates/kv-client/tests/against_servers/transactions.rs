//! In which form a transaction is sent, and that the form does not change its result.

use kv_client::{Compare, Keys, Op, OpResult, Put, PutLease, Revision, Test, Txn};
use kv_store::{Envelope, MAX_TRANSACTION_OPERATIONS, MAX_VALUE_BYTES};

use crate::fake::{Cluster, patient};

#[tokio::test]
async fn plain_transaction_works_at_feature_level_0_with_the_result_of_the_general_form() {
    let servers = [Cluster::new(1).server(1).await, Cluster::with_operations(2).server(1).await];
    let [old, new] = servers.each_ref().map(|server| patient([server.address.as_str()]));
    for client in [&old, &new] {
        client.set("p/1", "a").await.unwrap();
    }
    let fill = [Op::set("p/2", "b"), Op::set("q", "c"), Op::delete("absent")];
    let unchanged = [Compare::value_is("p/1", "a"), Compare::mod_revision_is("p/1", Revision(1))];
    for (txn, succeeds) in [
        (Txn::if_all([Compare::exists("p/1"), Compare::absent("q")]).then(fill.clone()), true),
        (Txn::if_all([Compare::absent("q")]).then(fill).otherwise([Op::delete("q")]), false),
        (Txn::if_all(unchanged.clone()).then([Op::delete_prefix("p/")]), true),
        (Txn::if_all(unchanged), false),
    ] {
        let (response, general) = (old.txn(txn.clone()).await.unwrap(), new.execute(Op::Txn(txn)).await.unwrap());
        assert_eq!(response.succeeded, succeeds);
        assert_eq!(general.results[0], OpResult::Txn { succeeded: succeeds });
        assert_eq!((&response.results[..], response.revision), (&general.results[1..], general.revision));
    }
}

#[tokio::test]
async fn transaction_takes_the_general_form_only_if_it_must() {
    let cluster = Cluster::with_operations(1);
    let server = cluster.server(1).await;
    let client = patient([server.address.as_str()]);
    let then = |op| Txn::default().then([op]);
    let deletes = |count| Txn::default().then(vec![Op::delete("k"); count]);
    for (what, txn, is_plain) in [
        ("the longest list", deletes(MAX_TRANSACTION_OPERATIONS), true),
        ("a longer list", deletes(MAX_TRANSACTION_OPERATIONS + 1), false),
        ("the largest value", then(Op::set("k", vec![0; MAX_VALUE_BYTES])), true),
        ("a larger value", then(Op::set("k", vec![0; MAX_VALUE_BYTES + 1])), false),
        ("a kept lease", then(Op::Put(Put { lease: PutLease::Keep, ..Put::new("k", "v") })), false),
        ("a range", then(Op::Delete(Keys::range("a".into(), Some("z".into())))), false),
        ("an increment", then(Op::increment("n", 1)), false),
        ("a nested transaction", then(Op::Txn(deletes(1))), false),
        ("a read", deletes(1).otherwise([Op::get("k")]), false),
        (
            "a compared prefix",
            Txn { compares: vec![Compare::new(Keys::Prefix("p/".into()), Test::Absent)], ..deletes(1) },
            false,
        ),
    ] {
        assert!(client.txn(txn).await.unwrap().succeeded, "{what}");
        let sent = cluster.state().envelopes.pop().unwrap();
        assert_eq!(Envelope::decode(&sent).is_ok(), is_plain, "{what}");
    }
}

#[tokio::test]
async fn read_in_a_transaction_names_the_lease_and_needs_no_log_entry() {
    let cluster = Cluster::with_operations(1);
    let server = cluster.server(1).await;
    let client = patient([server.address.as_str()]);
    let lease = client.grant_lease(std::time::Duration::from_secs(60)).await.unwrap().result.id;
    client.set_with("k", "v", kv_client::SetOptions::on_lease(lease)).await.unwrap();
    let entries = cluster.state().envelopes.len();

    let response = client.txn(Txn::if_all([Compare::absent("k")]).otherwise([Op::get("k")])).await.unwrap();
    let [OpResult::Got(page)] = &response.results[..] else { panic!("{response:?}") };
    assert_eq!((response.succeeded, page.items[0].lease), (false, Some(lease)));
    assert_eq!(cluster.state().envelopes.len(), entries);
}
