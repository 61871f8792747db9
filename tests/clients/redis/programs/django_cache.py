"""What django.sh does with Django's cache: `check`, `log-in`, or `user SESSION`."""

import os
import sys
import time

from django.conf import settings
from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import cache


def check() -> None:
    cache.set("page", {"title": "ä", "body": b"\0" * 100_000})
    assert cache.get("page") == {"title": "ä", "body": b"\0" * 100_000}
    assert not cache.add("page", 1) and cache.add("hits", 1) and cache.incr("hits", 4) == 5
    cache.set_many({"a": 1, "b": [2]})
    assert cache.get_many(["a", "b", "absent"]) == {"a": 1, "b": [2]}
    assert cache.incr_version("a") == 2 and cache.get("a", version=2) == 1 and not cache.has_key("a")
    print("ok: values, counters and versions")
    assert cache.touch("b", 1) and cache.touch("hits", None)
    while cache.has_key("b"):
        time.sleep(0.1)
    assert cache.get_or_set("b", "anew") == "anew"
    print("ok: expiry")
    assert cache.delete("page") and not cache.delete("page")
    cache.clear()
    assert cache.get("hits") is None
    print("ok: deletion")


def log_in() -> None:
    session = SessionStore()
    session["user"] = "ada"
    session.create()
    print(session.session_key)


def user() -> None:
    print(SessionStore(sys.argv[2])["user"])


if __name__ == "__main__":
    backend = {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": os.environ["REDIS_URL"] + "/2"}
    settings.configure(CACHES={"default": backend}, SECRET_KEY="for a test")
    {"check": check, "log-in": log_in, "user": user}[sys.argv[1]]()
