#!/usr/bin/env python3
"""Measures what large values cost three nodes of $RAFTD, and exits with 1 if a cost is above its bound."""

import argparse
import random
import statistics
import sys
import time

from large_values import ADD, Collection
from nodes import MIB, Node, cluster
from resp import PATIENCE_S, Redis, Refused

# Its default quota has room for the sorted set, which stores each member twice.
MEMORY_MIB = 1024
COLLECTION_MIB = 150
MAX_GROWTH_MIB = 64

SMALL_BITMAP_BYTES = 125_000
LARGE_BITMAP_BYTES = 12_000_000
MAX_RATIO = 3
ROUNDS = 5
ROUND_S = 1


def settle(nodes: list[Node]) -> None:
    """Waits until the nodes have returned their spare memory, in which a reply could hide."""
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        before = sum(node.resident_bytes() for node in nodes)
        time.sleep(3)
        if abs(sum(node.resident_bytes() for node in nodes) - before) < MIB:
            return
    raise AssertionError("the memory of the idle nodes keeps changing")


def growth_mib(nodes: list[Node], collection: Collection, redis: Redis) -> list[int]:
    """By how much each node grows at its peak while the collection is read."""
    settle(nodes)
    before = {node.id: node.resident_bytes() for node in nodes}
    for node in nodes:
        node.reset_peak()
    collection.read(redis)
    return [max(node.peak_bytes() - before[node.id], 0) // MIB for node in nodes]


def check_reads(kind: str) -> bool:
    collection = Collection(kind, COLLECTION_MIB * MIB)
    verdicts = []
    with cluster(MEMORY_MIB) as nodes:
        collection.write(Redis(nodes[0].port))
        for route, node in [("at the leader", nodes[0]), ("through a follower", nodes[1])]:
            what = f"{kind} of {COLLECTION_MIB} MiB, read {route}"
            try:
                growths = growth_mib(nodes, collection, Redis(node.port))
            except (OSError, Refused) as error:
                verdicts.append(report(f"{what}: {error}", has_passed=False))
                continue
            result = f"{what}: the leader grows by {growths[0]} MiB, a follower by {max(growths[1:])} MiB"
            verdicts.append(report(result, has_passed=max(growths) < MAX_GROWTH_MIB))
    return all(verdicts)


def setbit_seconds(nodes: list[Node], redis: Redis, size_bytes: int) -> dict[str, float]:
    """The costs of one SETBIT. The wait for the disk is most of its latency, so the CPU time counts too."""
    cpu_before = sum(node.cpu_seconds() for node in nodes)
    began = time.monotonic()
    count = 0
    while (elapsed := time.monotonic() - began) < ROUND_S:
        redis.ask("SETBIT", f"bits:{size_bytes}", random.randrange(size_bytes * 8), 1)
        count += 1
    cpu = sum(node.cpu_seconds() for node in nodes) - cpu_before
    return {"latency": elapsed / count, "CPU time of all nodes": cpu / count}


def check_setbit() -> bool:
    rounds: dict[int, list[dict[str, float]]] = {SMALL_BITMAP_BYTES: [], LARGE_BITMAP_BYTES: []}
    with cluster(MEMORY_MIB) as nodes:
        redis = Redis(nodes[0].port)
        for size_bytes in rounds:
            # Not zeros, which a sparse layout would not store.
            redis.ask("SET", f"bits:{size_bytes}", b"\x01" * size_bytes)
        # The sizes take turns, so that a busy moment of the machine hits both.
        for size_bytes in list(rounds) * ROUNDS:
            rounds[size_bytes].append(setbit_seconds(nodes, redis, size_bytes))

    verdicts = []
    for cost in rounds[SMALL_BITMAP_BYTES][0]:
        small = statistics.median(costs[cost] for costs in rounds[SMALL_BITMAP_BYTES])
        large = statistics.median(costs[cost] for costs in rounds[LARGE_BITMAP_BYTES])
        result = f"SETBIT, {cost}: {small * 1e6:.0f} µs at 125 kB, {large * 1e6:.0f} µs at 12 MB"
        verdicts.append(report(f"{result}, ratio {large / small:.1f}", has_passed=large <= MAX_RATIO * small))
    return all(verdicts)


def report(result: str, *, has_passed: bool) -> bool:
    print("ok    " if has_passed else "FAILED", result, flush=True)
    return has_passed


def main() -> None:
    # Many strings are not one collection: the reply to MGET is built in memory.
    parts = [kind for kind in ADD if kind != "strings"] + ["setbit"]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=parts, default=parts, help="run these parts instead of all")
    verdicts = [check_setbit() if part == "setbit" else check_reads(part) for part in parser.parse_args().only]
    sys.exit(0 if all(verdicts) else 1)


if __name__ == "__main__":
    main()
