"""RQ, unchanged: rq_jobs.py ROUNDS BASE-PORT ...

Puts jobs into a queue at the first port for workers at all ports: to be done at once,
later, again after a failure, or after another job. Exits with 0 when each was done once.
"""

import os
import subprocess
import sys
import tempfile
import time
from collections import Counter
from datetime import timedelta

from redis import Redis
from rq import Queue, Retry

from rounds import another_round


def note(kind, number):
    with open(f"{os.environ['NOTES']}/{kind}", "a") as notes:
        notes.write(f"{number}\n")


def noted(kind):
    path = f"{os.environ['NOTES']}/{kind}"
    if not os.path.exists(path):
        return Counter()
    with open(path) as lines:
        return Counter(int(line) for line in lines)


def double(number, fails=False):
    if fails and number not in noted("failed"):
        note("failed", number)
        raise RuntimeError("out of stock")
    note("done", number)
    return number * 2


def work(ports):
    database = os.environ.get("DATABASE", "0")
    queue = Queue(connection=Redis(port=ports[0], db=int(database)))
    # `timeout` ends them even if nobody else does.
    command = ["timeout", "240", sys.executable, "-m", "rq.cli", "worker", "--with-scheduler"]
    log = open(f"{os.environ['NOTES']}/log", "w+")
    workers = [
        subprocess.Popen(
            [*command, "--url", f"redis://127.0.0.1:{port}/{database}", "high", "default", "low"],
            cwd=os.path.dirname(os.path.abspath(__file__)),
            stdout=log,
            stderr=log,
        )
        for port in ports
    ]
    jobs = []
    try:
        while another_round():
            n = len(jobs)
            first = queue.enqueue(double, n)
            jobs.append(first)
            jobs.append(queue.enqueue(double, n + 1, depends_on=first))
            jobs.append(queue.enqueue(double, n + 2, fails=True, retry=Retry(max=2)))
            jobs.append(queue.enqueue_in(timedelta(seconds=1), double, n + 3))
            # On a busy machine the workers must not fall further and further behind.
            while not first.is_finished and another_round(is_counted=False):
                time.sleep(0.1)
        deadline = time.monotonic() + 60
        while not all(job.is_finished for job in jobs):
            assert time.monotonic() < deadline, [job.get_status() for job in jobs]
            time.sleep(0.2)
        assert [job.result for job in jobs] == [2 * number for number in range(len(jobs))]
    except BaseException:
        log.seek(0)
        print(log.read(), file=sys.stderr)
        raise
    finally:
        for worker in workers:
            worker.terminate()
        for worker in workers:
            worker.wait()
    assert noted("done") == Counter(range(len(jobs))), noted("done")
    assert len(queue) == 0


if __name__ == "__main__":
    # Workers look for the functions under the name of this file.
    import rq_jobs

    ports = [int(word) for word in sys.argv[2:]]
    with tempfile.TemporaryDirectory() as directory:
        os.environ["NOTES"] = directory
        rq_jobs.work(ports)
