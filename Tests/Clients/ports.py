"""Ports for programs that cannot be told to choose one."""

import os
import socket

# Networks do not use the first ports of FIRETOWER_PORTS, and outgoing connections use none of that range.
FIRST = int(os.environ.get("FIRETOWER_PORTS", "14000").partition("-")[0])
UNUSED = iter(range(FIRST, FIRST + 19))


def free_port():
    for port in UNUSED:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                return port
    raise OSError(f"no free port from {FIRST} on")
