"""Describes the PyTorch that this Python imports, as a line of JSON after MARK. Without one, the JSON is null."""

import importlib.util
import json
import os
import sys
from pathlib import Path

MARK = "steel-torch:"


def describe() -> dict[str, object] | None:
    spec = importlib.util.find_spec("torch")
    # An uninstalled package may leave an empty folder, which has no origin.
    if spec is None or spec.origin is None:
        return None
    torch = importlib.import_module("torch")
    folder = Path(spec.origin).absolute().parent
    # In a conda environment, this file is a link to the folder that also has NVIDIA's libraries.
    libraries = [folder / "lib", (folder / "lib/libtorch_cuda.so").resolve().parent]
    for packages in sys.path:
        libraries += sorted(Path(packages).absolute().glob("nvidia/*/lib"))
    try:
        # torch.cuda.get_arch_list() is empty on a machine without a GPU.
        architectures = torch._C._cuda_getArchFlags() or ""
    except AttributeError:
        architectures = ""
    return {
        "build": {
            "version": str(torch.__version__),
            "commit": getattr(torch.version, "git_version", ""),
            "cuda": torch.version.cuda or "",
            "architectures": architectures.split(),
        },
        "python": sys.executable,
        "folder": str(folder),
        "libraries": list(dict.fromkeys(map(str, libraries))),
    }


print(os.linesep + MARK + json.dumps(describe()))
