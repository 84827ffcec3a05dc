#!/usr/bin/env python3
"""Writes the blocks that QuantizationTest expects, with llama-quantize (b9222) and the gguf package.

    python tools/make_quantization_cases.py "$(.ci/llama-cpp)"

f32.bin has 37 rows of 256 invented weights. Each other file has those rows in one tensor type.
"""

import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import gguf
import numpy as np

FOLDER = Path(__file__).resolve().parent.parent / "checkpoint/src/test/resources/gguf/blocks"
ROWS, WIDTH = 37, 256
TENSOR = "blk.0.attn_q.weight"


def weights() -> Any:
    """Rows like those of a trained model, after rows that reach the special cases."""
    random = np.random.default_rng(1)
    rows = random.standard_t(5, (ROWS, WIDTH)) * 0.02
    rows[0] = 0
    rows[1] = 0.25
    rows[2] = -0.25
    rows[3] = np.abs(rows[3]) + 1
    rows[4] = -np.abs(rows[4]) - 1
    rows[5, 32:96] = 0
    rows[6, 7] = 300  # the other groups' scales round to zero
    rows[7] *= 1e-4  # subnormal scales
    rows[8] *= 1e-9  # scales below the range of f16
    rows[9] *= 1e-20
    rows[10] *= 1e5
    rows[11] = random.integers(-2, 3, WIDTH)  # ties, and extremes of both signs
    rows[12] *= random.random(WIDTH) < 0.05
    rows[13] = np.round(rows[13] * 256) / 256
    return rows.astype(np.float32)


def write_model(file: Path, rows: Any) -> None:
    writer = gguf.GGUFWriter(file, "llama")
    writer.add_block_count(1)
    writer.add_context_length(16)
    writer.add_embedding_length(WIDTH)
    writer.add_feed_forward_length(WIDTH)
    writer.add_head_count(1)
    writer.add_layer_norm_rms_eps(1e-6)
    writer.add_tensor(TENSOR, rows)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


def main() -> None:
    rows = weights()
    FOLDER.mkdir(exist_ok=True)
    (FOLDER / "f32.bin").write_bytes(rows.tobytes())
    with tempfile.TemporaryDirectory() as scratch:
        source = Path(scratch) / "f32.gguf"
        write_model(source, rows)
        for name in ("q4_k", "q5_k", "q6_k", "q5_0", "q5_1", "q8_0"):
            target = Path(scratch) / f"{name}.gguf"
            subprocess.run([Path(sys.argv[1]) / "llama-quantize", "--pure", source, target, name, "1"], check=True)
            (tensor,) = gguf.GGUFReader(target).tensors
            if tensor.tensor_type.name.lower() != name:
                sys.exit(f"llama-quantize wrote {tensor.tensor_type.name} instead of {name}")
            (FOLDER / f"{name}.bin").write_bytes(tensor.data.tobytes())


if __name__ == "__main__":
    main()
