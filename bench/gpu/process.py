"""Runs a command of Steelworks, and watches its files and its memory."""

import contextlib
import json
import os
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .inputs import STEEL

# No start and no step of a case takes this long.
PATIENCE_SECONDS = 600


@dataclass(frozen=True)
class Command:
    process: subprocess.Popen[bytes]
    log: Path
    began: float

    def wait_until(self, condition: Callable[[], object], seconds: float = PATIENCE_SECONDS) -> float:
        """Returns the seconds since the command began. Raises if it ends or hangs first."""
        deadline = time.monotonic() + seconds
        while not condition():
            if self.process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"the command ended or hangs, see {self.log}: {self.log.read_text()[-600:]}")
            time.sleep(0.05)
        return time.monotonic() - self.began

    def children(self) -> list[Any]:
        import psutil

        return list(psutil.Process(self.process.pid).children(recursive=True))

    def workers(self) -> list[Any]:
        return [child for child in self.children() if any(word.endswith(".WorkerMain") for word in child.cmdline())]


@contextlib.contextmanager
def steel(log: Path, *arguments: object, environment: dict[str, str] | None = None) -> Iterator[Command]:
    """Starts a command, and kills it with its children at the end, so that it saves no checkpoint."""
    import psutil

    with log.open("wb") as output:
        process = subprocess.Popen(
            [STEEL, *map(str, arguments)],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            env=os.environ | (environment or {}),
        )
    command = Command(process, log, time.monotonic())
    try:
        yield command
    finally:
        children = command.children() if process.poll() is None else []
        process.kill()
        process.wait()
        for child in children:
            with contextlib.suppress(psutil.NoSuchProcess):
                child.kill()
        # A worker holds its GPU memory until it has ended.
        psutil.wait_procs(children, timeout=10)


def training(
    recipe: Path, folder: Path, *options: object, environment: dict[str, str] | None = None
) -> contextlib.AbstractContextManager[Command]:
    """Starts a new run in the folder, which it empties first."""
    shutil.rmtree(folder, ignore_errors=True)
    return steel(Path(f"{folder}.log"), "train", recipe, "--dir", folder, *options, environment=environment)


def read_lines(path: Path) -> list[dict[str, Any]]:
    """The complete lines of a JSONL file that may still grow, or not exist yet."""
    text = path.read_text() if path.exists() else ""
    return [json.loads(line) for line in text.split("\n")[:-1]]


def query_gpu(field: str) -> str:
    """Returns a value of nvidia-smi for the first visible GPU, or "" without one."""
    if not shutil.which("nvidia-smi"):
        return ""
    first = os.environ.get("CUDA_VISIBLE_DEVICES", "0").split(",")[0]
    query = ["nvidia-smi", f"--id={first}", f"--query-gpu={field}", "--format=csv,noheader,nounits"]
    return subprocess.run(query, capture_output=True, text=True, check=False).stdout.strip()


def used_gpu_gib() -> float:
    """The memory of all processes, with their CUDA contexts and the caches of their allocators."""
    return round(float(query_gpu("memory.used") or 0) / 1024, 1)
