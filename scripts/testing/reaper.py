"""Runs a command and adopts the processes that it detaches, so that their CPU time counts as the command's.

    reaper.py COMMAND [ARGUMENT...]
"""

import ctypes
import os
import signal
import sys

PR_SET_CHILD_SUBREAPER: int = 36


def main() -> int:
    if sys.platform == "linux" and ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        print("*** the CPU time of detached processes is not counted ***", flush=True)
    # The command gets an interrupt too, and is waited for while it cleans up.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    # Python itself ignores the last two, and `nohup` must not change what a test of hanging up sees.
    restored = [signal.SIGINT, signal.SIGHUP, signal.SIGPIPE, signal.SIGXFSZ]
    command = os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ, setsigdef=restored)
    while True:
        process, status = os.wait()
        if process == command:
            code = os.waitstatus_to_exitcode(status)
            return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main())
