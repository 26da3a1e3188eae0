"""Django's cache with django-redis, unchanged: django_cache.py ROUNDS BASE-PORT ...

Threads at all ports keep values in the cache and change a number under a lock. Exits
with 0 when each found what it should.
"""

import os
import sys
import threading

from django.conf import settings

from rounds import another_round

ports = [int(word) for word in sys.argv[2:]]
database = os.environ.get("DATABASE", "0")
settings.configure(
    CACHES={
        "default" if at == 0 else f"port-{port}": {
            "BACKEND": "django_redis.cache.RedisCache",
            "LOCATION": f"redis://127.0.0.1:{port}/{database}",
            "KEY_PREFIX": "shop",
        }
        for at, port in enumerate(ports)
    }
)

from django.core.cache import caches  # noqa: E402

counts = []


def work(name, thread):
    cache = caches[name]
    count = 0
    while another_round():
        key = f"{thread}:{count}"
        assert cache.add(key, {"price": count}, timeout=60)
        assert not cache.add(key, None)
        assert cache.get(key) == {"price": count}
        assert 0 < cache.ttl(key) <= 60
        values = {f"{key}:a": 1, f"{key}:b": "zwei"}
        cache.set_many(values, timeout=60)
        assert cache.get_many([*values, f"{key}:c"]) == values
        assert cache.get_or_set(f"{key}:c", lambda: [count]) == [count]
        deleted = cache.delete_pattern(f"{key}:*")
        assert deleted == 3, deleted
        assert cache.touch(key, 0.001) and cache.get(f"{key}:a", "gone") == "gone"
        with cache.lock("stock:lock", timeout=20, sleep=0.01):
            cache.set("stock", cache.get("stock", 0) + 1, timeout=None)
        cache.incr("visits")
        count += 1
    counts.append(count)


caches["default"].set("visits", 0, timeout=None)
names = list(settings.CACHES)
threads = [threading.Thread(target=work, args=[name, at]) for at, name in enumerate(names * 2)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
# One that failed has not counted.
assert len(counts) == len(threads), counts
assert sum(counts) > 0
assert caches["default"].get("visits") == sum(counts)
assert caches["default"].get("stock") == sum(counts)
