"""The files by which the trial in common.sh counts jobs."""

import asyncio
import itertools
import sys
import time
from collections.abc import Awaitable, Callable
from pathlib import Path


def note(file: str, number: int) -> None:
    with open(file, "a") as lines:
        lines.write(f"{number}\n")


def produce(enqueue: Callable[[int], object], errors: tuple[type[Exception], ...], pause_s: float) -> None:
    """Enqueues jobs until the trial ends. One that fails is not repeated."""
    for number in itertools.count(1):
        if Path("stop").exists():
            return
        try:
            enqueue(number)
            note("acknowledged", number)
        except errors as error:
            print(f"job {number}: {error}", file=sys.stderr)
        time.sleep(pause_s)


async def produce_without_errors(enqueue: Callable[[int], Awaitable[object]]) -> None:
    """Enqueues jobs until the trial ends. An error ends the program."""
    for number in itertools.count(1):
        if Path("stop").exists():
            return

        await enqueue(number)
        note("acknowledged", number)
        await asyncio.sleep(0.01)
