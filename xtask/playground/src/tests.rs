use raft_view::{Event, Fault, Kind, Role};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::{Experiment, Report};

/// Three servers, of which n1 leads.
fn led_by_n1() -> Experiment {
    let mut experiment = Experiment::new("").unwrap();
    run(&mut experiment, "timeout:1,wait:15");
    experiment
}

fn run(experiment: &mut Experiment, actions: &str) -> Report {
    actions.split(',').for_each(|action| experiment.act(action).expect(action));
    experiment.report()
}

/// The time and the node of each message's arrival.
fn arrivals(report: &Report) -> Vec<(u64, u64)> {
    let received = report.events.iter().filter(|event| matches!(event.kind, Kind::Receive { .. }));
    received.map(|event| (event.t, event.node)).collect()
}

/// Many of them are not possible when their turn comes.
fn random_actions(seed: u64) -> impl Iterator<Item = String> {
    const FORMS: &str = "wait:W wait:W wait:W wait:W step step step kill:A restart:A restart:A pause:A resume:A resume:A \
        timeout:A cut:A-B cut:AtoB heal heal:A-B delay:W:A-B drop:heartbeat:A-B drop:append:A-B drop:ack:A-B add remove:A \
        crash:A step:0.W transfer:A snapshot:A set:A:x:W set:A:y:W get:A:x";
    (0..80_u64).map(move |number| {
        let [form, one, other, ms, ..] = xxh3_64_with_seed(&number.to_le_bytes(), seed).to_le_bytes();
        let form = FORMS.split(' ').cycle().nth(form.into()).unwrap();
        let id = |drawn: u8| (drawn % 5 + 1).to_string();
        form.replace('A', &id(one)).replace('B', &id(other)).replace('W', &ms.to_string())
    })
}

/// The page waits in rounds, reports after each, and leaves refused actions out of the link.
#[test]
fn a_link_gives_the_events_that_its_author_has_seen() {
    for seed in 0..20 {
        let setup = format!("seed={seed}&servers={}", seed % 5 + 1);
        let mut author = Experiment::new(&setup).unwrap();
        let mut seen: Vec<Event> = Vec::new();
        let mut link = Vec::new();
        for action in random_actions(seed) {
            if let Some(ms) = action.strip_prefix("wait:") {
                author.act("wait:0").unwrap();
                (0..ms.parse().unwrap()).for_each(|_: u8| seen.extend(run(&mut author, "wait:1").events));
            } else if author.act(&action).is_err() {
                continue;
            }
            link.push(action);
        }
        seen.extend(author.report().events);

        let link = link.join(",");
        let replayed = run(&mut Experiment::new(&setup).unwrap(), &link).events;
        assert!(replayed == seen, "#{setup}&do={link}");
        assert!(seen.is_sorted_by_key(|event| event.t), "#{setup}&do={link}");
    }
}

#[test]
fn the_seed_decides_the_events() {
    let events = |setup| run(&mut Experiment::new(setup).unwrap(), "wait:400").events;
    assert_ne!(events("seed=1"), events("seed=2"));
}

#[test]
fn a_value_is_read_at_each_server() {
    let report =
        run(&mut led_by_n1(), "set:2:a%3Ab:%C3%A4,wait:9,get:1:a%3Ab,get:2:a%3Ab,get:3:a%3Ab,wait:9,get:1:b,wait:9");
    let values: Vec<_> = report.outcomes.iter().map(|outcome| outcome.value.as_deref()).collect();
    assert_eq!(values, [None, Some("ä"), Some("ä"), Some("ä"), None]);
    assert!(report.outcomes.iter().all(|outcome| outcome.error.is_none()));
}

#[test]
fn a_write_that_fails_says_whether_it_may_be_applied() {
    for (actions, maybe_applied) in [
        ("set:1::empty-key", false),
        ("kill:1,kill:2,wait:400,set:3:x:1", false),
        ("cut:1-2:1-3,set:1:x:1", true),
        ("set:1:x:1,kill:1,kill:2,kill:3", true),
        ("set:1:x:1,pause:1", true),
    ] {
        let outcomes = run(&mut led_by_n1(), &format!("{actions},wait:3000")).outcomes;
        let seen: Vec<_> = outcomes.iter().map(|outcome| (outcome.error.is_some(), outcome.maybe_applied)).collect();
        assert_eq!(seen, [(true, maybe_applied)], "{actions}");
    }
}

#[test]
fn a_step_delivers_one_message_or_ends_without_any() {
    let mut experiment = Experiment::new("servers=5").unwrap();
    for _ in 0..300 {
        assert_eq!(arrivals(&run(&mut experiment, "step")).len(), 1);
    }
    assert_eq!(arrivals(&run(&mut led_by_n1(), "kill:1,kill:2,step")), []);
}

#[test]
fn the_server_whose_timer_runs_out_wins_at_once() {
    for id in 1..=3 {
        let events = run(&mut Experiment::new("").unwrap(), &format!("timeout:{id},wait:1000")).events;
        let won = events.iter().filter(|event| matches!(event.kind, Kind::Role { role: Role::Leader, .. }));
        assert_eq!(won.map(|event| (event.node, event.t < 10_000)).collect::<Vec<_>>(), [(id, true)]);
    }
}

#[test]
fn links_are_cut_and_delayed_in_one_direction() {
    let mut experiment = led_by_n1();
    let start = experiment.report().now;
    let arrivals = arrivals(&run(&mut experiment, "delay:40:1to3,set:1:x:1,cut:1to2,wait:45"));
    let in_ms: Vec<_> = arrivals.iter().map(|(t, node)| ((t - start) / 5_000 * 5, *node)).collect();
    assert_eq!(in_ms, [(40, 3), (40, 1)]);
}

#[test]
fn one_message_of_the_chosen_kind_is_dropped() {
    for (kind, expected) in
        [("heartbeat", Fault::DropHeartbeat), ("append", Fault::DropAppend), ("ack", Fault::DropAck)]
    {
        let report = run(&mut led_by_n1(), &format!("drop:{kind}:1-2,set:1:x:1,wait:300"));
        let count =
            |is_wanted: &dyn Fn(&Kind) -> bool| report.events.iter().filter(|event| is_wanted(&event.kind)).count();
        assert_eq!(count(&|kind| matches!(kind, Kind::Fault { fault, .. } if *fault == expected)), 1);
        assert_eq!(count(&|kind| matches!(kind, Kind::Send { .. })), arrivals(&report).len() + 1);
    }
}

#[test]
fn only_the_chosen_message_is_lost() {
    let mut experiment = led_by_n1();
    let (_, to, sent) = run(&mut experiment, "set:1:x:1").in_flight[0];
    let report = run(&mut experiment, &format!("lose:AppendEntries:1to{to}:{sent},wait:0.9"));
    let receivers: Vec<u64> = arrivals(&report).into_iter().map(|(_, node)| node).collect();
    assert_eq!((to, receivers), (2, vec![3]));
}

#[test]
fn a_crash_is_silent_and_the_end_of_a_process_is_not() {
    let is_noticed = |actions| {
        let events = run(&mut led_by_n1(), actions).events;
        events.iter().any(|event| matches!(event.kind, Kind::Role { .. }))
    };
    assert!(!is_noticed("crash:1,wait:120"));
    assert!(is_noticed("crash:1,wait:300"));
    assert!(is_noticed("kill:1,wait:120"));
}

#[test]
fn messages_to_a_paused_server_stop_piling_up() {
    let mut experiment = led_by_n1();
    let mut waiting =
        |actions| run(&mut experiment, actions).in_flight.iter().filter(|sent| matches!(sent, (1, 3, _))).count();
    assert_eq!(waiting("pause:3,wait:10000"), waiting("wait:2000"));
}

#[test]
fn new_servers_become_voters_and_a_removed_leader_is_gone() {
    let report = run(&mut led_by_n1(), "add,add,wait:1500,remove:1,wait:500,kill:2,wait:900,set:5:x:1,wait:20");
    assert_eq!(report.status.nodes.iter().map(|node| node.id).collect::<Vec<_>>(), [2, 3, 4, 5]);
    assert_eq!(report.outcomes.last().unwrap().error, None, "n3, n4 and n5 are a majority");
}

#[test]
fn a_server_is_gone_also_if_its_removal_was_not_answered() {
    let report = run(&mut led_by_n1(), "remove:3,wait:1,kill:1,wait:500,restart:1,wait:3000");
    assert!(report.outcomes[0].error.is_some());
    assert_eq!(report.status.nodes.len(), 2);
}

#[test]
fn a_mistake_is_named() {
    let mut experiment = led_by_n1();
    run(&mut experiment, "kill:2,add,add,add,add");
    for (action, message) in [
        ("", "no such action"),
        ("kill:1:2", "no such action"),
        ("kill:n1", "by its number"),
        ("kill:2", "n2 is down"),
        ("restart:1", "n1 is not down"),
        ("cut:1-9", "no server n9"),
        ("cut:1-1", "between two servers"),
        ("wait:-1", "from 0 to 60000"),
        ("wait:1.0001", "three decimals"),
        ("lose:Heartbeat:1-3:5", "one direction"),
        ("lose:Heartbeat:1to3:5", "not on its way"),
        ("timeout:1", "no election timer"),
        ("get:1:%FF", "UTF-8"),
        (&format!("get:1:{}", "x".repeat(65)), "at most 64"),
        ("add", "room for 7"),
    ] {
        let error = experiment.act(action).unwrap_err().to_string();
        assert!(error.contains(message), "{action}: {error}");
    }
    for setup in ["servers=0", "servers=8", "seed=x", "batch=2", "colour"] {
        assert!(Experiment::new(setup).is_err(), "{setup}");
    }
}
