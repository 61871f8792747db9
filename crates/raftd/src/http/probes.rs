//! The probes `/livez`, `/readyz` and `/health`, with the paths and parameters that etcd takes. Does no I/O.
//!
//! etcd's checks are derived from raftd's own: each fails with those whose [`Effect`] it covers.

use bytes::Bytes;
use hyper::{Response, StatusCode};

use super::response::{json, text};
use crate::metrics::{Check, Effect, Failure};

/// A check of etcd, and the effects that fail it.
type EtcdCheck = (&'static str, &'static [Effect]);

const DATA_CORRUPTION: EtcdCheck = ("data_corruption", &[Effect::Corrupt]);
const SERIALIZABLE_READ: EtcdCheck = ("serializable_read", &[Effect::Down, Effect::NoState, Effect::Corrupt]);
const LINEARIZABLE_READ: EtcdCheck =
    ("linearizable_read", &[Effect::Down, Effect::NoState, Effect::Corrupt, Effect::NoConsensus]);

/// The effects that etcd reports as alarms.
const ALARMS: [(&str, Effect); 2] = [("NOSPACE", Effect::NoSpace), ("CORRUPT", Effect::Corrupt)];

/// The parameters of a probe.
pub(crate) struct Query<'a>(pub(crate) &'a str);

impl Query<'_> {
    fn values(&self, name: &str) -> impl Iterator<Item = String> {
        form_urlencoded::parse(self.0.as_bytes()).filter(move |pair| pair.0 == name).map(|pair| pair.1.into_owned())
    }

    fn excludes(&self, name: &str) -> bool {
        self.values("exclude").any(|excluded| excluded == name)
    }

    /// Whether a check is excluded by its own name, or as an alarm.
    fn excludes_check(&self, check: &Check) -> bool {
        self.excludes(check.name) || ALARMS.iter().any(|(alarm, effect)| has(check, *effect) && self.excludes(alarm))
    }
}

fn has(check: &Check, effect: Effect) -> bool {
    check.failure.as_ref().is_some_and(|failure| failure.effect == effect)
}

/// `/livez`, or `/livez/NAME` for a `single` check.
pub(crate) fn livez(is_live: bool, single: Option<&str>, query: &Query<'_>) -> Response<Bytes> {
    let failure = (!is_live).then(|| Effect::Down.because("the event loop does not respond"));
    probe("livez", &[SERIALIZABLE_READ], vec![Check { name: "event_loop", failure }], single, query)
}

/// `/readyz`, or `/readyz/NAME` for a `single` check.
pub(crate) fn readyz(checks: Vec<Check>, is_learner: bool, single: Option<&str>, query: &Query<'_>) -> Response<Bytes> {
    // A learner serves every request, unlike one of etcd. So this check counts only if it is asked for.
    if single == Some("non_learner") {
        let failure = is_learner.then(|| Effect::NoConsensus.because("the node is a learner"));
        return report("readyz", &[Check { name: "non_learner", failure }], query);
    }
    probe("readyz", &[DATA_CORRUPTION, SERIALIZABLE_READ, LINEARIZABLE_READ], checks, single, query)
}

/// `/health`. With `serializable=true` it is a liveness probe, which must not fail because of other nodes.
pub(crate) fn health(mut checks: Vec<Check>, query: &Query<'_>) -> Response<Bytes> {
    let is_local = query.values("serializable").next().is_some_and(|value| value == "true");
    checks.retain(|check| !query.excludes_check(check));
    checks.retain(|check| !is_local || !(has(check, Effect::NoState) || has(check, Effect::NoConsensus)));
    // Monitoring matches on etcd's reasons, so they come first, and in etcd's order.
    let alarm = ALARMS.iter().find(|(_, effect)| checks.iter().any(|check| has(check, *effect)));
    let has_no_leader = checks.iter().any(|check| check.name == "leader" && check.failure.is_some());
    let reason = alarm
        .map(|(alarm, _)| format!("ALARM {alarm}"))
        .or_else(|| has_no_leader.then(|| "RAFT NO LEADER".to_owned()))
        .or_else(|| checks.into_iter().find_map(|check| check.failure).map(|failure| failure.reason));
    let status = if reason.is_none() { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    json(status, serde_json::json!({ "health": reason.is_none().to_string(), "reason": reason.unwrap_or_default() }))
}

fn probe(
    probe: &str,
    of_etcd: &[EtcdCheck],
    mut own: Vec<Check>,
    single: Option<&str>,
    query: &Query<'_>,
) -> Response<Bytes> {
    let (excluded, included): (Vec<EtcdCheck>, Vec<_>) =
        of_etcd.iter().partition(|(name, _)| single.is_none() && query.excludes(name));
    let is_covered = |check: &Check, by: &[EtcdCheck]| by.iter().flat_map(|by| by.1).any(|effect| has(check, *effect));
    if single.is_none() {
        own.retain(|own| !query.excludes_check(own) && (!is_covered(own, &excluded) || is_covered(own, &included)));
    }
    let derived = |(name, effects): EtcdCheck| {
        let mut failures = own.iter().filter_map(|check| check.failure.as_ref());
        Check { name, failure: failures.find(|failure| effects.contains(&failure.effect)).cloned() }
    };
    let mut checks: Vec<Check> = included.into_iter().map(derived).collect();
    checks.extend(own);
    let Some(single) = single else { return report(probe, &checks, query) };
    if let Some(check) = checks.iter().find(|check| check.name == single) {
        return report(probe, std::slice::from_ref(check), query);
    }
    // A node that is down runs only some of the checks, and the one that was asked for may be among the others.
    if checks.iter().any(|check| has(check, Effect::Down) || has(check, Effect::NoState)) {
        return report(probe, &checks, query);
    }
    text(StatusCode::NOT_FOUND, &format!("unknown check; /{probe}?verbose lists the checks"))
}

/// The format of Kubernetes and etcd. A failure always lists the checks.
fn report(probe: &str, checks: &[Check], query: &Query<'_>) -> Response<Bytes> {
    let (status, verdict) = match checks.iter().all(|check| check.failure.is_none()) {
        true if query.values("verbose").next().is_none() => return text(StatusCode::OK, "ok"),
        true => (StatusCode::OK, "passed"),
        false => (StatusCode::SERVICE_UNAVAILABLE, "failed"),
    };
    let line = |Check { name, failure }: &Check| match failure {
        None => format!("[+]{name} ok\n"),
        Some(Failure { reason, .. }) => format!("[-]{name} failed: {reason}\n"),
    };
    text(status, &format!("{}{probe} check {verdict}", checks.iter().map(line).collect::<String>()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The faults of a node, each as the check that it fails.
    const FAULTS: [(&str, Effect); 5] = [
        ("event_loop", Effect::Down),
        ("member", Effect::NoState),
        ("leader", Effect::NoConsensus),
        ("recovered", Effect::Corrupt),
        ("disk", Effect::NoSpace),
    ];

    fn with_fault(fault: &str) -> Vec<Check> {
        FAULTS.map(|(name, effect)| Check { name, failure: (name == fault).then(|| effect.because("why")) }).into()
    }

    /// The faults that fail a probe.
    fn failed_by(probe: impl Fn(Vec<Check>) -> Response<Bytes>) -> String {
        assert_eq!(probe(with_fault("none")).status(), StatusCode::OK);
        let fails = |fault: &&str| probe(with_fault(fault)).status() == StatusCode::SERVICE_UNAVAILABLE;
        FAULTS.iter().map(|(name, _)| *name).filter(fails).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn health_ignores_what_its_parameters_say() {
        for (query, faults) in [
            ("", "event_loop member leader recovered disk"),
            ("serializable=false&exclude=&exclude=unknown", "event_loop member leader recovered disk"),
            ("serializable=true", "event_loop recovered disk"),
            ("exclude=NOSPACE&serializable=true", "event_loop recovered"),
            ("exclude=%4EOSPACE&exclude=CORRUPT", "event_loop member leader"),
        ] {
            assert_eq!(failed_by(|checks| health(checks, &Query(query))), faults, "{query}");
        }
        for (fault, reason) in
            [("leader", "RAFT NO LEADER"), ("disk", "ALARM NOSPACE"), ("recovered", "ALARM CORRUPT"), ("member", "why")]
        {
            let body = health(with_fault(fault), &Query("")).into_body();
            assert_eq!(body, format!("{{\"health\":\"false\",\"reason\":\"{reason}\"}}\n"));
        }
    }

    #[test]
    fn checks_are_chosen_and_excluded_by_the_names_of_etcd_and_of_raftd() {
        for (single, query, faults) in [
            (None, "", "event_loop member leader recovered disk"),
            (None, "exclude=linearizable_read", "event_loop member recovered disk"),
            (None, "exclude=serializable_read&exclude=unknown", "event_loop member leader recovered disk"),
            (None, "exclude=serializable_read&exclude=linearizable_read", "recovered disk"),
            (None, "exclude=leader&exclude=NOSPACE", "event_loop member recovered"),
            (Some("data_corruption"), "", "recovered"),
            (Some("serializable_read"), "", "event_loop member recovered"),
            (Some("linearizable_read"), "exclude=linearizable_read", "event_loop member leader recovered"),
            (Some("non_learner"), "", ""),
            (Some("disk"), "", "disk"),
        ] {
            assert_eq!(failed_by(|checks| readyz(checks, false, single, &Query(query))), faults, "{single:?} {query}");
        }
        let of_learner = |single| readyz(with_fault("none"), true, single, &Query("")).status().as_u16();
        assert_eq!([None, Some("non_learner"), Some("unknown")].map(of_learner), [200, 503, 404]);
    }

    #[test]
    fn liveness_has_the_check_of_etcd_too() {
        let body = livez(true, None, &Query("verbose=true")).into_body();
        assert_eq!(body, "[+]serializable_read ok\n[+]event_loop ok\nlivez check passed\n");
        let status = |single, query| livez(false, single, &Query(query)).status().as_u16();
        assert_eq!([status(None, ""), status(Some("serializable_read"), "")], [503, 503]);
        assert_eq!(status(None, "exclude=serializable_read"), 200);
    }
}
