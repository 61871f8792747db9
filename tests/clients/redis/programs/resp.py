"""A Redis client that never reconnects or retries, so that a test notices each connection that a server closes."""

import socket
from typing import TypeAlias

# Only to fail instead of hanging.
PATIENCE_S = 120

Word: TypeAlias = bytes | str | int
Reply: TypeAlias = "bytes | int | list[Reply] | Refused | None"


class Refused(Exception):
    """An error reply."""


class Redis:
    """One connection to a port on the loopback address."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
        self.input = self.socket.makefile("rb")
        # The shared port closes a connection whose first bytes do not come in time.
        self.ask("PING")

    def ask(self, *words: Word) -> Reply:
        """Returns the reply to a command, or raises it if it is an error."""
        encoded = [word if isinstance(word, bytes) else str(word).encode() for word in words]
        arguments = b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in encoded)
        self.socket.sendall(b"*%d\r\n%b" % (len(words), arguments))
        reply = self.receive()
        if isinstance(reply, Refused):
            raise reply
        return reply

    def receive(self) -> Reply:
        line = self.input.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError(f"the node at port {self.port} has closed the connection")
        text = line[1:-2]
        match line[:1]:
            case b"+":
                return text
            case b"-":
                return Refused(text.decode(errors="replace"))
            case b":":
                return int(text)
            case b"*" | b"$" if text == b"-1":
                return None
            case b"*":
                return [self.receive() for _ in range(int(text))]
            case b"$":
                return self.receive_string(int(text))
        raise ValueError(f"invalid reply: {line[:80]!r}")

    def receive_string(self, length: int) -> bytes:
        string = self.input.read(length)
        if self.input.read(2) != b"\r\n":
            raise ConnectionError(f"the node at port {self.port} has cut a reply short")
        return string
