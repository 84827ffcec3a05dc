#!/usr/bin/env python3
"""Compares the rate of cleaning with and without benchmark questions to look for.

    python bench/decontaminate.py --work DIR [--steel ./steel] [--mb 50 500] [--questions 30000] [--threads N]

Makes pages as bench/prepare_corpus.py does, and questions from the same words: multiple choice in English and
Chinese, and word problems. Every 50th page gets a question, with other case, spacing and punctuation. Each of --rounds
cleans the pages with steel-text-corrected, without and then with --decontaminate. Prints one JSON line per size, with
the median times of the whole commands. Ends with 1 if a planted question is kept, or another page is lost.
"""

import argparse
import csv
import json
import random
import re
import resource
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
PLANT_EVERY = 50
MARK = "plantedquestion"


def write_pages(megabytes: int, path: Path) -> None:
    subprocess.run([sys.executable, HERE / "prepare_corpus.py", "web", str(megabytes), path], check=True)


def write_benchmarks(count: int, work: Path) -> list[str]:
    """Draws the questions from the pages' vocabulary, so that their beginnings and endings occur in many pages."""
    write_pages(1, work / "sample.jsonl")
    text = " ".join(json.loads(line)["text"] for line in (work / "sample.jsonl").read_text("utf-8").splitlines())
    words = re.findall(r"(?<= )[a-z]+(?= )", text)
    characters = re.findall("[\u4e00-\u9fff]", text)
    draw = random.Random(2)

    def english(least: int, most: int) -> str:
        return " ".join(draw.choices(words, k=draw.randint(least, most)))

    def chinese(least: int, most: int) -> str:
        return "".join(draw.choices(characters, k=draw.randint(least, most)))

    rows = {
        "mmlu/test/all_test.csv": [
            [f"Which {english(14, 50)}?", *(english(1, 6) for _ in range(4)), "A"] for _ in range(count // 2)
        ],
        "cmmlu/test/all.csv": [
            [f"{chinese(18, 60)}？", *(chinese(2, 8) for _ in range(4)), "B"] for _ in range(count * 2 // 5)
        ],
    }
    questions = [row[0] for table in rows.values() for row in table]
    problems = [f"{english(25, 70)}. How many?" for _ in range(count - len(questions))]
    for name in [*rows, "gsm8k/test.jsonl"]:
        (work / "benchmarks" / name).parent.mkdir(parents=True, exist_ok=True)
    for name, table in rows.items():
        with open(work / "benchmarks" / name, "w", encoding="utf-8", newline="") as out:
            csv.writer(out).writerows(table)
    lines = (json.dumps({"question": problem, "answer": f"{english(20, 40)}\n#### 7"}) + "\n" for problem in problems)
    (work / "benchmarks/gsm8k/test.jsonl").write_text("".join(lines), "utf-8")
    return questions + problems


def write_corpus(megabytes: int, questions: list[str], work: Path) -> Path:
    write_pages(megabytes, work / "pages.jsonl")
    draw = random.Random(3)
    with (
        open(work / "pages.jsonl", encoding="utf-8") as pages,
        open(work / "corpus.jsonl", "w", encoding="utf-8") as out,
    ):
        for number, line in enumerate(pages):
            if number % PLANT_EVERY:
                out.write(line)
                continue
            question = draw.choice(questions)
            copy = draw.choice(
                [question, question.upper(), question.replace(" ", ",  ", 3), f"{question[:9]}\n{question[9:-1]}"]
            )
            out.write(json.dumps({"text": f"{json.loads(line)['text']}\n{MARK} {copy}"}, ensure_ascii=False) + "\n")
    (work / "pages.jsonl").unlink()
    return work / "corpus.jsonl"


def clean(command: list[str], out: Path) -> tuple[float, float]:
    """The seconds that the command takes, and its CPU seconds."""
    shutil.rmtree(out, ignore_errors=True)
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    began = time.monotonic()
    subprocess.run([*command, "--out", out, "-q"], check=True, stdout=subprocess.DEVNULL)
    seconds = time.monotonic() - began
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return seconds, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def survivors(out: Path) -> tuple[int, set[int]]:
    """The number of kept pages with a question, and the hashes of the others."""
    planted, others = 0, set()
    with open(out / "corpus.jsonl", encoding="utf-8") as lines:
        for line in lines:
            if MARK in line:
                planted += 1
            else:
                others.add(hash(line))
    return planted, others


def main() -> int:
    parser = argparse.ArgumentParser(description="Compares the rate of cleaning with and without --decontaminate.")
    parser.add_argument("--steel", default=str(HERE.parent / "steel"))
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--mb", type=int, nargs="+", default=[50, 500])
    parser.add_argument("--questions", type=int, default=30_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--threads", type=int, default=1)
    options = parser.parse_args()
    work: Path = options.work
    work.mkdir(parents=True, exist_ok=True)
    # the first call may build
    subprocess.run([options.steel, "version"], check=True, stdout=subprocess.DEVNULL)
    questions = write_benchmarks(options.questions, work)
    wrong = 0
    for megabytes in options.mb:
        corpus = write_corpus(megabytes, questions, work)
        command = [
            options.steel,
            "prepare",
            "--in",
            str(corpus),
            "--recipe",
            "steel-text-corrected",
            "--threads",
            str(options.threads),
        ]
        plain, searched = [], []
        for _ in range(options.rounds):
            plain.append(clean(command, work / "plain"))
            searched.append(clean([*command, "--decontaminate", str(work / "benchmarks")], work / "searched"))
        seconds = [statistics.median(run[0] for run in runs) for runs in (plain, searched)]
        cpu_seconds = [statistics.median(run[1] for run in runs) for runs in (plain, searched)]
        planted, clean_pages = survivors(work / "plain")
        missed, kept_pages = survivors(work / "searched")
        report = {
            "mb": round(corpus.stat().st_size / 1e6, 1),
            "seconds_without_and_with": [round(value, 2) for value in seconds],
            "rate_ratio": round(seconds[0] / seconds[1], 3),
            "cpu_seconds_without_and_with": [round(value, 2) for value in cpu_seconds],
            "cpu_rate_ratio": round(cpu_seconds[0] / cpu_seconds[1], 3),
            "planted": planted,
            "missed": missed,
            "other_pages_lost": len(clean_pages - kept_pages),
        }
        print(json.dumps(report), flush=True)
        wrong += missed + len(clean_pages - kept_pages)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
