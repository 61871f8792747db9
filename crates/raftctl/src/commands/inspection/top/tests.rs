use kv_client::{ClusterStatus, LevelStatus, NodeReport, NodeStatistics, NodeStatus, Revision};
use kv_store::protocol::{AnnexPosition, AnnexStatus};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Color;

use super::figures::MAX_TREND;
use super::*;
use crate::commands::inspection::feed::Polled;
use crate::output::units;

/// Node 1 leads and serves 1,000 writes a second, node 2 is of an earlier release, node 3 is down.
fn survey_at(seconds: u64, change: impl Fn(&mut NodeStatistics)) -> Overview {
    let node = |id, role: Option<&str>| NodeReport {
        id,
        address: Some(format!("10.0.0.{id}:7001")),
        status: role.map(|role| NodeStatus {
            id,
            cluster: None,
            role: role.to_owned(),
            term: 7,
            leader: Some(1),
            commit_index: 90,
            applied_index: 90,
            revision: Revision(80),
            last_change: None,
            members: Vec::new(),
        }),
    };
    let mut leader = NodeStatistics::default();
    (leader.uptime_ms, leader.cpu_ms) = (1_000 * seconds, 250 * seconds);
    leader.writes = vec![(1_000_000, 0), (2_000_000, 800 * seconds), (4_000_000, 200 * seconds), (u64::MAX, 5)];
    (leader.keys, leader.live_bytes, leader.quota_bytes) = (12_345, 1 << 30, Some(4 << 30));
    (leader.resident_bytes, leader.max_history_bytes) = (Some(30 << 20), 256 << 20);
    change(&mut leader);
    let nodes = vec![node(1, Some("leader")), node(2, Some("follower")), node(3, None)];
    let cluster = ClusterStatus { cluster: None, leader: Some(1), term: 7, last_change: None, nodes };
    Overview {
        cluster,
        level: None,
        memory: [].into(),
        statistics: [(1, leader)].into(),
        redis: [].into(),
        replication: [].into(),
        conditions: [].into(),
        foreign_endpoints: [].into(),
        rejections: [].into(),
    }
}

fn figures(change: impl Fn(&mut NodeStatistics)) -> Figures {
    let mut figures = Figures::new(survey_at(10, |_| ()));
    figures.update(survey_at(12, change));
    figures
}

fn drawn(figures: &Figures, width: u16, height: u16, has_colour: bool) -> Buffer {
    let mut buffer = Buffer::empty(Rect::new(0, 0, width, height));
    screen::draw(&mut buffer, figures, Duration::from_secs(1), has_colour);
    buffer
}

fn lines(buffer: &Buffer) -> Vec<String> {
    let line = |row: Rect| row.positions().map(|position| buffer[position].symbol()).collect::<String>();
    buffer.area.rows().map(|row| line(row).trim().to_owned()).collect()
}

#[test]
fn json_has_the_rates_and_percentiles_of_the_interval() {
    let none = r#"{"per_s":0.0,"p50_us":null,"p99_us":null}"#;
    let writes = r#"{"per_s":1000.0,"p50_us":1625,"p99_us":3900}"#;
    let activity = format!(r#""writes":{writes},"reads":{none},"fsyncs":{none},"errors_per_s":0.0,"cpu_percent":25.0"#);
    let expected = [
        r#"{"ok":true,"op":"top","cluster":null,"leader":1,"term":7,"#,
        &activity,
        r#","nodes":[{"id":1,"addr":"10.0.0.1:7001","reachable":true,"role":"leader","revision":80,"has_metrics":true,"#,
        r#""not_ready":null,"uptime_ms":12000,"lag_entries":0,"clients":0,"watches":0,"memory_bytes":31457280,"#,
        r#""disk_bytes":null,"disk_free_bytes":null,"keys":12345,"keys_bytes":1073741824,"quota_bytes":4294967296,"#,
        r#""history_bytes":0,"max_history_bytes":268435456,"#,
        &activity,
        r#"},{"id":2,"addr":"10.0.0.2:7001","reachable":true,"role":"follower","revision":80,"has_metrics":false},"#,
        r#"{"id":3,"addr":"10.0.0.3:7001","reachable":false}]}"#,
    ];
    assert_eq!(report::json(&figures(|_| ())).to_string(), expected.concat());
}

#[test]
fn text_says_why_figures_are_missing_and_escapes_what_servers_send() {
    let text = report::text(&figures(|leader| leader.not_ready = Some("\u{1b}[2J".to_owned())));
    let warnings = "node 1 is not ready: \\u{1b}[2J\n\
                    node 2 sends no rates, latencies or sizes: it is embedded, or needs an upgrade\n\
                    node 3 is unreachable";
    assert!(text.ends_with(warnings), "{text}");
}

#[test]
fn redis_data_has_a_line_of_its_own() {
    let redis = AnnexStatus { position: AnnexPosition { epoch: 2, part: 9 }, keys: 20, size_bytes: 30 << 20 };
    let level = Some(LevelStatus::new(5, 6, Vec::new()));
    let figures = Figures::new(Overview { level, redis: [(1, redis)].into(), ..survey_at(10, |_| ()) });
    for shown in [report::text(&figures), lines(&drawn(&figures, 80, 24, true)).join("\n")] {
        assert!(shown.contains("Redis keys (20) 30MiB, position 9@2"), "{shown}");
    }
}

#[test]
fn a_restart_or_a_repeated_sample_gives_no_rate() {
    assert!(figures(|leader| leader.incarnation += 1).total().is_none());
    assert!(figures(|leader| leader.uptime_ms = 10_000).total().is_none());
}

#[test]
fn an_outage_shows_no_old_figures_and_the_trend_is_bounded() {
    let mut figures = figures(|_| ());
    (0..=MAX_TREND).for_each(|_| figures.note_outage("no node is reachable".to_owned()));
    let shown = lines(&drawn(&figures, 80, 24, true)).join("\n");
    assert!(shown.contains("NO LEADER, term 7, 0 of 3 nodes up") && shown.contains("no node is reachable"), "{shown}");
    assert!(!shown.contains("MiB"), "{shown}");
    assert_eq!(figures.trend.len(), MAX_TREND);
}

#[test]
fn a_small_terminal_keeps_the_nodes_and_their_main_columns() {
    let expected = [
        "raftd  leader 1, term 7, 2 of 3 nodes up",
        "ID  ROLE         WRITE/s  W-P99  READ/s",
        "1   leader          1.0k  3.9ms       0",
        "2   follower           -      -       -",
        "3   unreachable        -      -       -",
    ];
    assert_eq!(lines(&drawn(&figures(|_| ()), 42, 5, true)), expected);
}

#[test]
fn any_size_and_any_figures_are_drawn_the_same_without_colour() {
    let extreme = figures(|leader| {
        leader.writes = vec![(u64::MAX, u64::MAX), (0, u64::MAX)];
        (leader.live_bytes, leader.quota_bytes, leader.max_history_bytes) = (u64::MAX, Some(0), 0);
    });
    for (width, height) in [(0, 0), (1, 1), (2, 30), (200, 1), (24, 13), (80, 8), (80, 24), (200, 60)] {
        let plain = drawn(&extreme, width, height, false);
        assert!(plain.content.iter().all(|cell| (cell.fg, cell.bg) == (Color::Reset, Color::Reset)));
        assert_eq!(lines(&plain), lines(&drawn(&extreme, width, height, true)));
    }
}

#[test]
fn numbers_have_at_most_three_digits() {
    assert_eq!([0.0, 0.2, 999.0, 999.6, 9_960.0, 1.5e6].map(units::count), ["0", "0.2", "999", "1.0k", "10k", "1.5M"]);
    assert_eq!([15.6, 1_250.1, 32e6].map(units::latency), ["16us", "1.3ms", "32s"]);
    assert_eq!([0, 1_000, 256 << 20].map(units::size), ["0B", "1.0KiB", "256MiB"]);
    assert_eq!([119_999, 120_000, 7_200_000, 172_800_000].map(units::uptime), ["119s", "2m", "2h", "2d"]);
}

fn polled(node: u64, lines: &[&str]) -> Polled {
    let lines: String = lines.iter().map(|fields| format!(r#"{{"node":{node},{fields}}}"#)).collect();
    Polled { node, events: Ok(raft_view::from_lines(lines.as_bytes()).unwrap()) }
}

#[test]
fn logs_are_aligned_and_role_changes_have_their_reasons_in_order() {
    let state = r#""t":9000000,"type":"state","incarnation":1,"role":"follower","term":6,"base":{"index":2,"term":5},
        "log":[{"index":3,"count":2,"term":5},{"index":5,"count":2,"term":6}],"synced":6,"commit":4,"applied":4,
        "members":{"voters":[1,2,3],"learners":[]}"#;
    let (mut figures, now) = (figures(|_| ()), Instant::now());
    let elected = [
        state,
        r#""t":8000000,"type":"term","term":7,"vote":1"#,
        r#""t":8000000,"type":"role","from":"candidate","role":"leader","term":7,"cause":"","reason":"won\u001b""#,
        r#""t":8000000,"type":"append","entries":[{"index":6,"count":2,"term":7}]"#,
    ];
    let voted = r#""t":6000000,"type":"role","from":"leader","role":"follower","term":6,"cause":"","reason":"alone""#;
    for poll in [polled(1, &elected), polled(2, &[state, voted]), polled(3, &[state])] {
        figures.protocol.follow(poll, now);
    }
    let expected = [
        "ID  TERM  VOTE  COMMIT    LAST  TERMS FROM INDEX 1, (UNCOMMITTED)",
        "1      7     1       4       7   ·  ·  5  5 (6)(7)(7)",
        "2      6     -       4       6   ·  ·  5  5 (6)(6)",
    ];
    assert_eq!(lines(&drawn(&figures, 80, 12, true)).get(7..10), Some(&expected.map(str::to_owned)[..]));
    let text = |pieces: Vec<protocol::Piece>| pieces.into_iter().map(|(text, _)| text).collect::<String>();
    let changes: Vec<String> = figures.protocol.changes(now).into_iter().map(text).collect();
    assert_eq!(
        changes,
        ["  3s ago  term 6  n2 leader → follower: alone", "  1s ago  term 7  n1 candidate → leader: won\\u{1b}"]
    );

    let far = r#""t":9000000,"type":"append","entries":[{"index":8,"count":1999,"term":7}]"#;
    figures.protocol.follow(polled(1, &[far]), now);
    let apart = report::text(&figures);
    assert!(apart.contains("TERMS UP TO LAST") && apart.contains(expected[2]), "{apart}");
}
