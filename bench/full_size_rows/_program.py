"""Runs a row's Java program on the classes of the measured launcher."""

import json
import subprocess
from pathlib import Path

from . import Bench, Figures
from .largest_share import class_path

OPENS = [f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in ("jdk.internal.misc", "java.nio", "sun.nio.ch")]


def figures_of(bench: Bench, source: str, *arguments: object) -> Figures:
    """The program is a file of this folder, and prints its figures as one line of JSON among its log."""
    java = ["java", *OPENS, "-Djava.net.preferIPv4Stack=true", "-cp", class_path(bench.steel.parent)]
    output = subprocess.check_output([*java, str(Path(__file__).with_name(source)), *map(str, arguments)], text=True)
    figures: Figures = json.loads(next(line for line in output.splitlines() if line.startswith("{")))
    return figures
