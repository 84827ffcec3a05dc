"""Times `steel submit` of one large file beside curl, over HTTPS and the same link.

Needs root, iproute2, openssl and curl. Client and servers run in two network namespaces, joined by a veth pair.
Client and node each get a heap of 256 MiB. curl sends the file to a Python server that only writes it to the disk.
"""

import argparse
import http.server
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
from pathlib import Path

SERVER = "10.78.0.1"
CLIENT = "10.78.0.2"
SINK_PORT = 7800
MIB = 1 << 20
HEAP = {"STEEL_JVM_FLAGS": "-Xmx256m"}


class Sink(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_PUT(self) -> None:
        left = int(self.headers["Content-Length"])
        with tempfile.TemporaryFile(dir=".") as file:
            while left and (piece := self.rfile.read(min(left, MIB))):
                left -= file.write(piece)
            file.flush()
            os.fsync(file.fileno())
        self.send_response(204)
        self.end_headers()


def serve_sink() -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("sink.pem")
    server = http.server.HTTPServer((SERVER, SINK_PORT), Sink)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


def run(command: str, *more: str) -> float:
    """Runs the words of command, then more; returns the seconds that it took."""
    began = time.monotonic()
    subprocess.run([*command.split(), *more], check=True, env=os.environ | HEAP, stdout=subprocess.DEVNULL)
    return time.monotonic() - began


def measure(steel: str, mib: int, rates: list[str], server: str, client: str) -> None:
    run(f"ip link add wire netns {server} type veth peer name wire netns {client}")
    for space, address in ((server, SERVER), (client, CLIENT)):
        run(f"ip -n {space} addr add {address}/24 dev wire")
        run(f"ip -n {space} link set wire up")
        run(f"ip -n {space} link set lo up")
    run(f"openssl req -x509 -newkey ed25519 -nodes -subj /CN={SERVER} -keyout sink.pem -out sink.pem")
    run("env", steel, "cert", "init", "--host", SERVER)
    Path("job.yaml").write_text("kind: prepare\nprepare: {in: data.jsonl}\n")
    inside = ["ip", "netns", "exec", server]
    node = [steel, "node", "--join", "steel-certs/node-1.join", "--dir", "node", "--workers", "0", "--https"]
    env = os.environ | HEAP | {"XDG_CONFIG_HOME": str(Path("config").resolve())}
    with open("node.log", "w") as log:
        processes = [
            subprocess.Popen([*inside, *command], env=env, stdout=log, stderr=log)
            for command in (node, [sys.executable, __file__, "--sink"])
        ]
    try:
        while "Token" not in Path("node.log").read_text():
            if any(process.poll() is not None for process in processes):
                sys.exit(Path("node.log").read_text())
            time.sleep(1)
        for rate in rates:
            compare(steel, mib, rate, client)
    finally:
        for process in processes:
            process.terminate()
            process.wait()


def compare(steel: str, mib: int, rate: str, client: str) -> None:
    with open("data.jsonl", "wb") as file:
        block = os.urandom(MIB)
        for _ in range(mib):
            file.write(block)
        os.fsync(file.fileno())
    run(f"tc -n {client} qdisc replace dev wire root tbf rate {rate} burst 4mb latency 50ms")
    inside = f"ip netns exec {client}"
    curl = run(f"{inside} curl --silent --show-error --fail --insecure -T data.jsonl https://{SERVER}:{SINK_PORT}/")
    cluster = f"--cluster https://{SERVER}:7600 --ca node/ca.pem --token-file".split()
    # a submitter may not read the file in place
    create = [*inside.split(), steel, "token", "create", "--role", "submitter", "--name", rate]
    Path("token").write_bytes(subprocess.check_output([*create, *cluster, "node/state/token"]))
    ours = run(inside, steel, "submit", "job.yaml", *cluster, "token")
    print(f"{rate}: curl {mib / curl:.0f} MiB/s, steel submit {mib / ours:.0f} MiB/s, ratio {curl / ours:.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--work", type=Path, default=Path(), help="a folder with room for three times the file")
    parser.add_argument("--mib", type=int, default=4096, help="size of the file")
    parser.add_argument("--rate", action="append", help="of the link, as tc reads it; may be repeated (default: 1gbit)")
    parser.add_argument("--steel", type=Path, default=Path(__file__).parent.parent / "steel")
    parser.add_argument("--sink", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.sink:
        serve_sink()
        return
    steel = str(options.steel.resolve())
    work = Path(tempfile.mkdtemp(dir=options.work)).resolve()
    os.chdir(work)
    spaces = [f"steel-upload-{os.getpid()}-{side}" for side in ("server", "client")]
    try:
        for space in spaces:
            run(f"ip netns add {space}")
        measure(steel, options.mib, options.rate or ["1gbit"], spaces[0], spaces[1])
    finally:
        for space in spaces:
            subprocess.run(["ip", "netns", "del", space], check=False)
        shutil.rmtree(work)


if __name__ == "__main__":
    main()
