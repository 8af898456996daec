"""Ports for programs that cannot be told to choose one."""

import itertools
import os
import socket

# Networks do not use the first ports of FIRETOWER_PORTS, and outgoing connections use none of that range.
FIRST = int(os.environ.get("FIRETOWER_PORTS", "14000").partition("-")[0])
COUNT = 19
# A port comes up again only after all others, because its program may not have opened it yet.
CANDIDATES = itertools.cycle(range(FIRST, FIRST + COUNT))


def free_port():
    for port in itertools.islice(CANDIDATES, COUNT):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                return port
    raise OSError(f"no free port from {FIRST} on")
