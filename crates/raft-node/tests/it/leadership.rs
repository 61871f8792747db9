//! The leadership as a watch, the leader's job, and proposals that are bound to a term.

use raft_core::Term;
use raft_node::{Answer, CallError, Failure, Leadership, Typed};
use raft_replica::replica;
use tokio::sync::mpsc;

use crate::cluster::{self, Cluster, WithLists, n};
use crate::machine::command;
use crate::node::TIMEOUT;
use crate::trio::{Numbers, Trio, freeze};

#[derive(Debug, PartialEq, Eq)]
enum Job {
    Began(Leadership, usize),
    Dropped(Leadership),
}

/// Reports that its job was dropped.
struct Running(Leadership, mpsc::Sender<Job>);

impl Drop for Running {
    fn drop(&mut self) {
        self.1.try_send(Job::Dropped(self.0)).unwrap();
    }
}

#[tokio::test]
async fn a_job_runs_while_its_node_leads_and_cannot_write_afterwards() {
    let mut trio = Trio::start(|_| Typed::new(Numbers::default()));
    trio.handle(n(1)).call(1, TIMEOUT).await.unwrap();
    let (report, mut jobs) = mpsc::channel(100);
    let tasks = [1, 2, 3].map(n).map(|id| {
        let (handle, report) = (trio.handle(id), report.clone());
        tokio::spawn(async move {
            let job = |term| {
                let (handle, running) = (&handle, Running(Leadership { leader: id, term }, report.clone()));
                async move {
                    let applied = handle.with_service(|_, replica| replica.machine().app().0.len()).await.unwrap();
                    running.1.send(Job::Began(running.0, applied)).await.unwrap();
                    std::future::pending::<()>().await;
                    drop(running);
                }
            };
            handle.while_leader(job).await;
        })
    });
    // On a busy machine the leader may change on its own.
    let mut next_job = async |after: Term| loop {
        if let Job::Began(leadership, applied) = jobs.recv().await.unwrap()
            && leadership.term > after
        {
            return (leadership, applied);
        }
    };
    let (first, applied) = next_job(Term(0)).await;
    assert_eq!(applied, 1);

    let old = trio.handle(first.leader);
    let frozen = freeze(old.clone()).await;
    let (second, applied) = next_job(first.term).await;
    assert_eq!(applied, 1);
    drop(frozen);
    old.leadership().wait_for(|known| known.is_some_and(|known| known.term >= second.term)).await.unwrap();
    assert_eq!(old.call_in(first.term, 2, TIMEOUT).await, Err(CallError::Failed(Failure::NotLeader)));

    let watch = old.leadership();
    trio.stop_all().await;
    assert_eq!(*watch.borrow(), None);
    for task in tasks {
        task.await.unwrap();
    }
    let rest: Vec<Job> = std::iter::from_fn(|| jobs.try_recv().ok()).collect();
    assert!(rest.contains(&Job::Dropped(second)), "{rest:?}");
}

#[tokio::test]
async fn the_job_of_a_deposed_leader_is_dropped_while_its_node_runs() {
    let trio = Trio::start(|_| Typed::new(Numbers::default()));
    let (leader, follower) = trio.roles().await;
    let (handle, (report, mut jobs)) = (trio.handle(leader), mpsc::channel(100));
    let job = |term| {
        let (handle, running) = (&handle, Running(Leadership { leader, term }, report.clone()));
        async move {
            // A change of leader may meet either, which drops the job too.
            let _ = handle.call_in(term, 1, TIMEOUT).await;
            while handle.transfer(Some(follower), TIMEOUT).await.is_err() {}
            std::future::pending::<()>().await;
            drop(running);
        }
    };
    tokio::select! {
        () = handle.while_leader(job) => panic!("the node is running"),
        job = jobs.recv() => assert!(matches!(job, Some(Job::Dropped(_)))),
    }
}

fn propose_in(cluster: &mut Cluster, at: raft_core::NodeId, term: Term) -> u64 {
    let request = cluster.note_request(at);
    let deadline = cluster.now.after(cluster::TIMEOUT);
    cluster.request(at, request, replica::Request::ProposeIn(term, command(request)), deadline);
    request
}

#[test]
fn a_bound_proposal_is_appended_only_by_the_leader_of_its_term() {
    let mut cluster = Cluster::formed(3, 1);
    let (leader, follower) = (cluster.leader(), cluster.follower());
    let term = cluster.replica(leader).status().term;
    let in_time = propose_in(&mut cluster, leader, term);
    let at_follower = propose_in(&mut cluster, follower, term);
    assert!(matches!(cluster.wait_for_answer(in_time), Answer::Applied(_)));

    let away = cluster.transfer(leader, Some(follower));
    let during_transfer = propose_in(&mut cluster, leader, term);
    cluster.wait_for_answer(away);
    let back = cluster.transfer(follower, Some(leader));
    cluster.wait_for_answer(back);
    let in_later_term = propose_in(&mut cluster, leader, term);

    for request in [at_follower, during_transfer, in_later_term] {
        assert_eq!(cluster.wait_for_answer(request), Answer::Failed(Failure::NotLeader));
    }
    assert_eq!((cluster.leader(), &cluster.replica(leader).machine().numbers), (leader, &vec![in_time]));
}
