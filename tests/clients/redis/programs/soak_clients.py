"""The clients of the soak. Each is an endless generator that yields what it has just done, and raises what is wrong.

A node may refuse a request, if that changes nothing. It may not close a connection: all these clients keep reading.
"""

import http.client
import itertools
import os
import time
from collections.abc import Iterator
from contextlib import closing
from http import HTTPStatus

from large_values import ELEMENT_BYTES, ELEMENTS_PER_COMMAND, Collection, element
from nodes import Node
from resp import PATIENCE_S, Redis, Refused, Reply

VALUE_BYTES = 64 << 10
# How long both stores stay at their quota before each drain.
FULL_S = 5
# What pooled connections read, and subscribers receive. In sum it is far more than a node may buffer.
PAYLOAD = b"p" * (32 << 10)
CONNECTIONS_PER_SUBSCRIBER = 10

FAULTY_SCRIPTS = [
    "while true do end",
    "local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 1e5) .. i end",
    "local function f() return 1 + f() end return f()",
    "local s = 'x' while true do s = s .. s end",
    "while true do pcall(function() while true do end end) end",
    "local t = {} while true do t[#t + 1] = redis.call('lrange', 'list', 0, -1) end",
    "local t = {} t[1] = t return cjson.encode(t)",
    "return string.find(string.rep('a', 1e4), string.rep('a-', 20) .. 'b')",
    "return redis.call('incr', 'list')",
    "this is not Lua",
]


class Store:
    """The key-value store, through its HTTP API."""

    def __init__(self, nodes: list[Node]) -> None:
        self.nodes = nodes
        self.keys = 0

    def request(self, method: str, number: int, body: bytes | None = None) -> tuple[int, bytes]:
        node = self.nodes[number % len(self.nodes)]
        with closing(http.client.HTTPConnection("127.0.0.1", node.port, PATIENCE_S)) as connection:
            connection.request(method, f"/kv/soak/{number}", body)
            response = connection.getresponse()
            return response.status, response.read()

    def put(self, number: int, value: bytes) -> bool:
        """Returns whether there was room."""
        status, body = self.request("PUT", number, value)
        assert status == HTTPStatus.OK or b"no_space" in body, body
        return status == HTTPStatus.OK

    def fill(self) -> None:
        while self.put(self.keys, os.urandom(VALUE_BYTES)):
            self.keys += 1


class Queue:
    """A list of numbered elements."""

    def __init__(self) -> None:
        self.numbers = range(0)

    def fill(self, redis: Redis, size_bytes: int | None = None) -> None:
        """Pushes until the list has this size, or Redis is at its quota."""
        while size_bytes is None or len(self.numbers) * ELEMENT_BYTES < size_bytes:
            added = range(self.numbers.stop, self.numbers.stop + ELEMENTS_PER_COMMAND)
            try:
                redis.ask("RPUSH", "queue", *map(element, added))
            except Refused as error:
                assert str(error).startswith("OOM"), error
                return
            self.numbers = range(self.numbers.start, added.stop)

    def take_all(self, redis: Redis, command: str) -> Reply:
        if command == "LPOP":
            return redis.ask("LPOP", "queue", len(self.numbers))
        redis.ask("MULTI")
        redis.ask("LRANGE", "queue", 0, -1)
        redis.ask("DEL", "queue")
        replies = redis.ask("EXEC")
        assert isinstance(replies, list), replies
        return replies[0]

    def drain(self, redis: Redis, command: str) -> bool:
        """Returns whether the drain was accepted."""
        try:
            taken = self.take_all(redis, command)
        except Refused as error:
            assert redis.ask("LLEN", "queue") == len(self.numbers), f"a refused drain has removed elements: {error}"
            return False
        assert taken == list(map(element, self.numbers)), f"{command} did not deliver its {len(self.numbers)} elements"
        assert redis.ask("LLEN", "queue") == 0, f"{command} has left elements"
        self.numbers = range(self.numbers.stop, self.numbers.stop)
        return True


def drain(nodes: list[Node], queue: Queue, store: Store) -> Iterator[str]:
    """Fills both stores until they refuse more, and then takes the whole queue at once."""
    connections = [Redis(node.port) for node in nodes]
    # Three nodes and two commands give every combination.
    for redis, command in zip(itertools.cycle(connections), itertools.cycle(["MULTI", "LPOP"])):
        queue.fill(redis)
        store.fill()
        time.sleep(FULL_S)
        route = "at the leader" if redis is connections[0] else "through a follower"
        is_drained = len(queue.numbers) > 0 and queue.drain(redis, command)
        yield f"drains with {command} {route}" if is_drained else "refused drains"


def overwrite(store: Store) -> Iterator[str]:
    assert store.keys > 0, "the key-value store has no room at all"
    for number in itertools.cycle(range(store.keys)):
        value = os.urandom(VALUE_BYTES)
        if store.put(number, value):
            assert store.request("GET", number) == (HTTPStatus.OK, value), f"the write of key {number} is lost"
            yield "overwrites"
        else:
            yield "refused overwrites"
        time.sleep(0.02)


def read(node: Node, collections: list[Collection]) -> Iterator[str]:
    redis = Redis(node.port)
    for collection in itertools.cycle(collections):
        try:
            collection.read(redis)
            yield "reads of a whole collection"
        except Refused:
            yield "refused reads"
        time.sleep(0.5)


def peek(node: Node) -> Iterator[str]:
    """Reads the whole queue while it is filled and drained. Each reply must be one version of it."""
    redis = Redis(node.port)
    while True:
        try:
            found = redis.ask("LRANGE", "queue", 0, -1)
            assert isinstance(found, list), found
            first = int(found[0].rstrip(b".")) if found and isinstance(found[0], bytes) else 0
            assert all(item == element(number) for number, item in enumerate(found, first)), "the queue has a gap"
            yield "reads of the whole queue"
        except Refused:
            yield "refused reads"
        time.sleep(FULL_S)


def run_faulty_scripts(nodes: list[Node]) -> Iterator[str]:
    connections = [Redis(node.port) for node in nodes]
    for redis, script in zip(itertools.cycle(connections), itertools.cycle(FAULTY_SCRIPTS)):
        try:
            reply = redis.ask("EVAL", script, 0)
        except Refused:
            yield "faulty scripts"
        else:
            raise AssertionError(f"{script} has returned {reply!r}")
        # A script may keep all other clients waiting for as long.
        time.sleep(5)


def use_pool(nodes: list[Node], size: int) -> Iterator[str]:
    """Keeps `size` connections open, and uses each in every round."""
    pool = [Redis(node.port) for node in itertools.islice(itertools.cycle(nodes), size)]
    subscribers = [pool.pop() for _ in range(size // CONNECTIONS_PER_SUBSCRIBER)]
    for redis in subscribers:
        redis.ask("SUBSCRIBE", "news")

    while True:
        receivers = pool[0].ask("PUBLISH", "news", PAYLOAD)
        assert receivers == len(subscribers), f"{receivers!r} of {len(subscribers)} subscribers are left"
        for redis in subscribers:
            assert redis.receive() == [b"message", b"news", PAYLOAD], "a subscriber got a wrong message"
        for redis in pool:
            assert redis.ask("GET", "payload") == PAYLOAD, "a pooled connection got a wrong reply"
        yield f"rounds of all {size} connections"
        time.sleep(1)
