"""Records what the GPU does for a process, through CUPTI, and sums it up."""

import collections
import os
import re
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# The first pattern that matches a kernel's name gives its group.
GROUPS = {
    "copies": "^copy ",
    "attention": "flash|fmha|cudnn|attention",
    "products": "nvjet|gemm|gemv|cutlass|cublas|splitK|trsm",
    "other libtorch kernels": "^_Z",
    "fused kernels": "",
}
LONGEST = 12


@dataclass(frozen=True)
class Tracer:
    library: Path
    file: Path

    def environment(self) -> dict[str, str]:
        """Makes a process ready to be traced, and removes an earlier trace."""
        for old in self.file.parent.glob(f"{self.file.name}*"):
            old.unlink()
        return {"GPU_TRACE": str(self.file), "CUDA_INJECTION64_PATH": str(self.library)}

    def start(self) -> None:
        self.file.touch()
        self.await_records()

    @staticmethod
    def await_records() -> None:
        """The library looks for the file, and writes its records, ten times a second."""
        time.sleep(0.25)

    def summary(self, seconds: float) -> dict[str, Any]:
        """Describes the first seconds of the trace. Give the time of whole steps, so that each part counts equally."""
        files = self.file.parent.glob(f"{self.file.name}.*")
        rows = (line.split(" ", 2) for file in files for line in file.read_text().split("\n")[:-1])
        records = sorted((int(start), int(end), name) for start, end, name in rows if int(start) and int(end))
        if not records or not seconds:
            return {}
        limit = records[0][0] + round(seconds * 1e9)
        return summarize([(start, min(end, limit), name) for start, end, name in records if start < limit], limit)


def build_library(work: Path) -> Path:
    """PyTorch's packages have CUPTI. Of them, only Triton has the compiler's headers, which CUPTI's include."""
    packages = [Path(entry) for entry in sys.path if entry]
    cupti = next(file for folder in packages for file in sorted(folder.glob("nvidia/*/lib/libcupti.so.*")))
    site = cupti.parents[3]
    headers = [*sorted(site.glob("nvidia/*/include")), site / "triton/backends/nvidia/include"]
    library = work / "libtrace.so"
    compiler = [os.environ.get("CXX", "g++"), "-std=c++20", "-O1", "-shared", "-fPIC"]
    compiler += [f"-isystem{folder}" for folder in headers]
    source = Path(__file__).with_suffix(".cpp")
    subprocess.run([*compiler, source, "-o", library, cupti, f"-Wl,-rpath,{cupti.parent}"], check=True)
    return library


def summarize(records: list[tuple[int, int, str]], last: int) -> dict[str, Any]:
    """`records` has the start, the end and the name of each kernel and copy, in the order of their starts.

    The GPU counts as idle while it only copies to or from the host.
    """
    by_name: collections.Counter[str] = collections.Counter()
    computing = covered_until = 0
    for start, end, name in records:
        by_name[name] += end - start
        if not name.startswith("copy to "):
            computing += max(0, end - max(start, covered_until))
            covered_until = max(covered_until, end)
    by_group: collections.Counter[str] = collections.Counter()
    for name, nanoseconds in by_name.items():
        by_group[next(group for group, pattern in GROUPS.items() if re.search(pattern, name))] += nanoseconds
    span = last - records[0][0]
    return {
        "traced_seconds": round(span / 1e9, 2),
        "launches_per_second": round(len(records) / span * 1e9),
        "idle": round(1 - computing / span, 3),
        "groups": {group: round(nanoseconds / span, 3) for group, nanoseconds in by_group.most_common()},
        "longest": [[readable(name), round(total / span, 3)] for name, total in by_name.most_common(LONGEST)],
    }


def readable(name: str) -> str:
    """Demangles a kernel's name, and removes what all of libtorch's names have in common."""
    plain = subprocess.run(["c++filt", "-p", name], capture_output=True, text=True, check=True).stdout.strip()
    return re.sub(r"\(anonymous namespace\)::|\b(void |at::|native::|c10::|std::)", "", plain)[:160]
