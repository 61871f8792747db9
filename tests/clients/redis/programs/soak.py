#!/usr/bin/env python3
"""Three nodes of $RAFTD with 512 MiB each take both stores at their quota, whole-collection reads and drains, faulty
scripts and thousands of connections. Exits with 1 if a node ends or exceeds its memory, a client is disconnected, or
a drained element is missing."""

import argparse
import resource
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import soak_clients as clients
from large_values import ADD, Collection
from nodes import MIB, Node, cluster, raftctl
from resp import Redis

MEMORY_MIB = 512
# Of the quota of 153 MiB, these leave a quarter to the key-value store. The queue is larger than all buffers of a node.
COLLECTION_MIB = 4
QUEUE_MIB = 80


class Client(threading.Thread):
    """Runs the steps of one client, until a step has begun after `deadline` or fails."""

    def __init__(self, name: str, steps: Iterator[str], deadline: float) -> None:
        super().__init__(name=name, daemon=True)
        self.steps = steps
        self.deadline = deadline
        self.counts: Counter[str] = Counter()
        self.failure: Exception | None = None

    def run(self) -> None:
        try:
            while time.monotonic() < self.deadline:
                self.counts[next(self.steps)] += 1
            # Only one more step shows that its connections have lasted to the end.
            self.counts[next(self.steps)] += 1
            assert not all(step.startswith("refused") for step in self.counts), "all its requests were refused"
        except Exception as failure:
            self.failure = failure


def prepare(nodes: list[Node], connections: int) -> dict[str, Iterator[str]]:
    """Fills both stores, and returns the clients by their names."""
    redis = Redis(nodes[0].port)
    redis.ask("SET", "payload", clients.PAYLOAD)
    collections = [Collection(kind, COLLECTION_MIB * MIB) for kind in ADD]
    for collection in collections:
        collection.write(redis)
    queue = clients.Queue()
    queue.fill(redis, QUEUE_MIB * MIB)
    store = clients.Store(nodes)
    store.fill()
    print(f"the key-value store is full at {store.keys * clients.VALUE_BYTES // MIB} MiB", flush=True)

    readers = {f"the reader at node {node.id}": clients.read(node, collections) for node in nodes}
    return readers | {
        "the drainer": clients.drain(nodes, queue, store),
        "the reader of the queue": clients.peek(nodes[-1]),
        "the key-value writer": clients.overwrite(store),
        "the sender of scripts": clients.run_faulty_scripts(nodes),
        "the pool": clients.use_pool(nodes, connections),
    }


def check(nodes: list[Node], load: list[Client]) -> None:
    for node in nodes:
        peak_bytes = node.peak_bytes()
        assert peak_bytes <= MEMORY_MIB * MIB, f"node {node.id} has used {peak_bytes // MIB} MiB"
    failures = [f"{client.name}: {client.failure!r}" for client in load if client.failure]
    assert not failures, "; ".join(failures)


def soak(nodes: list[Node], seconds: int, connections: int) -> None:
    prepared = prepare(nodes, connections)
    load = [Client(name, steps, time.monotonic() + seconds) for name, steps in prepared.items()]
    for client in load:
        client.start()
    try:
        while any(client.is_alive() for client in load):
            check(nodes, load)
            time.sleep(0.5)
        check(nodes, load)
    finally:
        counts = sum((client.counts.copy() for client in load), Counter[str]())
        for step, count in sorted(counts.items()):
            print(f"{count:8} {step}")
        peaks = ", ".join(f"{node.peak_bytes() // MIB} MiB" for node in nodes)
        print(f"peak resident memory, the leader's first: {peaks}", flush=True)
    assert raftctl(nodes, "hash").get("equal"), "the states of the nodes differ"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=600, help="the duration of the load (default 600)")
    parser.add_argument("--connections", type=int, default=5000, help="the size of the pool (default 5000)")
    parser.add_argument("--cgroup", type=Path, metavar="FOLDER", help="a writable cgroup with the memory controller")
    arguments = parser.parse_args()

    _, max_open_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max_open_files, max_open_files))
    if arguments.cgroup:
        print(f"limit: each node has a cgroup of {MEMORY_MIB} MiB in {arguments.cgroup}")
    else:
        print(f"limit: --memory {MEMORY_MIB}MiB, checked by peak resident memory; with --cgroup the kernel enforces it")
    try:
        with cluster(MEMORY_MIB, arguments.cgroup) as nodes:
            soak(nodes, arguments.seconds, arguments.connections)
    except AssertionError as failure:
        sys.exit(f"FAILED: {failure}")
    print("passed")


if __name__ == "__main__":
    main()
