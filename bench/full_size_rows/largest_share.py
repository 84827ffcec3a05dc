"""Optimizer state of Steel-LLM's model after growing by machines of 8 workers. Runs the real planner and no workers."""

import json
import shutil
import subprocess
from pathlib import Path

from . import Bench, Figures, Row, linear

FULL = 64
BENCH = Path(__file__).parent.parent


def class_path(home: Path) -> str:
    """Of a release, or of a checkout's current build."""
    build = home / "lib"
    if not (build / "classpath").exists():
        build = home / ".steel/builds" / (home / ".steel/build").read_text().split()[1]
    return (build / "classpath").read_text().strip().replace("@/", f"{build}/")


def measure(bench: Bench, size: int) -> Figures:
    shutil.copyfile(BENCH.parent / "docs/examples/steel-pretrain.json", bench.work / "config.json")
    java = ["java", "-cp", class_path(bench.steel.parent), str(BENCH / "GrowingCluster.java")]
    figures: Figures = json.loads(subprocess.check_output([*java, str(bench.work), str(size)]))
    return figures


def compute(small: Figures, large: Figures) -> Figures:
    return {"largest_share": max(small["largest_share"], linear(small, large, "largest_share", FULL))}


ROW = Row(
    target="The largest share of optimizer state after growing is at most 1.5 times an even share",
    unit="workers",
    small=FULL,
    full=FULL,
    measure=measure,
    compute=compute,
)
