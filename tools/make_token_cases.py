"""Writes the token files that the conversion tests read, each with its format's own writer.

    python tools/make_token_cases.py CHECKOUT LLM_C_CHECKOUT

Needs the packages megatron-core, numpy and pyarrow, and what llm.c's dev/data/data_common.py imports. All ids are
invented. They belong to the tests' tiny tokenizer, which pads with 259 and ends documents with 261.
"""

import importlib
import json
import sys
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
from megatron.core.datasets.indexed_dataset import IndexedDatasetBuilder
from pyarrow import feather, ipc, parquet

PAD = 259
END = 261
# The second document lacks the end token.
DOCUMENTS = [[10, 11, 12, END], [20, 258], [30, 31, 32, 33, 34, END]]
STREAM = [token for document in DOCUMENTS for token in document]


def megatron(prefix: Path, dtype: Any, documents: list[list[list[int]]], multimodal: bool = False) -> None:
    builder = IndexedDatasetBuilder(f"{prefix}.bin", dtype=dtype, multimodal=multimodal)
    for sequences in documents:
        lengths = [len(sequence) for sequence in sequences]
        builder.add_document([token for sequence in sequences for token in sequence], lengths, [0] * len(lengths))
    builder.finalize(f"{prefix}.idx")


def megatron_files(out: Path) -> None:
    whole = [[document] for document in DOCUMENTS]
    for dtype in (np.uint16, np.int16, np.int32, np.int64, np.float32):
        megatron(out / f"megatron-{np.dtype(dtype).name}", dtype, whole)
    megatron(out / "megatron-modes", np.int32, whole, multimodal=True)
    sentences = [[[10, 11], [12, END]], [], [[20], [258]], [[30], [31, 32, 33], [34, END]]]
    megatron(out / "megatron-sentences", np.uint16, sentences)
    # Two corpora of the same size, whose documents have different lengths.
    for name, lengths in (("one", [3, 5, 4, 6, 3, 7, 5, 4]), ("other", [5, 4, 6, 5, 4, 3, 8, 2])):
        megatron(out / f"megatron-{name}", np.uint16, [[[7] * (length - 1) + [END]] for length in lengths])


def arrays(out: Path) -> None:
    for name, dtype in (("uint16", "<u2"), ("int32", "<i4"), ("uint64", "<u8"), ("big-endian", ">i4")):
        np.save(out / f"numpy-{name}.npy", np.array(STREAM, dtype=dtype))
    matrix = np.array(STREAM, dtype=np.int64).reshape(3, 4)
    np.save(out / "numpy-rows.npy", matrix)
    np.save(out / "numpy-columns.npy", np.asfortranarray(matrix))
    np.save(out / "numpy-float.npy", np.array(STREAM, dtype=np.float32))
    np.save(out / "numpy-negative.npy", np.array([10, -100], dtype=np.int16))
    for version in (2, 3):
        with (out / f"numpy-version{version}.npy").open("wb") as file:
            np.lib.format.write_array(file, np.array(STREAM, dtype=np.uint32), version=(version, 0))
    # nanoGPT calls tofile. OLMo fills a memory map, whose file has no header in spite of its name.
    np.array(STREAM, dtype=np.uint16).tofile(out / "nanogpt.bin")
    olmo = np.memmap(out / "olmo.npy", dtype=np.uint32, mode="w+", shape=(len(STREAM),))
    olmo[:] = STREAM
    olmo.flush()


def tables(out: Path) -> None:
    parquet.write_table(pa.table({"id": ["a", "b", "c"], "input_ids": DOCUMENTS}), out / "ids.parquet")
    narrow = pa.table({"input_ids": pa.array(DOCUMENTS, pa.large_list(pa.uint16()))})
    parquet.write_table(narrow, out / "ids-uint16.parquet", compression="zstd", row_group_size=2)
    feather.write_feather(narrow, out / "ids.feather")
    rows = [document + [PAD] * (6 - len(document)) for document in DOCUMENTS]
    padded = pa.table(
        {
            "input_ids": pa.array(rows, pa.list_(pa.int32(), 6)),
            "attention_mask": pa.array([[int(token != PAD) for token in row] for row in rows], pa.list_(pa.int8())),
            "labels": [[-100 if token == PAD else token for token in row] for row in rows],
        }
    )
    parquet.write_table(padded, out / "ids-padded.parquet")
    with ipc.new_stream(out / "ids-padded.arrow", padded.schema) as stream:
        stream.write_table(padded)
    (out / "ids-padded.jsonl").write_text("".join(json.dumps(row) + "\n" for row in padded.to_pylist()))


def main() -> None:
    out = Path(sys.argv[1]) / "data-actors/src/test/resources/tokens"
    out.mkdir(exist_ok=True)
    megatron_files(out)
    arrays(out)
    tables(out)
    sys.path.insert(0, str(Path(sys.argv[2]) / "dev/data"))
    llm_c = importlib.import_module("data_common")
    for model in ("gpt-2", "llama-3"):
        llm_c.write_datafile(out / f"llmc-{model}.bin", STREAM, model)


if __name__ == "__main__":
    main()
