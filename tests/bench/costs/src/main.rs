//! Counts the instructions of the servers' main paths with callgrind. `cargo xtask costs` runs it, and compares with `counts.txt`.
//!
//! Each path runs on one thread, with disks, links and a clock in memory, so that a count does not depend on the machine's load.
//! It includes the work of all replicas, and leaves out the kernel, the sockets and the framing of HTTP/2.

#![expect(missing_docs, reason = "the macros of gungraun generate public items")]

mod etcd;
mod native;
mod redis;
mod typed;
mod workload;

use gungraun::{library_benchmark, library_benchmark_group, main};

use crate::etcd::Etcd;
use crate::native::Native;
use crate::redis::Redis;
use crate::typed::Calling;

/// That of `raftd`.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

// Each function returns its servers, so that dropping them is not counted.

#[library_benchmark(setup = Native::start)]
fn native_set(mut native: Native) -> Native {
    native.set_all();
    native
}

#[library_benchmark(setup = Native::start)]
fn native_get(mut native: Native) -> Native {
    native.get_all();
    native
}

#[library_benchmark(setup = Etcd::start)]
fn etcd_put(etcd: Etcd) -> Etcd {
    etcd.put_all();
    etcd
}

#[library_benchmark(setup = Etcd::start)]
fn etcd_range(etcd: Etcd) -> Etcd {
    etcd.range_all();
    etcd
}

#[library_benchmark(setup = Redis::start)]
fn redis_set(mut redis: Redis) -> Redis {
    redis.set_all();
    redis
}

#[library_benchmark(setup = Redis::start)]
fn redis_get(mut redis: Redis) -> Redis {
    redis.get_all();
    redis
}

#[library_benchmark(setup = Redis::start)]
fn redis_pipelined_get(mut redis: Redis) -> Redis {
    redis.get_all_in_pipelines();
    redis
}

#[library_benchmark(setup = Calling::start)]
fn typed_command(mut calling: Calling) -> Calling {
    calling.call_all();
    calling
}

library_benchmark_group!(
    name = paths,
    benchmarks =
        [native_set, native_get, etcd_put, etcd_range, redis_set, redis_get, redis_pipelined_get, typed_command]
);
main!(library_benchmark_groups = paths);
