"""Compares the CPU time of the scripts in script_costs.lua, for `cargo xtask bench`.

The arguments are the number of rounds, and then the loopback port and the process ID of raftd and of Valkey.
It prints JSON: for each server, the median µs of each script.
"""

import hashlib
import json
import socket
import sys
from pathlib import Path
from statistics import median

JOB = '{"class":"Mailer","queue":"default","args":[1234,"user@example.com"],"retry":true,"created_at":1700000000.25}'
# Requests are sent in pipelines, so that the cost of a short script is not hidden by that of the network.
MAX_PIPELINE = 200
SAMPLE_NS = 40_000_000


def encode(*words: str) -> bytes:
    return (f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode()


class Server:
    def __init__(self, port: str, process: str) -> None:
        self.connection = socket.create_connection(("127.0.0.1", int(port)), timeout=60)
        self.threads = Path("/proc", process, "task")

    def cpu_ns(self) -> int:
        return sum(int(path.read_text().split()[0]) for path in self.threads.glob("*/schedstat"))

    def send(self, requests: bytes) -> None:
        self.connection.sendall(requests + encode("PING"))
        replies = bytearray(b"\n")
        while not replies.endswith(b"+PONG\r\n"):
            received = self.connection.recv(1 << 20)
            assert received, "the server has closed the connection"
            replies += received
        assert b"\n-" not in replies, replies[:200]

    def cost_ns(self, request: bytes, count: int) -> float:
        start_ns = self.cpu_ns()
        for sent in range(0, count, MAX_PIPELINE):
            self.send(request * min(MAX_PIPELINE, count - sent))
        # The kernel adds up the time of a thread only when it stops running.
        self.send(b"")
        return (self.cpu_ns() - start_ns) / count


def compare(name: str, script: str, rounds: int, ours: Server, theirs: Server) -> tuple[float, float]:
    request = encode("EVALSHA", hashlib.sha1(script.encode()).hexdigest(), "1", name, JOB)
    for server in (ours, theirs):
        server.send(encode("SCRIPT", "LOAD", script) + request)
    count = 1
    while theirs.cost_ns(request, count) * count < SAMPLE_NS:
        count *= 2
    samples = [(ours.cost_ns(request, count), theirs.cost_ns(request, count)) for _ in range(rounds)]
    our_us, their_us = (median(side) / 1000 for side in zip(*samples, strict=True))
    return our_us, their_us


def main() -> None:
    rounds = int(sys.argv[1])
    ours = Server(*sys.argv[2:4])
    theirs = Server(*sys.argv[4:6])
    scripts = Path(__file__).with_suffix(".lua").read_text().split("\n\n")
    our_us: dict[str, float] = {}
    their_us: dict[str, float] = {}
    for script in scripts:
        name = script.splitlines()[0].removeprefix("-- ")
        our_us[name], their_us[name] = compare(name, script, rounds, ours, theirs)
    print(json.dumps({"raftd": our_us, "valkey": their_us}))


if __name__ == "__main__":
    main()
