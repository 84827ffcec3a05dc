"""Aeron streams and counters of a machine of 8 workers. Every machine has a real media driver and router."""

from . import Bench, Figures, Row, linear
from ._program import figures_of

FULL = 127


def measure(bench: Bench, other_machines: int) -> Figures:
    return figures_of(bench, "MachineStreams.java", other_machines, "routers")


def compute(small: Figures, large: Figures) -> Figures:
    keys = ("udp_streams", "counters", "counters_when_feeding", "idle_packets_per_second")
    figures = {key: linear(small, large, key, FULL) for key in keys}
    return figures | {
        "streams_per_other_machine": figures["udp_streams"] / FULL,
        "share_of_counter_limit": figures["counters_when_feeding"] / large["counter_limit"],
    }


ROW = Row(
    target="A worker machine among 128 has at most 4 streams per other machine; no node uses half of Aeron's counters",
    unit="other machines",
    small=2,
    full=FULL,
    measure=measure,
    compute=compute,
)
