"""A large value of each type: how it is written, and how it is read with one command."""

from collections.abc import Iterator
from dataclasses import dataclass

from resp import Redis, Reply, Word

ELEMENT_BYTES = 1024
ELEMENTS_PER_COMMAND = 256

# For each type, the arguments of a command that adds the element `e` with the number `n`, in Lua.
ADD = {
    "list": "'rpush', KEYS[1], e",
    "hash": "'hset', KEYS[1], n, e",
    "set": "'sadd', KEYS[1], e",
    "zset": "'zadd', KEYS[1], n, e",
    "stream": "'xadd', KEYS[1], '*', 'field', e",
    "strings": "'set', KEYS[1] .. n, e",
}


def element(number: int) -> bytes:
    """Elements sort by their numbers."""
    return (b"%012d" % number).ljust(ELEMENT_BYTES, b".")


def elements_in(reply: Reply) -> Iterator[bytes]:
    """Skips the fields and IDs beside them."""
    if isinstance(reply, list):
        for item in reply:
            yield from elements_in(item)
    elif isinstance(reply, bytes) and len(reply) == ELEMENT_BYTES:
        yield reply


@dataclass
class Collection:
    """Its key is the name of its type. `strings` stands for one key per element."""

    kind: str
    size_bytes: int

    @property
    def numbers(self) -> range:
        return range(self.size_bytes // ELEMENT_BYTES)

    def write(self, redis: Redis) -> None:
        script = f"for _, e in ipairs(ARGV) do local n = tonumber(e:sub(1, 12)) redis.call({ADD[self.kind]}) end"
        for first in self.numbers[::ELEMENTS_PER_COMMAND]:
            batch = self.numbers[first : first + ELEMENTS_PER_COMMAND]
            redis.ask("EVAL", script, 1, self.kind, *map(element, batch))

    def read(self, redis: Redis) -> None:
        """Reads all of it, and checks each element."""
        found = sorted(elements_in(redis.ask(*self.read_command())))
        assert found == list(map(element, self.numbers)), f"the {self.kind} has missing or wrong elements"

    def read_command(self) -> list[Word]:
        if self.kind == "strings":
            return ["MGET", *(f"strings{number}" for number in self.numbers)]
        commands: dict[str, list[Word]] = {
            "list": ["LRANGE", "list", 0, -1],
            "hash": ["HGETALL", "hash"],
            "set": ["SMEMBERS", "set"],
            "zset": ["ZRANGE", "zset", 0, -1],
            "stream": ["XRANGE", "stream", "-", "+"],
        }
        return commands[self.kind]
