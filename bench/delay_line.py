#!/usr/bin/env python3
"""Passes packets between the tap devices tap0 and tap1 after a delay. distance.py runs it in a network namespace.

    python bench/delay_line.py MILLISECONDS

It takes TCP segments in batches of up to 64 KiB, as a network card does, so one thread can delay gigabits.
"""

import collections
import contextlib
import fcntl
import os
import select
import struct
import sys
import time

# From linux/if_tun.h.
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
IFF_TAP, IFF_NO_PI, IFF_VNET_HDR = 0x2, 0x1000, 0x4000
TUN_F_CSUM, TUN_F_TSO4 = 0x1, 0x2
MAX_PACKET = 66_000


def open_tap(name: bytes) -> int:
    tap = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name, IFF_TAP | IFF_NO_PI | IFF_VNET_HDR))
    fcntl.ioctl(tap, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
    return tap


def main() -> None:
    delay = float(sys.argv[1]) / 1000
    first, second = open_tap(b"tap0"), open_tap(b"tap1")
    other = {first: second, second: first}
    # The link's rate limit bounds this queue.
    packets: collections.deque[tuple[float, int, bytes]] = collections.deque()
    while True:
        wait = max(0, packets[0][0] - time.monotonic()) if packets else None
        for tap in select.select(list(other), [], [], wait)[0]:
            with contextlib.suppress(BlockingIOError):
                for _ in range(64):
                    packets.append((time.monotonic() + delay, other[tap], os.read(tap, MAX_PACKET)))
        now = time.monotonic()
        while packets and packets[0][0] <= now:
            os.write(*packets.popleft()[1:])


if __name__ == "__main__":
    main()
