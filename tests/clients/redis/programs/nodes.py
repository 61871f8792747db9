"""Three nodes of $RAFTD on free loopback ports, and what the kernel reports about them."""

import json
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from resp import PATIENCE_S, Redis, Refused

MIB = 1 << 20
RAFTD = Path(os.environ.get("RAFTD", Path(__file__).resolve().parents[4] / "target/release/raftd"))
RAFTCTL = Path(os.environ.get("RAFTCTL", RAFTD.with_name("raftctl")))
XTASK = Path(os.environ.get("XTASK", RAFTD.with_name("xtask")))
# An election closes all Redis connections. The nodes share their cores with the load, which must not cause one.
TIMERS = ["--election-timeout", "3s..6s", "--heartbeat-interval", "100ms"]


@dataclass
class Node:
    id: int
    port: int
    process: subprocess.Popen[bytes]

    def resident_bytes(self) -> int:
        return self.status_bytes("VmRSS")

    def peak_bytes(self) -> int:
        return self.status_bytes("VmHWM")

    def reset_peak(self) -> None:
        Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")

    def status_bytes(self, field: str) -> int:
        if self.process.poll() is None:
            for line in Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
                if line.startswith(field):
                    return int(line.split()[1]) * 1024
        raise AssertionError(f"node {self.id} has ended with status {self.process.wait()}")

    def cpu_seconds(self) -> float:
        after_name = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2]
        user_ticks, system_ticks = after_name.split()[11:13]
        return (int(user_ticks) + int(system_ticks)) / os.sysconf("SC_CLK_TCK")


@contextmanager
def cluster(memory_mib: int, cgroup: Path | None = None) -> Iterator[list[Node]]:
    """Yields the nodes, the leader first. Each gets a limited group in `cgroup`, or else `--memory`."""
    # The default action would leave the nodes running.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    folder = Path(tempfile.mkdtemp(prefix="raftd-"))
    ports = dict(enumerate(free_ports(3), start=1))
    members = [f"127.0.0.1:{port}" for port in ports.values()]
    with ExitStack() as cleanup:
        if "KEEP" in os.environ:
            print(f"the logs and the data stay in {folder}")
        else:
            cleanup.callback(shutil.rmtree, folder)

        nodes = []
        for node_id, port in ports.items():
            command = [str(XTASK.resolve()), "node", "raftd", str(RAFTD.resolve()), str(node_id), *members]
            command += ["--", *TIMERS]
            if cgroup:
                runner = cleanup.enter_context(limited_group(cgroup.resolve() / f"{folder.name}-{node_id}", memory_mib))
                command = runner + command
            else:
                command += ["--memory", f"{memory_mib}MiB"]
            with (folder / f"n{node_id}.log").open("wb") as log:
                process = subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=log)
            cleanup.callback(process.wait)
            cleanup.callback(process.kill)
            nodes.append(Node(node_id, port, process))

        for node in nodes:
            wait_until_serving(node)
        leader = raftctl(nodes, "status")["leader"]
        yield sorted(nodes, key=lambda node: node.id != leader)


def raftctl(nodes: list[Node], *words: str) -> dict[str, object]:
    endpoints = ",".join(f"127.0.0.1:{node.port}" for node in nodes)
    flags = ["--endpoints", endpoints, "--output", "json", "--timeout", f"{PATIENCE_S}s"]
    return dict(json.loads(subprocess.run([RAFTCTL, *flags, *words], stdout=subprocess.PIPE).stdout))


@contextmanager
def limited_group(group: Path, memory_mib: int) -> Iterator[list[str]]:
    """Creates a cgroup without swap, and yields the words that run a command in it."""
    limit = str(memory_mib * MIB)
    of_v2 = {"memory.max": limit, "memory.swap.max": "0"}
    of_v1 = {"memory.limit_in_bytes": limit, "memory.memsw.limit_in_bytes": limit}
    group.mkdir()
    try:
        settings = {name: value for name, value in (of_v2 | of_v1).items() if (group / name).exists()}
        assert settings, f"{group.parent} does not give its groups the memory controller"
        for name, value in settings.items():
            (group / name).write_text(value)
        yield ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(group / "cgroup.procs")]
    finally:
        group.rmdir()


def free_ports(count: int) -> list[int]:
    first, last = os.environ.get("PORTS", "10000-31999").split("-")
    candidates = list(range(int(first), int(last) + 1))
    random.shuffle(candidates)
    ports: list[int] = []
    for port in candidates:
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            ports.append(port)
        if len(ports) == count:
            return ports
    raise AssertionError(f"fewer than {count} of the PORTS are free")


def wait_until_serving(node: Node) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline and node.process.poll() is None:
        with suppress(OSError, Refused):
            Redis(node.port).ask("DBSIZE")
            return
        time.sleep(0.1)
    raise AssertionError(f"node {node.id} does not serve Redis clients; KEEP=1 keeps its log")
