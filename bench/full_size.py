#!/usr/bin/env python3
"""Measures how costs grow, and computes them for Steel-LLM's own run: 12,000 shards and a million steps.

    python3 bench/full_size.py --work FOLDER [--only ROW]... [--scale 0.1] [--steel ./steel]

Each row is measured at two sizes a factor of ten apart. Prints one JSON object per row, with both measurements and the
figure that is computed from them for the full size. Inputs stay in FOLDER, so a second call is quicker.
"""

import argparse
import importlib
import json
import pkgutil
import signal
import sys
import traceback
from pathlib import Path

import full_size_rows
from full_size_rows import Bench, Figures, Row


def rounded(figures: Figures) -> Figures:
    return {key: value if isinstance(value, int) else float(f"{value:.4g}") for key, value in figures.items()}


def report(row: Row, bench: Bench, scale: float) -> dict[str, object]:
    size = max(1, round(row.small * scale))
    small, large = ({"size": each, **row.measure(bench, each)} for each in (size, 10 * size))
    return {
        "target": row.target,
        "unit": row.unit,
        "measured": [rounded(small), rounded(large)],
        "computed": rounded({"size": row.full, **row.compute(small, large)}),
    }


def main() -> None:
    names = [module.name for module in pkgutil.iter_modules(full_size_rows.__path__) if module.name[0] != "_"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--only", action="append", choices=names, help="a row; may be repeated (default: all)")
    parser.add_argument("--scale", type=float, default=1, help="multiplies both sizes")
    parser.add_argument("--steel", type=Path, default=Path(__file__).parent.parent / "steel")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that rows stop their nodes
    failed = []
    for name in options.only or names:
        bench = Bench(options.steel.resolve(), options.work.resolve() / name)
        bench.work.mkdir(parents=True, exist_ok=True)
        bench.run("--version")  # builds it, if necessary
        try:
            row = importlib.import_module(f"full_size_rows.{name}").ROW
            print(json.dumps({"row": name, **report(row, bench, options.scale)}), flush=True)
        except Exception:  # a row that lacks a tool must not hide the others
            traceback.print_exc()
            failed.append(name)
    if failed:
        sys.exit(f"not measured: {', '.join(failed)}")


if __name__ == "__main__":
    main()
