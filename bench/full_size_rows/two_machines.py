"""Two lab machines against one, with bf16 sums and 768 tokens a step. Needs root."""

import statistics

import machines

from . import Bench, Figures, Row, linear

FULL = 1_120_000_000
STEPS = 40  # the first half does not count, because the JVMs are still compiling


def parameters(width: int) -> int:
    """Of the matrices of the model in machines.py, at another width."""
    return 2 * 16000 * width + 4 * 13 * width * width


def measure(bench: Bench, size: int) -> Figures:
    width = min(range(16, 8192, 16), key=lambda each: abs(parameters(each) - size))
    config = machines.CONFIG | {"hidden_size": width, "intermediate_size": 3 * width}
    work = bench.empty("labs")
    one, two = (
        machines.train(str(bench.steel), work, machines.Case(count, 2, "bf16", config, slow=False), STEPS)
        for count in (1, 2)
    )
    steps = one[machines.UNLIMITED], two[machines.UNLIMITED]
    if steps[0][-1]["loss"] != steps[1][-1]["loss"]:
        raise RuntimeError(f"one and two machines ended with different losses: compare the runs in {work}")
    return figures(*(statistics.median(step["seconds"] for step in each) for each in steps))


def figures(one: float, two: float) -> Figures:
    return {"one_machine_seconds": one, "two_machines_seconds": two, "ratio": one / two}


def compute(small: Figures, large: Figures) -> Figures:
    return figures(*(linear(small, large, key, FULL) for key in ("one_machine_seconds", "two_machines_seconds")))


ROW = Row(
    target="Two machines train 30 M parameters at 0.85 of the rate of one",
    unit="parameters",
    small=3_000_000,
    full=FULL,
    measure=measure,
    compute=compute,
)
