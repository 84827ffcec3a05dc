"""Bytes that a joining machine of 8 workers receives until it is ready, against the size of the weights."""

from . import Bench, Figures, Row
from ._program import figures_of


def measure(bench: Bench, buckets: int) -> Figures:
    return figures_of(bench, "JoiningMachine.java", buckets)


def compute(small: Figures, large: Figures) -> Figures:
    """The number of copies does not depend on the model's size, so the worse one is taken."""
    return {"copies": max(small["copies"], large["copies"])}


ROW = Row(
    target="A joining machine of 8 workers receives at most 1.1 copies of the weights",
    unit="buckets",
    small=100,
    full=8_000,
    measure=measure,
    compute=compute,
)
