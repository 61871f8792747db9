//! The library's test cluster with apps that are lent as in a real node, and that can change their version.

use std::assert_matches;
use std::time::Duration;

use raft_core::{Instant, NodeId};
use raft_node::testing::Host;
use raft_node::testing::rig::{Probe, Program, Rig, ServerOf, Step};
use raft_node::{Answer, App, NodeError, Typed};
use raft_replica::replica::work::Work;
use raft_replica::replica::{Request, Settings};

pub(crate) struct Apps<A> {
    new_app: Box<dyn Fn() -> A>,
    answers: Vec<Option<Answer>>,
    failure: Option<String>,
}

impl<A: App> Program for Apps<A> {
    type Machine = Typed<A>;
    type Service = Probe;

    fn launch(&mut self, _: NodeId, _: &Host) -> (Typed<A>, Probe) {
        (Typed::new((self.new_app)()), Probe::default())
    }

    fn configure(&mut self, settings: &mut Settings) {
        settings.lends_apps = true;
    }

    fn handle_work(&mut self, _: Instant, server: &mut ServerOf<Self>, _: &Work<Typed<A>>) {
        for (number, answer) in server.with_service(|probe, _| std::mem::take(&mut probe.answers)) {
            self.answers[number as usize] = Some(answer);
        }
    }

    fn handle_failure(&mut self, _: NodeId, error: NodeError) {
        self.failure = Some(error.to_string());
    }
}

pub(crate) struct AppCluster<A: App> {
    pub(crate) rig: Rig<Apps<A>>,
}

impl<A: App> AppCluster<A> {
    pub(crate) fn new(nodes: u64, new_app: impl Fn() -> A + 'static) -> Self {
        let mut cluster = Self::stopped(nodes, new_app);
        cluster.rig.start_all();
        cluster.rig.settle();
        cluster
    }

    pub(crate) fn stopped(nodes: u64, new_app: impl Fn() -> A + 'static) -> Self {
        Self { rig: Rig::of(Apps { new_app: Box::new(new_app), answers: Vec::new(), failure: None }, nodes, 1) }
    }

    /// Ends all nodes, and runs another version on their disks for some comparisons. Returns why that fails, if it does.
    pub(crate) fn restart_as<B: App>(&mut self, new_app: impl Fn() -> B + 'static) -> Result<AppCluster<B>, String> {
        let mut next = AppCluster::stopped(self.rig.servers.len() as u64, new_app);
        next.rig.config.snapshot_threshold_bytes = self.rig.config.snapshot_threshold_bytes;
        for id in self.rig.ids() {
            self.rig.crash(id);
            next.rig.server(id).disk = self.rig.server(id).disk.clone();
            next.rig.try_start(id).map_err(|error| error.to_string())?;
        }

        next.rig.run_for(Duration::from_secs(4));
        next.rig.program.failure.take().map_or(Ok(next), Err)
    }

    pub(crate) fn app(&self, id: NodeId) -> &A {
        self.rig.replica(id).machine().app()
    }

    pub(crate) fn logged(&self, id: NodeId) -> String {
        self.rig.servers[&id].events.iter().map(|event| format!("{event}\n")).collect()
    }

    /// Returns the number of the request.
    pub(crate) fn submit(&mut self, at: NodeId, request: Request) -> usize {
        let number = self.rig.program.answers.len();
        self.rig.program.answers.push(None);
        self.rig.request(at, number as u64, request, self.rig.now.after(Duration::from_secs(50)));
        number
    }

    pub(crate) fn answer(&self, number: usize) -> Option<&Answer> {
        self.rig.program.answers[number].as_ref()
    }

    pub(crate) fn ask(&mut self, at: NodeId, request: Request) -> Answer {
        let number = self.submit(at, request);
        self.rig.run_until(|rig| rig.program.answers[number].is_some());
        self.answer(number).unwrap().clone()
    }

    pub(crate) fn apply(&mut self, at: NodeId, command: &A::Command) {
        let answer = self.ask(at, Request::Propose(Typed::<A>::encode(command).unwrap()));
        assert_matches!(answer, Answer::Applied(_));
    }

    /// Returns whether that has succeeded.
    pub(crate) fn take_snapshot(&mut self, at: NodeId) -> bool {
        self.rig.run_for(Duration::from_millis(100));
        self.ask(at, Request::CopyState { covers: None });
        self.rig.run_for(Duration::from_millis(100));

        let status = self.rig.replica(at).status();
        status.snapshot.is_some_and(|last| last.index == status.applied_index)
    }

    /// Runs while the machines' threads of the `slow` nodes finish nothing.
    pub(crate) fn run_with_slow_threads(&mut self, slow: &[NodeId], time: Duration) {
        let end = self.rig.now.after(time);

        while self.rig.now < end {
            let step = self.rig.steps().find(|step| !matches!(step, Step::MachineJob(id) if slow.contains(id)));
            match step {
                Some(step) => self.rig.run(step),
                None => self.rig.pass_time_to(end),
            }
        }
    }
}
