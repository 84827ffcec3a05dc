"""One file to and from SeaweedFS on loopback: Steelworks in a heap of 256 MiB, and rclone with its defaults."""

import json
import os
import resource
import shutil
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from . import Bench, Figures, Row, linear

FULL_MIB = 2048
KEY, SECRET = "bench", "only-for-the-loopback-server"
DIRECTIONS = ("upload", "download")


def free_ports() -> dict[str, int]:
    ports = {}
    with ExitStack() as held:
        for part in ("s3", "master", "volume", "filer"):
            for option in ("port", "port.grpc"):
                ports[f"{part}.{option}"] = held.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
    return ports


@contextmanager
def server(folder: Path) -> Iterator[dict[str, str]]:
    """Starts a server with the bucket "bench", and yields the environment of its clients."""
    tools = subprocess.check_output([Path(__file__).parents[2] / ".ci/s3-tools"], text=True).strip()
    ports = free_ports()
    endpoint = f"http://127.0.0.1:{ports['s3.port']}"
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "RCLONE_"))} | {
        "PATH": f"{tools}:{os.environ['PATH']}", "STEEL_JVM_FLAGS": "-Xmx256m", "AWS_EC2_METADATA_DISABLED": "true",
        "AWS_ENDPOINT_URL": endpoint, "AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET,
        "RCLONE_S3_ENDPOINT": endpoint, "RCLONE_S3_ACCESS_KEY_ID": KEY, "RCLONE_S3_SECRET_ACCESS_KEY": SECRET,
        "RCLONE_S3_PROVIDER": "SeaweedFS", "RCLONE_CONFIG": os.devnull,
    }  # fmt: skip
    command = [
        "weed", "-logtostderr", "server", "-dir=.", "-s3", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
        "-master.telemetry=false", "-master.peers=none", "-volume.max=100", "-s3.port.iceberg=0",
        "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
        *(f"-{name}={port}" for name, port in ports.items()),
    ]  # fmt: skip
    with (
        folder.with_suffix(".log").open("w") as log,
        subprocess.Popen(command, cwd=folder, env=environment, stdout=log, stderr=log) as weed,
    ):
        try:
            # rclone retries until the server answers, and creates the bucket; a server's first upload is slow
            subprocess.run(["rclone", "-q", "copy", f"{tools}/rclone", ":s3:bench"], env=environment, check=True)
            yield environment
        finally:
            weed.kill()
            weed.wait()
            shutil.rmtree(folder)


def rclone(direction: str, source: str, target: str, environment: dict[str, str]) -> Figures:
    cpu, began = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]), time.monotonic()
    subprocess.run(["rclone", "-q", "copyto", source, target], env=environment, check=True)
    return {
        f"rclone_{direction}_seconds": time.monotonic() - began,
        f"rclone_{direction}_cpu_seconds": sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - cpu,
    }


def measure(bench: Bench, mib: int) -> Figures:
    folder = bench.empty("files")
    source = folder / "source.bin"
    with source.open("wb") as file:
        for _ in range(mib):
            file.write(os.urandom(1 << 20))
    with server(bench.empty("server")) as environment:
        # neither client should pay for writing back what came before it
        os.sync()
        figures = rclone("upload", str(source), ":s3:bench/rclone.bin", environment)
        figures |= rclone("download", ":s3:bench/rclone.bin", str(folder / "copy.bin"), environment)
        (folder / "copy.bin").unlink()
        os.sync()
        command = [str(bench.steel), "bench", "s3", str(source), "s3://bench", "--json"]
        figures |= json.loads(subprocess.check_output(command, env=environment))
    shutil.rmtree(folder)
    return figures


def compute(small: Figures, large: Figures) -> Figures:
    return {
        f"{direction}_rate_against_rclone": linear(small, large, f"rclone_{direction}_seconds", FULL_MIB)
        / linear(small, large, f"{direction}_seconds", FULL_MIB)
        for direction in DIRECTIONS
    }


ROW = Row(
    target="S3 transfers of 2 GiB in a heap of 256 MiB reach 0.7 times rclone's rate",
    unit="MiB",
    small=205,
    full=FULL_MIB,
    measure=measure,
    compute=compute,
)
