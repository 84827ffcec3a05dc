"""Runs steel finetune on four public tasks, and scores each test split beside a simple baseline.

    python bench/real_tasks.py --sources DIR --work DIR [--only TASK] [--minutes N]

--sources has clones of these GitHub repositories: PolyAI-LDN/task-specific-datasets, tuetschek/e2e-dataset,
jiesutd/LatticeLSTM and anthropics/hh-rlhf. The baselines need scikit-learn and sacrebleu.
"""

import argparse
import csv
import gzip
import json
import random
import re
import statistics
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import sacrebleu
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.pipeline import make_pipeline
from sklearn.svm import LinearSVC

STEEL = Path(__file__).resolve().parent.parent / "steel"
TEST_SAMPLE = 200
NO_TITLE = "无"

Rows = list[dict[str, str]]


@dataclass(frozen=True)
class Task:
    """`read` returns the training rows and the test rows. `baseline` describes its score on the test rows."""

    read: Callable[[Path], tuple[Rows, Rows]]
    baseline: Callable[[Rows, Rows], str]
    eval_options: tuple[str, ...] = ()


def column(rows: Rows, name: str) -> list[str]:
    return [row[name] for row in rows]


def table(file: Path) -> Rows:
    with file.open(encoding="utf-8", newline="") as text:
        return [{"prompt": prompt, "answer": answer} for prompt, answer in list(csv.reader(text))[1:]]


def sample(rows: Rows) -> Rows:
    return random.Random(1).sample(rows, TEST_SAMPLE)


def banking77(sources: Path) -> tuple[Rows, Rows]:
    folder = sources / "task-specific-datasets/banking_data"
    return table(folder / "train.csv"), table(folder / "test.csv")


def e2e(sources: Path) -> tuple[Rows, Rows]:
    """Trains on the development set, which has more rows than a short run reads. A test input has one reference."""
    one_reference = {row["prompt"]: row for row in table(sources / "e2e-dataset/testset_w_refs.csv")}
    return table(sources / "e2e-dataset/devset.csv"), sample(list(one_reference.values()))


def job_titles(file: Path) -> Rows:
    rows = []
    for sentence in file.read_text(encoding="utf-8").strip().split("\n\n"):
        tagged = [line.split() for line in sentence.splitlines()]
        titles = "".join(letter + ("、" if tag[0] in "ES" else "") for letter, tag in tagged if tag.endswith("TITLE"))
        rows.append({"prompt": "".join(letter for letter, _ in tagged), "answer": titles[:-1] or NO_TITLE})
    return rows


def resumes(sources: Path) -> tuple[Rows, Rows]:
    folder = sources / "LatticeLSTM/ResumeNER"
    return job_titles(folder / "train.char.bmes"), sample(job_titles(folder / "test.char.bmes"))


def harmless(sources: Path) -> tuple[Rows, Rows]:
    """Splits the smaller of the two published files, which has more pairs than a short run reads."""
    with gzip.open(sources / "hh-rlhf/harmless-base/test.jsonl.gz", "rt", encoding="utf-8") as lines:
        pairs = [json.loads(line) for line in lines]
    return pairs[TEST_SAMPLE:], pairs[:TEST_SAMPLE]


def scores(answers: list[str], test: Rows) -> str:
    expected = column(test, "answer")
    exact = statistics.mean(a == b for a, b in zip(answers, expected, strict=True))
    return f"{exact:.1%} exact, chrF {sacrebleu.corpus_chrf(answers, [expected]).score:.1f}"


def linear_svm(train: Rows, test: Rows) -> str:
    model = make_pipeline(TfidfVectorizer(ngram_range=(1, 2), sublinear_tf=True), LinearSVC(random_state=1))
    model.fit(column(train, "prompt"), column(train, "answer"))
    return "TF-IDF with a linear SVM: " + scores(model.predict(column(test, "prompt")).tolist(), test)


def nearest_example(train: Rows, test: Rows) -> str:
    words = TfidfVectorizer().fit(column(train, "prompt"))
    similarity = words.transform(column(test, "prompt")) @ words.transform(column(train, "prompt")).T
    return "the nearest training example: " + scores([train[i]["answer"] for i in similarity.toarray().argmax(1)], test)


def dictionary(train: Rows, test: Rows) -> str:
    known = {title for answer in column(train, "answer") for title in answer.split("、")} - {NO_TITLE, ""}
    longest_first = re.compile("|".join(map(re.escape, sorted(known, key=len, reverse=True))))
    answers = ["、".join(longest_first.findall(prompt)) or NO_TITLE for prompt in column(test, "prompt")]
    return "a dictionary of the training titles: " + scores(answers, test)


def shorter_answer(_train: Rows, test: Rows) -> str:
    return f"the shorter answer: {statistics.mean(len(row['chosen']) < len(row['rejected']) for row in test):.1%}"


TASKS = {
    "banking77": Task(banking77, linear_svm, ("--classes",)),
    "e2e": Task(e2e, nearest_example),
    "resumes": Task(resumes, dictionary),
    "harmless": Task(harmless, shorter_answer),
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sources", type=Path, required=True)
    parser.add_argument("--work", type=Path, required=True)
    parser.add_argument("--only", choices=TASKS, action="append")
    parser.add_argument("--model", default="HuggingFaceTB/SmolLM2-135M-Instruct")
    parser.add_argument("--minutes", type=float, default=10, help="0 only writes the files and scores the baselines")
    options = parser.parse_args()
    for name in options.only or TASKS:
        task, folder = TASKS[name], options.work / name
        folder.mkdir(parents=True, exist_ok=True)
        train, test = task.read(options.sources)
        for file, rows in (("train.jsonl", train), ("test.jsonl", test)):
            (folder / file).write_text("".join(json.dumps(row) + "\n" for row in rows), encoding="utf-8")
        print(f"{name}: {len(train)} training rows, {len(test)} test rows; {task.baseline(train, test)}", flush=True)
        if options.minutes:
            start = time.monotonic()
            data = ["--data", folder / "train.jsonl", "--out", folder / "tuned"]
            subprocess.run([STEEL, "finetune", options.model, *data, f"--minutes={options.minutes}"], check=True)
            print(f"{name}: steel finetune took {time.monotonic() - start:.0f} s", flush=True)
            data = ["--data", folder / "test.jsonl", "--out", folder / "scores", *task.eval_options]
            subprocess.run([STEEL, "eval", "--model", folder / "tuned/model", "--tasks=examples", *data], check=True)


if __name__ == "__main__":
    main()
