//! Builds Lua 5.1 with `src/vm/hooks.h` as its user header.

use std::env;

/// Lua lets integers overflow in several places, such as the index of a table, and `-fwrapv` defines the result.
const FLAGS: &str = "-Isrc/vm -DLUA_USER_H=<hooks.h> -fwrapv";

#[expect(unsafe_code, reason = "lua-src takes compiler flags only from the environment")]
fn main() {
    println!("cargo::rerun-if-changed=src/vm/hooks.h");
    println!("cargo::rerun-if-changed=src/vm/hooks.c");
    println!("cargo::rerun-if-env-changed=CC");
    println!("cargo::rerun-if-env-changed=CFLAGS");

    let inherited = env::var("CFLAGS").unwrap_or_default();
    // SAFETY: this process has no other thread.
    unsafe { env::set_var("CFLAGS", format!("{inherited} {FLAGS}")) };

    // With `debug`, Lua checks every use of its API. Tests are optimised too, because some exhaust the real budgets.
    let has_assertions = env::var_os("CARGO_CFG_DEBUG_ASSERTIONS").is_some();
    let is_quick_build = !has_assertions && env::var("OPT_LEVEL").is_ok_and(|level| level == "0");
    let opt_level = if is_quick_build { "0" } else { "2" };
    lua_src::Build::new().debug(has_assertions).opt_level(opt_level).build(lua_src::Lua51).print_cargo_metadata();
}
