"""Celery, unchanged: celery_jobs.py ROUNDS BASE-PORT ...

Sends tasks at the first port to workers at all ports: alone, later, again after a
failure, in chains and in groups with a final task. Results come back the same way. Exits with 0 when
each task was done once.
"""

import os
import subprocess
import sys
import tempfile
import time
from collections import Counter

from celery import Celery, chain, chord

from rounds import another_round

database = os.environ.get("DATABASE", "0")
url = os.environ.get("BROKER") or f"redis://127.0.0.1:{sys.argv[2]}/{database}"
app = Celery("celery_jobs", broker=url, backend=url)


def note(number):
    with open(os.environ["NOTES"], "a") as notes:
        notes.write(f"{number}\n")


@app.task
def double(number):
    note(number)
    return number * 2


@app.task(bind=True, max_retries=3)
def double_later(self, number):
    if self.request.retries == 0:
        raise self.retry(countdown=0.2)
    note(number)
    return number * 2


@app.task
def plus(number, more):
    return number + more


@app.task
def total(numbers):
    return sum(numbers)


def await_acknowledgements():
    """A result can arrive before its task is acknowledged. A worker stopped then requeues it."""
    end = time.monotonic() + 30
    with app.connection_for_read() as connection:
        while connection.default_channel.client.hlen("unacked") > 0:
            assert time.monotonic() < end, "tasks stay unacknowledged"
            time.sleep(0.05)


def work(ports, directory):
    notes = os.path.join(directory, "notes")
    log = open(os.path.join(directory, "log"), "w+")
    # `timeout` ends them even if nobody else does.
    command = ["timeout", "240", sys.executable, "-m", "celery", "-A", "celery_jobs", "worker"]
    workers = [
        subprocess.Popen(
            [*command, "--concurrency", "2", "--hostname", f"worker-{port}"],
            env={**os.environ, "BROKER": f"redis://127.0.0.1:{port}/{database}", "NOTES": notes},
            cwd=os.path.dirname(os.path.abspath(__file__)),
            stdout=log,
            stderr=log,
        )
        for port in ports
    ]
    count = 0
    try:
        while another_round():
            n = count
            count += 7
            plain = double.delay(n)
            later = double.apply_async([n + 1], countdown=0.3)
            again = double_later.delay(n + 2)
            chained = chain(double.s(n + 3), plus.s(1)).delay()
            grouped = chord([double.s(n + 4), double.s(n + 5), double.s(n + 6)])(total.s())
            results = [result.get(timeout=30) for result in (plain, later, again, chained, grouped)]
            assert results == [2 * n, 2 * n + 2, 2 * n + 4, 2 * n + 7, 6 * n + 30], results
        await_acknowledgements()
    except BaseException:
        log.seek(0)
        print(log.read(), file=sys.stderr)
        raise
    finally:
        for worker in workers:
            worker.terminate()
        for worker in workers:
            worker.wait()
    with open(notes) as lines:
        done = Counter(int(line) for line in lines)
    assert count > 0
    assert done == Counter(range(count)), done
    with app.connection_for_read() as connection:
        client = connection.default_channel.client
        assert client.llen("celery") == 0
        assert client.hlen("unacked") == 0


if __name__ == "__main__":
    # Workers look for the tasks under the name of this file.
    import celery_jobs

    ports = [int(word) for word in sys.argv[2:]]
    with tempfile.TemporaryDirectory() as directory:
        celery_jobs.work(ports, directory)
