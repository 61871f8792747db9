"""A transport for Celery that repeats a command whose connection has broken.

A worker pops a task, and then records it as unacknowledged with a second command. If that one fails, the worker drops
the task, with any server. Kombu has no setting that passes a retry policy to redis-py.
"""

from kombu.transport import redis as kombu
from redis.backoff import ConstantBackoff
from redis.retry import Retry


class Channel(kombu.Channel):
    def _connparams(self, asynchronous: bool = False) -> dict[str, object]:
        parameters: dict[str, object] = super()._connparams(asynchronous)
        # The asynchronous connections belong to the worker's event loop, which opens them again itself.
        return parameters if asynchronous else parameters | {"retry": Retry(ConstantBackoff(0.05), 200)}


class Transport(kombu.Transport):
    Channel = Channel
