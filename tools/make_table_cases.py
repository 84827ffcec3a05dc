"""Writes the workbooks, Arrow files and Parquet files that the table tests read, with the programs that users have.

    python tools/make_table_cases.py CHECKOUT

Needs the packages datasets, pyarrow, openpyxl, XlsxWriter, xlwt and msoffcrypto-tool. All texts are invented.
"""

import datetime
import decimal
import io
import shutil
import sys
from pathlib import Path
from typing import Any

import datasets
import openpyxl
import pyarrow as pa
import xlsxwriter
import xlwt
from msoffcrypto.format.ooxml import OOXMLFile
from pyarrow import feather, parquet


def cells(path: Path) -> None:
    book = xlsxwriter.Workbook(path)
    book.add_worksheet("Read me").write_column(0, 0, ["Collected at the mill.", "Question"])
    sheet = book.add_worksheet("Mill")
    sheet.merge_range("B1:D1", "Mill survey")
    sheet.write_row("B3", ["Question", "Answer", "System"])
    sheet.write_rich_string("B4", "Which ", book.add_format({"bold": True}), "wheel", " turns?")
    sheet.write("C4", "水车 & <gear>\r\n  _x0041_")
    sheet.merge_range("D4:D5", "Be brief.")
    values: list[tuple[Any, str]] = [
        (7, "General"),
        (0.1 + 0.2, "General"),
        (123456789012, "General"),
        (0.25, "0%"),
        (42, "00000"),
        (datetime.date(2021, 3, 4), "m/d/yy"),
        (datetime.datetime.fromisoformat("2021-03-04T05:06:07"), 'yyyy"年"m"月"d"日" h:mm:ss'),
        (datetime.time(9, 30), "h:mm"),
        (True, "General"),
    ]
    for row, (value, shown) in enumerate(values, start=4):
        sheet.write(row, 1, "q")
        sheet.write(row, 2, value, book.add_format({"num_format": shown}))
    sheet.write("B15", "sum")
    sheet.write_formula("C15", "=2+3", None, 5)
    second = book.add_worksheet("Barn")
    second.write_row("A1", ["answer", "question"])
    second.write_formula("A2", '="h"&"ay"', None, "hay")
    second.write("B2", "What is stored?")
    second.write_formula("A3", "=1/0", None, "#DIV/0!")
    second.write("B3", "How much?")
    hidden = book.add_worksheet("Old")
    hidden.write_row("A1", ["question", "answer"])
    hidden.write_row("A2", ["outdated", "outdated"])
    hidden.hide()
    book.close()


def workbooks(out: Path) -> None:
    cells(out / "cells.xlsx")
    inline = xlsxwriter.Workbook(out / "inline.xlsx", {"constant_memory": True, "date_1904": True})
    for name in ["test", "train"]:
        sheet = inline.add_worksheet(name)
        sheet.write_row("A1", ["question", "answer"])
        sheet.write("A2", f"When does {name} start?")
        sheet.write("B2", datetime.date(2021, 3, 4), inline.add_format({"num_format": 14}))
    inline.close()
    book = openpyxl.Workbook()
    for row in [["question", "answer"], ["How many sacks?", "Nine."], ["And tomorrow?", "=9+1"]]:
        book.active.append(row)
    book.save(out / "unsaved-formula.xlsx")
    with (out / "encrypted.xlsx").open("wb") as encrypted:
        OOXMLFile(io.BytesIO((out / "unsaved-formula.xlsx").read_bytes())).encrypt("flour", encrypted)
    old = xlwt.Workbook()
    old.add_sheet("Mill").write(0, 0, "question")
    old.save(str(out / "old.xls"))


def call(name: str, **arguments: str | int) -> dict[str, Any]:
    calls = [{"function": {"name": name, "arguments": arguments}}]
    return {"messages": [{"role": "user", "content": "Go."}, {"role": "assistant", "tool_calls": calls}]}


def columns(out: Path) -> None:
    calls = [call("grind", sacks=3), call("deliver", town="Aldby")]
    parquet.write_table(pa.Table.from_pylist(calls), out / "calls.parquet")
    feather.write_feather(pa.Table.from_pylist(calls), out / "calls.feather", compression="zstd")
    as_json = datasets.Dataset.from_list(calls, datasets.Features({"messages": datasets.List(datasets.Json())}))
    as_json.to_parquet(out / "calls-json.parquet")
    feather.write_feather(as_json.data.table, out / "calls-json.feather", compression="uncompressed")
    pairs = pa.array([[("a", 1), ("b", 2)], []], pa.map_(pa.string(), pa.int32()))
    parquet.write_table(pa.table({"Page": [{"body": "Oats."}, {"body": "Rye."}], "map": pairs}), out / "struct.parquet")
    types = {
        "large": pa.array(["磨坊", None], pa.large_string()),
        "view": pa.array(["short", "longer than twelve bytes"], pa.string_view()),
        "kind": pa.array(["oat", "rye"]).dictionary_encode(),
        "small": pa.array([-3, None], pa.int8()),
        "unsigned": pa.array([255, 0], pa.uint8()),
        "real": [0.5, -2.0],
        "flag": [True, False],
        "none": [None, None],
        "day": [datetime.date(2021, 3, 4), None],
        "price": [decimal.Decimal("-1.25"), decimal.Decimal("3.00")],
        "pair": pa.array([[1, 2], [3, 4]], pa.list_(pa.int64(), 2)),
        "map": pairs,
        "info": [{"n": None}, {"n": 1}],
    }
    feather.write_feather(pa.table(types), out / "types.feather", compression="lz4", chunksize=1)
    splits = {
        name: datasets.Dataset.from_list([{"question": f"Which {name} {n}?", "answer": "That one."} for n in (1, 2)])
        for name in ["train", "validation", "test"]
    }
    datasets.DatasetDict(splits).save_to_disk(out / "saved", num_shards={"train": 2, "validation": 1, "test": 1})


def class_labels(out: Path) -> None:
    """Writes a data set with class names, a row without a label, and a test split without any."""
    label = datasets.ClassLabel(names=["mill", "barn"])
    features = datasets.Features({"text": datasets.Value("string"), "place": label, "also": datasets.List(label)})
    for split, places in {"validation": [1, 0] * 5 + [-1], "test": [-1] * 4}.items():
        rows = [{"text": f"Where is sack {n} kept?", "place": place, "also": [1, 0]} for n, place in enumerate(places)]
        table = datasets.Dataset.from_list(rows, features)
        table.to_parquet(out / f"classes/data/{split}-00000-of-00001.parquet")
        if split == "validation":
            feather.write_feather(table.data.table, out / "classes.arrow", compression="uncompressed")
    frame = table.to_pandas()[["text"]].assign(shelf=["top", "low", "far", "near"])
    frame.set_index("shelf").to_parquet(out / "indexed.parquet")


def benchmarks(out: Path) -> None:
    def write(name: str, *rows: dict[str, Any]) -> None:
        (out / name).parent.mkdir(parents=True, exist_ok=True)
        parquet.write_table(pa.Table.from_pylist(list(rows)), out / name)

    def mmlu(subject: str, question: str, answer: int) -> dict[str, Any]:
        return {"question": question, "subject": subject, "choices": ["w", "x", "y", "z"], "answer": answer}

    anatomy = [mmlu("anatomy", "Which bone?", 2), mmlu("anatomy", "Which joint?", 0)]
    write("mmlu/anatomy/test-00000-of-00002.parquet", anatomy[0])
    write("mmlu/anatomy/test-00001-of-00002.parquet", anatomy[1])
    write("mmlu/anatomy/dev-00000-of-00001.parquet", mmlu("anatomy", "Which rib?", 1))
    write("mmlu/anatomy/validation-00000-of-00001.parquet", mmlu("anatomy", "Which nerve?", 3))
    write("mmlu/all/test-00000-of-00001.parquet", *anatomy, mmlu("virology", "Which germ?", 3))
    options = {"A": "一", "B": "二", "C": "三", "D": "四"}
    law = {"id": 0, "question": "哪一条？", **options, "answer": "B", "explanation": ""}
    write("ceval/law/val-00000-of-00001.parquet", law)
    write("ceval/law/test-00000-of-00001.parquet", law | {"answer": ""})
    write("gsm8k/main/test-00000-of-00001.parquet", {"question": "Two and three sacks?", "answer": "Add.\n#### 5"})
    write("gsm8k/main/train-00000-of-00001.parquet", {"question": "One and one?", "answer": "Add.\n#### 2"})
    write("gsm8k/socratic/test-00000-of-00001.parquet", {"question": "Not asked?", "answer": "#### 0"})


def main(checkout: Path) -> None:
    tables = checkout / "data-actors/src/test/resources/raw/tables"
    hub = checkout / "eval/src/test/resources/hub"
    for folder in [tables, hub]:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
    workbooks(tables)
    columns(tables)
    class_labels(tables)
    benchmarks(hub)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
