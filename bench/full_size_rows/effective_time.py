"""Effective time of four workers with four leaves of 1 s and one spare, when a worker is killed every 60 s.

The leaves wait as they would for a GPU. Needs g++.
"""

import os
import signal
import statistics
import time

import fleet
from control_node import get

from . import Bench, Figures, Row

HIDDEN_SIZE = 16
KILLS = 3
KILL_INTERVAL = 60


def measure(bench: Bench, size: int) -> Figures:
    with fleet.timed_fleet(str(bench.steel), bench.empty("fleet"), 5, size // (2 * HIDDEN_SIZE)) as workers:
        workers.microseconds *= 8
        workers.slow_first_worker(1)
        job = workers.submit(4, 4, fleet.ENDLESS)
        workers.microseconds /= statistics.median(fleet.seconds(job, 10, 20))
        workers.slow_first_worker(1)
        fleet.seconds(job, 22, 24)
        first_step, began = get(f"jobs/{job}")["step"], time.monotonic()
        for kill in range(KILLS):
            members = [worker for worker in get("status")["workers"] if worker.get("job") == job]
            os.kill(members[kill % len(members)]["pid"], signal.SIGKILL)
            time.sleep(KILL_INTERVAL)
        steps, elapsed = get(f"jobs/{job}")["step"] - first_step, time.monotonic() - began
        # Most steps are undisturbed, so the median is their time.
        step_seconds = statistics.median(fleet.seconds(job, first_step, first_step + steps))
        workers.stop(job)
    return {"step_seconds": step_seconds, "effective_time": steps * step_seconds / elapsed}


ROW = Row(
    target="Four workers and a spare train for 95 % of the time, with a kill every 60 s",
    unit="parameters",
    small=10_000,
    full=100_000,
    measure=measure,
    compute=lambda small, large: {"effective_time": large["effective_time"]},
)
