//! Members and alarms: raftd and a real etcd get the same requests, and must give the same responses.

use etcd_api::{
    AlarmChange, AlarmResponse, Client, Empty, Member, MemberAddRequest, MemberAddResponse, MemberListResponse,
    MemberRequest, Method, PutResponse, alarm_action, alarm_type,
};
use raftd_local::ports::Ports;
use raftd_tests::Cluster;
use raftd_tests::etcd::{Etcd, connect};
use raftd_tests::etcd_calls::{put, put_of};

/// The members that have not started, without their IDs.
fn unstarted(members: Vec<Member>) -> Vec<Member> {
    members.into_iter().filter(|member| member.name.is_empty()).map(|member| Member { id: 0, ..member }).collect()
}

/// etcd 3.5 answers a change of members before its Raft layer knows that the change is applied. A second change that arrives in
/// between is dropped, and never answered. A write is applied only after that moment.
async fn wait_for_last_change(client: &Client) {
    put(client, "ready", "1").await;
}

/// Nothing listens at `urls`.
async fn transcript(client: &Client, urls: &[String; 2]) -> Vec<String> {
    wait_for_last_change(client).await;
    let own = client.call::<MemberListResponse>(Method::MemberList, &Empty {}).await.unwrap().members.remove(0);
    let add = async |peer_urls: &[String]| {
        let request = MemberAddRequest { peer_urls: peer_urls.to_vec(), is_learner: true };
        wait_for_last_change(client).await;
        client.call::<MemberAddResponse>(Method::MemberAdd, &request).await
    };
    let added = add(&urls[..1]).await.unwrap();
    let id = added.member.as_ref().unwrap().id;
    let mut lines = vec![format!("{:?} {:?}", unstarted(added.member.into_iter().collect()), unstarted(added.members))];

    // For exactly the same URLs, etcd has one of two errors, as its IDs depend on the second in which they are made.
    for peer_urls in [&urls[..], &own.peer_urls, &[], &["db:1".to_owned()]] {
        lines.push(format!("add: {:?}", add(peer_urls).await.map(drop)));
    }

    for (method, id, peer_urls) in [
        (Method::MemberPromote, id, &[][..]),
        (Method::MemberPromote, own.id, &[]),
        (Method::MemberPromote, 77, &[]),
        (Method::MemberUpdate, 77, &urls[1..]),
        (Method::MemberUpdate, own.id, &urls[..1]),
        (Method::MemberUpdate, own.id, &own.peer_urls),
        (Method::MemberRemove, 77, &[]),
        (Method::MemberRemove, id, &[]),
        (Method::MemberRemove, id, &[]),
    ] {
        wait_for_last_change(client).await;
        let response =
            client.call::<MemberListResponse>(method, &MemberRequest { id, peer_urls: peer_urls.to_vec() }).await;
        lines.push(format!("{method:?}: {:?}", response.map(|response| unstarted(response.members))));
    }

    use alarm_action::{ACTIVATE, DEACTIVATE, GET};
    for action in [GET, ACTIVATE, ACTIVATE, GET, DEACTIVATE, DEACTIVATE, GET] {
        let request = AlarmChange { action, member_id: 123, alarm: alarm_type::NOSPACE };
        let alarms = client.call::<AlarmResponse>(Method::Alarm, &request).await.map(|response| response.alarms);
        let written = client.call::<PutResponse>(Method::Put, &put_of("a", "1")).await.map(drop);
        lines.push(format!("alarm {action}: {alarms:?}, then {written:?}"));
    }
    lines
}

#[tokio::test]
async fn members_and_alarms_behave_as_in_etcd() {
    // Otherwise etcd refuses changes during its first seconds.
    let Some(etcd) = Etcd::start("etcd-3.5", &["--strict-reconfig-check=false"]) else { return };
    let (cluster, ports) = (Cluster::start(1), Ports::reserve().unwrap());
    let urls = [1, 2].map(|number| format!("http://{}", ports.address(number)));
    let theirs = transcript(&connect(&etcd.address()).await, &urls).await;
    let ours = transcript(&connect(&cluster.address(1)).await, &urls).await;
    assert_eq!(ours.iter().zip(&theirs).filter(|(ours, theirs)| ours != theirs).collect::<Vec<_>>(), []);
}
