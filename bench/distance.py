#!/usr/bin/env python3
"""Measures the all-reduce over a delayed link, beside iperf3 and Gloo. Needs root, iproute2 and iperf3.

    python bench/distance.py --work FOLDER --torch PYTHON [--other RELEASE/steel] [--mbit 671] [--round-trip-ms 200]

Two network namespaces are joined by a link with a rate limit, a delay, and a queue of one round trip. The namespaces'
TCP buffers are set so that the link holds four times a connection's send buffer. The defaults give Linux's 4 MiB.
No setting of the host changes. Prints a line of JSON for each case, with the Mbit/s of one direction while both
directions are busy. An all-reduce between two machines sends the gradient's size in each direction.
"""

import argparse
import contextlib
import json
import os
import re
import statistics
import subprocess
import sys
import time
import uuid
from collections.abc import Iterator
from pathlib import Path

from machines import CONFIG

ADDRESSES = ["10.78.0.1", "10.78.0.2"]
WIRE, *MACHINES = (f"steel-distance-{os.getpid()}-{name}" for name in ("wire", "a", "b"))
WINDOWS = 4
WARM_UP = 3
HIDDEN = 64
LAYER_PARAMETERS = 7 * HIDDEN * HIDDEN + 6 * HIDDEN
OPENS = [f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in ("jdk.internal.misc", "java.nio", "sun.nio.ch")]


def inside(namespace: str, *command: object) -> list[str]:
    return ["ip", "netns", "exec", namespace, *map(str, command)]


def run(namespace: str, command: str) -> None:
    subprocess.run(inside(namespace, "sh", "-ec", command), check=True)


@contextlib.contextmanager
def started(command: list[str], log: Path) -> Iterator["subprocess.Popen[bytes]"]:
    with log.open("w") as file, subprocess.Popen(command, stdout=file, stderr=file) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def delayed_link(a: argparse.Namespace) -> Iterator[None]:
    link_bytes = a.mbit * 125 * a.round_trip_ms
    buffer = link_bytes // WINDOWS
    with contextlib.ExitStack() as stack:
        for namespace in (WIRE, *MACHINES):
            subprocess.run(["ip", "netns", "add", namespace], check=True)
            stack.callback(subprocess.run, ["ip", "netns", "del", namespace], check=True)
        for i, machine in enumerate(MACHINES):
            run(WIRE, f"""ip link add bridge{i} up type bridge
                ip link add port{i} type veth peer name wire netns {machine}
                ip tuntap add tap{i} mode tap
                ip link set port{i} master bridge{i} up
                ip link set tap{i} master bridge{i} txqueuelen 10000 up
                tc qdisc add dev tap{i} root tbf rate {a.mbit}mbit burst 256k limit {link_bytes}""")
            # Linux's defaults are 4 MiB for sending and 6 MiB for receiving.
            run(machine, f"""ip link set lo up
                ip addr add {ADDRESSES[i]}/24 dev wire
                ip link set wire up
                ip route replace {ADDRESSES[1 - i]} dev wire congctl {a.congestion}
                sysctl -qw net.ipv4.tcp_wmem='4096 16384 {buffer}'
                sysctl -qw net.ipv4.tcp_rmem='4096 131072 {buffer * 3 // 2}'""")
        # A real link does not wait for the programs that use it.
        delay = ["nice", "-n", -10, sys.executable, Path(__file__).with_name("delay_line.py"), a.round_trip_ms / 2]
        stack.enter_context(started(inside(WIRE, *delay), a.work / "delay.log"))
        time.sleep(1)
        yield


def on_both(commands: list[list[object]], work: Path) -> str:
    """Runs a command on each machine, and returns the output of the first."""
    with started(inside(MACHINES[1], *commands[1]), work / "second.log") as second:
        time.sleep(0.5)
        output = subprocess.check_output(inside(MACHINES[0], *commands[0]), text=True)
        second.wait()
    return output


def iperf3(a: argparse.Namespace, streams: int) -> float:
    client: list[object] = ["iperf3", "-c", ADDRESSES[1], "-P", streams, "--bidir", "--json"]
    client += ["-O", a.warm_up, "-t", a.seconds]
    end = json.loads(on_both([client, ["iperf3", "-s", "-1", "-B", ADDRESSES[1]]], a.work))["end"]
    return statistics.fmean(end[key]["bits_per_second"] for key in ("sum_received", "sum_received_bidir_reverse")) / 1e6


def class_path(steel: Path) -> str:
    environment = {**os.environ, "STEEL_JVM_FLAGS": "-XshowSettings:properties"}
    shown = subprocess.run([steel, "--version"], env=environment, capture_output=True, text=True, check=True).stderr
    entries = re.findall(r"java\.class\.path = (.*(?:\n {8}.*)*)", shown)[0]
    return ":".join(line.strip() for line in entries.splitlines())


def steelworks(a: argparse.Namespace, steel: Path) -> float:
    """Runs the members of `steel bench allreduce --network`, encrypted."""
    key = a.work / "data.key"
    key.write_text(str(uuid.uuid4()))
    vocabulary = ((a.mb << 18) - LAYER_PARAMETERS) // (2 * HIDDEN)
    sizes = {"hidden_size": HIDDEN, "intermediate_size": HIDDEN, "vocab_size": vocabulary}
    model = CONFIG | sizes | {"num_hidden_layers": 1, "num_attention_heads": 1, "num_key_value_heads": 1}
    config = {"warmUp": WARM_UP, "rounds": a.rounds, "driver": "", "streams": [1, 2], "model": model}
    config["addresses"] = [f"{address}:7711" for address in ADDRESSES]
    java = ["env", "DJL_OFFLINE=true", "OPT_OUT_TRACKING=true", "OMP_NUM_THREADS=1", "java", *OPENS, "-XX:+UseSerialGC"]
    java += ["-Djava.net.preferIPv4Stack=true", f"-Dsteel.aeron.key-file={key}", "-cp", class_path(steel)]
    java.append(f"-XX:MaxDirectMemorySize={4 * a.mb + 256}m")
    main = "org.steelworks.ops.lab.bench.ExchangeMain"
    output = on_both([[*java, main, json.dumps(config | {"member": i})] for i in range(2)], a.work)
    return float((a.mb << 23) / 1e6 / statistics.median(json.loads(output.splitlines()[-1])["seconds"]))


def gloo(a: argparse.Namespace) -> float:
    shared = [f"MASTER_ADDR={ADDRESSES[0]}", "MASTER_PORT=29500", "WORLD_SIZE=2", "GLOO_SOCKET_IFNAME=wire"]
    script = [a.torch, Path(__file__).with_name("torch_baseline.py"), "--case", "allreduce"]
    script += ["--mb", a.mb, "--rounds", a.rounds]
    output = on_both([["env", *shared, f"RANK={rank}", *script] for rank in range(2)], a.work)
    return float((a.mb << 23) / 1e6 / json.loads(output.splitlines()[-1])["seconds"])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--work", type=lambda path: Path(path).resolve(), required=True)
    parser.add_argument("--steel", type=Path, default=Path(__file__).resolve().parent.parent / "steel")
    parser.add_argument("--other", type=Path, help="the launcher of another checkout")
    parser.add_argument("--torch", help="a Python with PyTorch, for Gloo")
    parser.add_argument("--mbit", type=int, default=671)
    parser.add_argument("--round-trip-ms", type=int, default=200)
    parser.add_argument("--congestion", default="cubic", help="TCP's congestion control")
    parser.add_argument("--mb", type=int, default=512, help="the gradient's MiB")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=15, help="of each iperf3 case")
    parser.add_argument("--warm-up", type=int, default=20, help="the seconds before them")
    a = parser.parse_args()
    a.work.mkdir(parents=True, exist_ok=True)
    with delayed_link(a):
        reference = iperf3(a, 8)

        def report(case: str, mbit: float) -> None:
            figures = {"mbit": round(mbit, 1), "ratio": round(mbit / reference, 2), "load": round(os.getloadavg()[0])}
            print(json.dumps({"case": case, **figures}), flush=True)

        report("iperf3, 8 streams", reference)
        report("steel", steelworks(a, a.steel))
        report("iperf3, 1 stream", iperf3(a, 1))
        if a.torch:
            report("gloo", gloo(a))
        if a.other:
            report("other", steelworks(a, a.other))
    return 0


if __name__ == "__main__":
    sys.exit(main())
