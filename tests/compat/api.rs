//! Programs that use every public item of earlier releases must compile unchanged. `cargo xtask upgrade --record` adds the next release.

#[rustfmt::skip]
#[path = "releases/0.1.0/api.rs"]
mod release_0_1_0;

#[rustfmt::skip]
#[path = "releases/0.1.1/api.rs"]
mod release_0_1_1;

#[rustfmt::skip]
#[path = "releases/0.1.2/api.rs"]
mod release_0_1_2;

#[rustfmt::skip]
#[path = "releases/0.1.3/api.rs"]
mod release_0_1_3;

#[rustfmt::skip]
#[path = "releases/0.1.4/api.rs"]
mod release_0_1_4;

#[rustfmt::skip]
#[path = "releases/0.1.5/api.rs"]
mod release_0_1_5;
