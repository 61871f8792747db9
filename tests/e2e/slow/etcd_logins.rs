//! What watches and leases outlast once there are users. The answers are those after which the client libraries recover.

use etcd_api::*;
use raftd_tests::Cluster;
use raftd_tests::etcd::connect;
use raftd_tests::etcd_calls::*;
use tokio::sync::mpsc;

const INVALID_TOKEN: &str = "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token";

fn login(user: &str) -> Login {
    Login { name: user.to_owned(), password: "secret".to_owned() }
}

/// Both `root` and `app` have the role `root`.
async fn enable_users(client: &Client) {
    for user in ["root", "app"] {
        let (Login { name, password }, role) = (login(user), "root".to_owned());
        let add = AuthUserAddRequest { name: name.clone(), password, options: None };
        client.call::<HeaderResponse>(Method::UserAdd, &add).await.unwrap();
        client
            .call::<HeaderResponse>(Method::UserGrantRole, &AuthUserGrantRoleRequest { user: name, role })
            .await
            .unwrap();
    }
    client.call::<HeaderResponse>(Method::AuthEnable, &Empty {}).await.unwrap();
}

async fn token(client: &Client, user: &str) -> String {
    client.call::<AuthenticateResponse>(Method::Authenticate, &login(user)).await.unwrap().token
}

async fn log_in(client: &Client, user: &str) -> Client {
    client.clone().with_metadata("token", &token(client, user).await).unwrap()
}

/// A stream of renewals of lease 7.
struct Keeper(mpsc::Sender<LeaseId>, Responses<LeaseResponse>);

impl Keeper {
    async fn open(client: &Client) -> Self {
        let (requests, receiver) = mpsc::channel(1);
        Self(requests, client.stream(Method::LeaseKeepAlive, receiver).await.unwrap())
    }

    async fn renew(&mut self) -> Result<i64, String> {
        self.0.send(LeaseId { id: 7 }).await.unwrap();
        self.1.next().await.map(|renewed| renewed.unwrap().ttl).map_err(|status| status.message.into_owned())
    }
}

#[track_caller]
fn assert_refused(response: WatchResponse, reason: &str) {
    assert_eq!(
        (response.created, response.canceled, response.watch_id, &*response.cancel_reason),
        (true, true, -1, reason)
    );
}

#[tokio::test]
async fn open_streams_outlast_the_password_but_not_the_user() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    enable_users(&client).await;
    let (root, app) = (log_in(&client, "root").await, log_in(&client, "app").await);
    grant(&app, 7).await;
    let (mut watcher, mut keeper) = (Watcher::open(&app, [of_key("k")]).await, Keeper::open(&app).await);
    assert!(watcher.next().await.created && keeper.renew().await == Ok(3_600));

    root.call::<HeaderResponse>(Method::UserChangePassword, &login("app")).await.unwrap();
    let revision = put(&root, "k", "v").await;
    assert_eq!((watcher.events_until(revision).await.len(), keeper.renew().await), (1, Ok(3_600)));
    // Nothing new begins with the old token.
    watcher.requests.try_send(WatchRequest { create_request: Some(of_key("k")), ..WatchRequest::default() }).unwrap();
    assert_refused(watcher.next().await, INVALID_TOKEN);
    assert_refused(Watcher::open(&app, [of_key("k")]).await.next().await, INVALID_TOKEN);
    assert_eq!(Keeper::open(&app).await.renew().await.unwrap_err(), "etcdserver: invalid auth token");

    root.call::<HeaderResponse>(Method::UserDelete, &Name { name: "app".to_owned() }).await.unwrap();
    assert_eq!(watcher.responses.next().await.unwrap_err().code, Code::Unavailable);
    assert_eq!(keeper.renew().await.unwrap_err(), "etcdserver: invalid auth token");
}

#[tokio::test]
async fn enabling_users_keeps_leases_and_makes_watchers_log_in() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    grant(&client, 7).await;
    let (mut watcher, mut keeper) = (Watcher::open(&client, [of_key("k")]).await, Keeper::open(&client).await);
    assert!(watcher.next().await.created && keeper.renew().await == Ok(3_600));
    enable_users(&client).await;
    assert_eq!(keeper.renew().await, Ok(3_600));
    assert_eq!(Keeper::open(&client).await.renew().await.unwrap_err(), "etcdserver: user name is empty");
    assert_eq!(watcher.responses.next().await.unwrap_err().code, Code::Unavailable);
    let no_user = "rpc error: code = InvalidArgument desc = etcdserver: user name is empty";
    assert_refused(Watcher::open(&client, [of_key("k")]).await.next().await, no_user);
}

#[tokio::test]
async fn a_malformed_token_matters_only_while_users_are_enabled() {
    let cluster = Cluster::start(1);
    let client = connect(&cluster.address(1)).await;
    let of_etcd = client.clone().with_metadata("token", "rJmtUQDtNpsZgsJA.12").unwrap();
    put(&of_etcd, "k", "v").await;
    enable_users(&client).await;
    assert_refused(Watcher::open(&of_etcd, [of_key("k")]).await.next().await, INVALID_TOKEN);
    let failure = of_etcd.call::<PutResponse>(Method::Put, &put_of("k", "v")).await.unwrap_err();
    assert_eq!((failure.code, &*failure.message), (Code::Unauthenticated, "etcdserver: invalid auth token"));
}

/// Go's client logs in before each stream, also before the one that keeps its leases alive.
#[tokio::test]
async fn logins_work_while_the_node_has_all_its_streams() {
    let cluster = Cluster::start_with(1, &["--max-connections", "16"]);
    let client = connect(&cluster.address(1)).await;
    enable_users(&client).await;
    let (app, mut watchers) = (log_in(&client, "app").await, Vec::new());
    for _ in 0..12 {
        watchers.push(Watcher::open(&app, [of_key("k")]).await);
        assert!(watchers.last_mut().unwrap().next().await.created);
    }
    assert_eq!(Watcher::open(&app, [of_key("k")]).await.responses.next().await.unwrap_err().code, Code::Unavailable);
    let root = log_in(&client, "root").await;
    grant(&root, 7).await;
    assert_eq!(Keeper::open(&root).await.renew().await, Ok(3_600));
}

/// The node has no snapshot, so it knows neither keys nor users until a leader commits its log again.
#[tokio::test]
async fn a_watch_waits_at_a_node_that_starts_first_after_an_outage() {
    let mut cluster = Cluster::start(3);
    let client = connect(&cluster.address(1)).await;
    enable_users(&client).await;
    let token = token(&client, "app").await;
    let revision = put(&client.with_metadata("token", &token).unwrap(), "k", "v").await;
    cluster.kill_all();
    cluster.node(1).start();
    let app = connect(&cluster.address(1)).await.with_metadata("token", &token).unwrap();
    let mut watcher = Watcher::open(&app, [WatchCreateRequest { start_revision: revision, ..of_key("k") }]).await;
    // This takes as long as a request may, so the watch has had to wait for longer.
    let local = RangeRequest { serializable: true, ..all_keys() };
    assert_eq!(app.call::<RangeResponse>(Method::Range, &local).await.unwrap_err().code, Code::Unavailable);
    cluster.start_all();
    assert_eq!(watcher.events_until(revision).await.len(), 1);
}
