"""Runs a command while a server listens at ADDRESS, and prints its exit code, its output and the number of connections.

Run it in a network namespace of its own. Connections to loopback addresses never use a proxy, so this adds another address.
"""

import json
import socket
import subprocess
import sys
import threading

ADDRESS = ("192.0.2.1", 8545)


def main():
    subprocess.run(["ip", "address", "add", ADDRESS[0], "dev", "lo"], check=True)
    server, peers = socket.create_server(ADDRESS), []

    def refuse_all():
        while True:
            connection, peer = server.accept()
            peers.append(peer)
            connection.close()

    threading.Thread(target=refuse_all, daemon=True).start()
    done = subprocess.run(sys.argv[1:], capture_output=True, text=True, timeout=20, check=False)
    print(json.dumps({"code": done.returncode, "text": done.stdout + done.stderr, "connections": len(peers)}))


if __name__ == "__main__":
    main()
