//! No input takes memory of its own choosing. A program of its own, because it counts what the whole process has.

#[expect(dead_code, reason = "this test needs only the stride")]
#[path = "../../harness/share.rs"]
mod share;

use peak_alloc::PeakAlloc;
use raft_view::live_page;
use raftd_fuzz::{TARGETS, seeds};

#[global_allocator]
static MEMORY: PeakAlloc = PeakAlloc;

/// What a target may take beside: the largest things it makes of itself are a disk and the window it is read through.
const ITS_OWN_BYTES: usize = 512 << 10;
/// What an HTTP connection may take beside its response.
const CONNECTION_BYTES: usize = 128 << 10;
/// What it may take for each byte of input.
const FACTOR: usize = 16;

#[test]
fn memory_is_in_proportion_to_the_input() {
    let seeds = seeds::all();
    for (target, body) in TARGETS {
        // `GET /` is answered with the live view, whose size does not depend on the input.
        let its_own = if target == "foreign" { live_page("").capacity() + CONNECTION_BYTES } else { ITS_OWN_BYTES };

        for seed in seeds.iter().filter(|seed| seed.target == target) {
            // Each four bytes in turn claim to be the largest size there is.
            for at in (0..=seed.bytes.len().min(1_500)).step_by(3 * share::stride()) {
                let mut bytes = seed.bytes.clone();
                bytes.iter_mut().skip(at).take(4).for_each(|byte| *byte = 0xff);
                MEMORY.reset_peak_usage();
                let before = MEMORY.current_usage();
                body(&bytes);
                let taken = MEMORY.peak_usage().saturating_sub(before);
                let most = its_own + FACTOR * bytes.len();
                assert!(
                    taken <= most,
                    "{taken} bytes for the {} of {target}'s seed {}, byte {at}",
                    bytes.len(),
                    seed.name
                );
            }
        }
    }
}
