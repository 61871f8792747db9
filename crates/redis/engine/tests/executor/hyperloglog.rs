//! What Redis cannot show about HyperLogLog. `tests/clients/redis` compares the rest.

use redis_engine::{Bench, Event, Standing};

use crate::support::{Talk, stored};
use crate::users::user;

#[test]
fn counting_needs_neither_the_right_nor_the_space_to_write() {
    let mut bench = Bench::default();
    bench.run("PFADD shared a b c");
    let before = stored(&bench);
    let reader = bench.connect_as(user(Standing::Restricted));
    assert_eq!(bench.ask(reader, "PFCOUNT shared"), ":3");
    assert!(bench.ask(reader, "PFMERGE shared own").starts_with("-NOPERM"));
    bench.executor.step(Event::DiskFull(true));
    assert_eq!(bench.run("PFCOUNT shared"), ":3");
    assert_eq!(stored(&bench), before);

    bench.executor.step(Event::DiskFull(false));
    assert_eq!(bench.ask(reader, "PFMERGE own shared; PFCOUNT own"), "+OK :3");
}
