//! The commands whose job raftd does in another way.

use redis_engine::Bench;

use crate::support::Talk;

#[test]
fn a_declined_command_stays_unknown_and_names_its_equivalent() {
    for (request, equivalent) in [
        ("BGSAVE", "raftctl backup"),
        ("acl setuser app >hunter2", "raftctl user"),
        ("ReplicaOf host 6379", "raftctl member add"),
        ("DUMP key", "raftctl export redis"),
        ("SENTINEL FAILOVER mymaster", "raftctl leader transfer"),
        ("FUNCTION LOAD code", "EVAL"),
    ] {
        let reply = Bench::default().run(request);
        assert!(reply.starts_with("-ERR unknown ") && reply.contains(equivalent), "{reply}");
        assert!(!reply.contains("hunter2"), "{reply}");
    }
}
