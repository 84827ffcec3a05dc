"""The baseline of `encoding.py pack`: reads a corpus, parses it with json.loads, and encodes it with a library.

    python3 bench/encoding_baseline.py gigatoken|tokenizers TOKENIZER CORPUS SHARDS

It prints the seconds that this took, after loading the tokenizer and encoding one row. It fails unless the shards hold
the same ids.
"""

import itertools
import json
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import numpy as np

# gigatoken is fastest with the whole corpus in one call.
BATCH_DOCUMENTS = {"gigatoken": None, "tokenizers": 256}
SHARD_HEADER_BYTES = 24


def load(library: str, definition: Path) -> Callable[[list[str]], Any]:
    """Returns a function that encodes a batch of texts on the calling thread, and gives the ids of each."""
    if library == "gigatoken":
        import gigatoken

        giga = gigatoken.Tokenizer(definition)
        return lambda texts: giga.encode_batch(texts, parallel=False)
    import tokenizers

    hugging_face = tokenizers.Tokenizer.from_file(str(definition))
    # Version 1 compiles a tokenizer. Earlier versions are fastest if they compute no offsets.
    encode = hugging_face.compile().encode_batch if hasattr(hugging_face, "compile") else hugging_face.encode_batch_fast
    return lambda texts: [row.ids for row in encode(texts, add_special_tokens=False)]


def require_equal_ids(documents: Iterable[Any], shards: Path) -> None:
    index = json.loads((shards / "index.json").read_text())
    id_type = "<u2" if index["shards"][0]["header"]["type"] == "uint16" else "<i4"
    packed = np.concatenate(
        [np.fromfile(shards / s["file"], id_type, s["tokens"], offset=SHARD_HEADER_BYTES) for s in index["shards"]]
    )
    prefix, end = index.get("document_prefix", []), [index["eos_id"]]
    # An end token that is also the prefix stands once between two documents.
    later_prefix = [] if prefix == end else prefix
    at = 0
    for number, ids in enumerate(documents, 1):
        expected = np.concatenate([prefix if number == 1 else later_prefix, np.asarray(ids), end])
        if not np.array_equal(packed[at : at + len(expected)], expected):
            sys.exit(f"the shards differ from the library's ids in document {number}")
        at += len(expected)
    if at != len(packed):
        sys.exit(f"the shards hold {len(packed)} ids, and the library gives {at}")


def main() -> None:
    library, tokenizer, corpus, shards = sys.argv[1:]
    encode = load(library, Path(tokenizer, "tokenizer.json"))
    # The first call is start-up: gigatoken imports its array library in it.
    encode(["One row."])
    batches = []
    cpu, elapsed = time.process_time(), time.perf_counter()
    with open(corpus, "rb") as lines:
        while texts := [json.loads(line)["text"] for line in itertools.islice(lines, BATCH_DOCUMENTS[library])]:
            batches.append(encode(texts))
    print(json.dumps({"cpu": time.process_time() - cpu, "elapsed": time.perf_counter() - elapsed}))
    require_equal_ids(itertools.chain.from_iterable(batches), Path(shards))


if __name__ == "__main__":
    main()
