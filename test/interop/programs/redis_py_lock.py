"""redis-py's Lock, unchanged: redis_py_lock.py ROUNDS BASE-PORT ...

Threads at all ports change a number under a lock. Exits with 0 when no two of them had
the lock at a time.
"""

import sys
import threading

import redis

from rounds import another_round

ports = [int(word) for word in sys.argv[2:]]
counts = []


def work(port):
    client = redis.Redis(host="127.0.0.1", port=port)
    count = 0
    while another_round():
        with client.lock("py:lock", timeout=20, sleep=0.01) as lock:
            number = int(client.get("py:number") or 0)
            lock.reacquire()
            client.set("py:number", number + 1)
        count += 1
    counts.append(count)


threads = [threading.Thread(target=work, args=[port]) for port in ports * 3]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
# One that failed has not counted.
assert len(counts) == len(threads), counts
assert sum(counts) > 0
client = redis.Redis(host="127.0.0.1", port=ports[0])
assert int(client.get("py:number")) == sum(counts)
assert client.exists("py:lock") == 0
