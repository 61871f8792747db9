//! The whole life of a cluster, with real processes: it grows, loses disks, moves, shrinks and is restored, in a random order.
//!
//! After each step, the first response of every member must hold all acknowledged writes. So no member ever serves a second
//! cluster. `LIFE_SEEDS=1..20` runs other orders than the one of the gate.

mod member;
mod site;

use std::ops::Range;

use raftd_local::System;
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64;

use self::site::Site;

#[derive(Clone, Copy, Debug)]
enum Step {
    Grow,
    LoseFirstDisk,
    LoseAnyDisk,
    MoveOne,
    MoveAll,
    Remove,
    Restore,
}

const STEPS: [Step; 7] =
    [Step::Grow, Step::LoseFirstDisk, Step::LoseAnyDisk, Step::MoveOne, Step::MoveAll, Step::Remove, Step::Restore];

fn seeds() -> Range<u64> {
    let seeds = std::env::var("LIFE_SEEDS").unwrap_or_else(|_| "1..2".to_owned());
    let (first, end) = seeds.split_once("..").expect("LIFE_SEEDS is FIRST..END");
    first.parse().unwrap()..end.parse().unwrap()
}

fn live(flags: System, seed: u64) {
    let mut random = Pcg64::seed_from_u64(seed);
    let mut steps = STEPS;
    steps.sort_by_cached_key(|_| random.next_u64());

    let mut site = Site::found(flags);
    for step in steps {
        // The slot of a removed member is taken again.
        while site.slots().len() < 3 {
            site.grow();
        }
        let slots = site.slots();
        let any = slots[random.next_u32() as usize % slots.len()];
        println!("seed {seed}: {step:?}, of {slots:?} with {any}");

        match step {
            Step::Grow => site.grow(),
            Step::LoseFirstDisk => site.lose_disk_and_wait(slots[0]),
            Step::LoseAnyDisk => site.lose_disk_and_add(any),
            Step::MoveOne => site.relocate(&[any]),
            Step::MoveAll => site.relocate(&slots),
            Step::Remove => site.remove(any),
            Step::Restore => site.restore(),
        }
        site.write_and_check();
    }
}

#[test]
fn a_cluster_with_its_own_flags_stays_one_and_loses_nothing() {
    seeds().for_each(|seed| live(System::Raftd, seed));
}

#[test]
fn a_cluster_with_the_flags_of_etcd_stays_one_and_loses_nothing() {
    seeds().for_each(|seed| live(System::Etcd, seed));
}
