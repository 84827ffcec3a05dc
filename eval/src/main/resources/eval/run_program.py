"""Runs the Python program on standard input and says on standard output what became of it.

Bubblewrap starts this without network and files. What follows holds for the program too: limits that cannot be raised, and
system calls that are refused for good.
"""

import ctypes
import io
import os
import resource
import signal
import struct
import sys
import time

SECONDS, MEMORY, THREADS, FILES = map(int, sys.argv[1:])

LIMITS = {
    resource.RLIMIT_AS: MEMORY,
    resource.RLIMIT_CPU: SECONDS + 2,
    resource.RLIMIT_NPROC: THREADS,
    resource.RLIMIT_FSIZE: MEMORY,
    resource.RLIMIT_NOFILE: FILES,
    resource.RLIMIT_CORE: 0,
}

# Each pair below has Linux's numbers for these machines. None means that the system call does not exist there.
MACHINES = ("x86_64", "aarch64")
AUDIT_ARCH = (0xC000003E, 0xC00000B7)

# One process alone, and no memory but its own, or the limit of memory would not be one.
REFUSED = {
    "socket": (41, 198),
    "fork": (57, None),
    "vfork": (58, None),
    "shmget": (29, 194),
    "msgget": (68, 186),
    "mq_open": (240, 180),
    "memfd_create": (319, 279),
    "memfd_secret": (447, 447),
    "add_key": (248, 217),
    "request_key": (249, 218),
    "keyctl": (250, 219),
    "unshare": (272, 97),
    "perf_event_open": (298, 241),
    "bpf": (321, 280),
    "userfaultfd": (323, 282),
    "io_uring_setup": (425, 425),
}
CLONE, CLONE3, THREAD = (56, 220), 435, 0x10000

PRINTED_CHARACTERS = 1 << 16


def refuse_calls():
    """A filter in the kernel's own little language: load, compare and skip, return."""
    column = MACHINES.index(os.uname().machine)
    load, equal, at_least, has_bit, answer = 0x20, 0x15, 0x35, 0x45, 0x06
    allow, kill, not_permitted, not_there = 0x7FFF0000, 0x80000000, 0x50001, 0x50026
    steps = [(load, 0, 0, 4), (equal, 1, 0, AUDIT_ARCH[column]), (answer, 0, 0, kill)]
    steps += [(load, 0, 0, 0), (at_least, 0, 1, 0x40000000), (answer, 0, 0, not_permitted)]
    for numbers in REFUSED.values():
        if numbers[column] is not None:
            steps += [(equal, 0, 1, numbers[column]), (answer, 0, 0, not_permitted)]
    # without the newer call the library takes the older one, whose flags a filter can read: threads may begin
    steps += [(equal, 0, 1, CLONE3), (answer, 0, 0, not_there)]
    steps += [(equal, 0, 3, CLONE[column]), (load, 0, 0, 16), (has_bit, 1, 0, THREAD), (answer, 0, 0, not_permitted)]
    steps += [(answer, 0, 0, allow)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    filter_program = struct.pack("HP", len(steps), ctypes.addressof(code))
    set_filter, by_program = 22, 2
    if ctypes.CDLL(None, use_errno=True).prctl(set_filter, by_program, filter_program, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "the kernel takes no filter of system calls")


class Sink(io.StringIO):
    """Takes what a program prints, which nobody reads, without growing; gives nothing to read."""

    def write(self, text):
        if self.tell() > PRINTED_CHARACTERS:
            self.seek(0)
            self.truncate()
        return super().write(text)

    def read(self, *_):
        raise OSError("a program has no input here")

    readline = readlines = __next__ = read

    def readable(self):
        return False


class TimeIsUp(Exception):
    pass


def tell(outcome):
    os.write(told, outcome.encode(errors="replace")[:1000])
    os._exit(0)


def ring(*_):
    # who catches the end of the time has one more second, as with HumanEval's own tool
    if time.monotonic() < began + SECONDS + 1:
        raise TimeIsUp
    tell("timed out")


def outcome(program):
    try:
        signal.setitimer(signal.ITIMER_REAL, SECONDS, 1)
        exec(program, {})
        return "passed"
    except TimeIsUp:
        return "timed out"
    except BaseException as failure:
        return f"failed: {type(failure).__name__}: {failure}"


if os.uname().machine not in MACHINES:
    sys.exit(f"the sandbox supports only x86_64 and aarch64, not {os.uname().machine}")
source = sys.stdin.buffer.read().decode()
told = os.dup(1)
nothing = os.open("/dev/null", os.O_RDWR)
for stream in range(3):
    os.dup2(nothing, stream)
os.close(nothing)
refuse_calls()
for limit, most in LIMITS.items():
    resource.setrlimit(limit, (most, most))
sys.stdin = sys.stdout = sys.stderr = Sink()
signal.signal(signal.SIGALRM, ring)
began = time.monotonic()
tell(outcome(source))
