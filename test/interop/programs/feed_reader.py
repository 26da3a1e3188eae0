# Prints the events of the feed "changes", as a member of a consumer group. Arguments: base ports.

import itertools
import sys
import time

import redis

for port in itertools.cycle(sys.argv[1:]):
    client = redis.Redis(host="127.0.0.1", port=int(port), decode_responses=True)
    try:
        # The pending entries come first: their reply may have been lost with the connection.
        while True:
            [[_, entries]] = client.xreadgroup("redis-py", "reader", {"changes": "0"})
            for entry_id, event in entries:
                print("event", event["seq"], event.get("key"), event.get("new"), flush=True)
            if entries:
                client.xack("changes", "redis-py", *[entry_id for entry_id, _ in entries])
            client.xreadgroup("redis-py", "reader", {"changes": ">"}, block=500)
    except redis.RedisError as error:
        print(repr(error), flush=True)
        time.sleep(0.1)
