# redis-py's Sentinel, writing until it is ended: sentinel_redis_py.py KEY PORT ...
#
# Does what sentinel_node.mjs does. It gives the Sentinels no password.

import itertools
import os
import sys
import time

from redis import RedisError
from redis.sentinel import Sentinel

key, *ports = sys.argv[1:]
timeout = float(os.environ["TIMEOUT"]) if "TIMEOUT" in os.environ else None
sentinel = Sentinel(
    [("127.0.0.1", int(port)) for port in ports],
    min_other_sentinels=2,
    password=os.environ["PASSWORD"],
    socket_timeout=timeout,
)
master = sentinel.master_for("mymaster")

for number in itertools.count():
    try:
        master.sadd(key, number)
        print(number, flush=True)
    except RedisError as error:
        print(repr(error), file=sys.stderr, flush=True)
    time.sleep(0.02)
