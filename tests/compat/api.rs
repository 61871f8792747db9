//! Programs that use every public item of earlier releases must compile unchanged. `cargo xtask upgrade --record` adds the next release.

#[rustfmt::skip]
#[path = "releases/6d72e9b/api.rs"]
mod release_6d72e9b;

#[rustfmt::skip]
#[path = "releases/ed48b78/api.rs"]
mod release_ed48b78;

#[rustfmt::skip]
#[path = "releases/8fe6092/api.rs"]
mod release_8fe6092;

#[rustfmt::skip]
#[path = "releases/87efcc7/api.rs"]
mod release_87efcc7;

#[rustfmt::skip]
#[path = "releases/aa91de5/api.rs"]
mod release_aa91de5;

#[rustfmt::skip]
#[path = "releases/b4c9c83/api.rs"]
mod release_b4c9c83;
