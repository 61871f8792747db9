//! The steps of an operator, as the manual describes them, and the check that follows each.

use std::collections::{BTreeMap, BTreeSet};

use base64::prelude::{BASE64_STANDARD, Engine};
use raftd_local::{Peers, Ports, System};
use raftd_tests::patience::until;
use raftd_tests::programs::{folder, output_of};
use raftd_tests::{Ctl, raftd};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::member::Member;

pub(super) struct Site {
    flags: System,
    members: BTreeMap<u64, Member>,
    /// The keys that were acknowledged, in base64.
    keys: BTreeSet<String>,
    revision: u64,
    /// The last byte of the address to which machines have last moved.
    host: u8,
    ports: Ports,
    folder: TempDir,
}

impl Site {
    /// Starts a first member that lists only itself, as kubeadm does.
    pub(super) fn found(flags: System) -> Self {
        let (ports, folder) = (Ports::reserve().unwrap(), folder());
        let mut first = Member::new(flags, 1, &ports, folder.path());
        first.start();

        let members = BTreeMap::from([(1, first)]);
        let mut site = Self { flags, members, keys: BTreeSet::new(), revision: 0, host: 1, ports, folder };
        site.write_and_check();
        site
    }

    pub(super) fn slots(&self) -> Vec<u64> {
        self.members.keys().copied().collect()
    }

    pub(super) fn grow(&mut self) {
        let slot = (1..10).find(|slot| !self.members.contains_key(slot)).unwrap();
        let mut member = Member::new(self.flags, slot, &self.ports, self.folder.path());
        member.list.extend(self.list());
        member.joins = true;
        self.add(member);
    }

    fn add(&mut self, mut member: Member) {
        if self.flags == System::Etcd {
            self.first().call("cluster/member/add", &json!({"peerURLs": [format!("http://{}", member.peers)]}));
        }
        member.start();
        if self.flags == System::Raftd {
            self.add_and_wait(member.slot, &member);
        }
        self.members.insert(member.slot, member);
        self.write_and_check();
    }

    fn add_and_wait(&self, id: u64, member: &Member) {
        let added = format!("{id}={}", member.peers);
        until(|| self.ctl().run(&["member", "add", &added, "--wait"]), |answer| answer.code == 0);
    }

    /// The member gets an empty disk and keeps its flags. Nobody helps it.
    pub(super) fn lose_disk_and_wait(&mut self, slot: u64) {
        self.member(slot).lose_disk();
        self.member(slot).start();
    }

    /// Likewise, with `member add --wait`. Its success must mean that another member can be spared at once.
    pub(super) fn lose_disk_and_add(&mut self, slot: u64) {
        let id = self.member(slot).id();
        self.lose_disk_and_wait(slot);
        self.add_and_wait(id, &self.members[&slot]);

        let other = self.slots().into_iter().find(|other| *other != slot).unwrap();
        self.member(other).node.kill();
        self.check(&self.members[&slot]);
        self.member(other).start();
    }

    /// Restarts these members at other addresses, with the new list. The others keep their flags.
    pub(super) fn relocate(&mut self, slots: &[u64]) {
        self.host += 1;
        let host = self.host;
        for &slot in slots {
            self.member(slot).node.kill();
            self.member(slot).move_to(host);
        }

        let (list, flags) = (self.list(), self.flags);
        for &slot in slots {
            let member = self.member(slot);
            member.list.clone_from(&list);
            member.joins &= flags == System::Etcd;
            member.start();
        }
        let lists_all = |listed: &String| list.values().all(|address| listed.contains(address));
        until(|| self.ctl().run(&["member", "list"]).json().to_string(), lists_all);
    }

    pub(super) fn remove(&mut self, slot: u64) {
        let mut member = self.members.remove(&slot).unwrap();
        let id = member.id();
        let remove = || self.ctl().run(&["member", "remove", &id.to_string()]);
        // A removal that has timed out may have taken place.
        until(remove, |answer| answer.code == 0 || !self.voters().contains(&json!(id)));
        if self.flags == System::Etcd {
            assert!(member.node.wait().success());
        }
        member.lose_disk();
    }

    /// All disks are lost. One member is restored, and the others join it, each with the list of all.
    pub(super) fn restore(&mut self) {
        let backup = self.folder.path().join(format!("backup-{}", self.revision));
        until(|| self.ctl().run(&["backup", backup.to_str().unwrap()]), |answer| answer.code == 0);
        let list = self.list();
        let mut members: Vec<Member> = std::mem::take(&mut self.members).into_values().collect();
        for member in &mut members {
            member.lose_disk();
            member.list.clone_from(&list);
            member.joins = self.flags == System::Etcd;
        }

        let mut first = members.remove(0);
        let (id, cluster) = (first.slot.to_string(), format!("{}={}", first.slot, first.peers));
        let mut restore = raftd();
        restore.args(["restore", "--id", &id, "--cluster", &cluster]);
        output_of(restore.arg("--from").arg(&backup).arg("--data-dir").arg(first.node.data()));
        first.joins = false;
        first.start();
        self.members.insert(first.slot, first);

        self.write_and_check();
        members.into_iter().for_each(|member| self.add(member));
    }

    /// Checks each member, writes through it, and waits until all of them vote.
    pub(super) fn write_and_check(&mut self) {
        for member in self.members.values() {
            self.check(member);

            let key = BASE64_STANDARD.encode(format!("key {}", self.keys.len()));
            let written = member.call("kv/put", &json!({"key": key, "value": key}));
            let revision = written["header"]["revision"].as_str().unwrap().parse().unwrap();
            assert!(revision > self.revision, "revision {revision} follows {}", self.revision);
            self.revision = revision;
            self.keys.insert(key);
        }
        self.wait_until_all_vote();
    }

    /// A new voter is listed from the joint configuration on, in which the old voters still need their own majority. So the change
    /// must also be complete before a disk can be lost.
    fn wait_until_all_vote(&self) {
        let ids: BTreeSet<u64> = self.members.values().map(Member::id).collect();
        until(|| self.voters(), |voters| json!(voters) == json!(ids));

        // Promoting a voter changes nothing, and is rejected during another change.
        let voter = ids.first().unwrap().to_string();
        let promote = || self.ctl().run(&["member", "promote", &voter]).json();
        until(promote, |members| members["voters"] == json!(ids));
    }

    /// The first thing that the member serves must be all that was acknowledged.
    fn check(&self, member: &Member) {
        let all = member.call("kv/range", &json!({"key": "AA==", "range_end": "AA=="}));
        let items = all["kvs"].as_array().into_iter().flatten();
        let keys: BTreeSet<String> = items.map(|item| item["key"].as_str().unwrap().to_owned()).collect();
        assert_eq!(keys, self.keys, "at member {}", member.slot);
    }

    fn voters(&self) -> Vec<Value> {
        let members = until(|| self.ctl().run(&["member", "list"]), |answer| answer.code == 0).json();
        members["voters"].as_array().unwrap().clone()
    }

    fn list(&self) -> Peers {
        self.members.values().map(|member| (member.slot, member.peers.clone())).collect()
    }

    fn ctl(&self) -> Ctl {
        let endpoints: Vec<&str> = self.members.values().map(|member| &*member.clients).collect();
        Ctl::new(&endpoints.join(","))
    }

    fn first(&self) -> &Member {
        self.members.values().next().unwrap()
    }

    fn member(&mut self, slot: u64) -> &mut Member {
        self.members.get_mut(&slot).unwrap()
    }
}
