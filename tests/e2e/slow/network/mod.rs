//! Real servers on hosts with slow or faulty links between them. The benchmark counts the round trips of requests; these tests check
//! that the cluster makes progress at all.

mod distance;
mod narrow_link;
mod overload;
mod redis_failover;
mod redis_overload;
mod silence;
