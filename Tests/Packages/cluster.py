#!/usr/bin/env python3
"""Runs a command beside a private Kubernetes cluster, which has the image `registry.example/firetower:1`. Needs root.

    FIRETOWER=PROGRAM Tests/Packages/cluster.py kubectl get nodes

The cluster has its own network, processes and mounts, and keeps its files in memory. It reaches no other machine, sees
the machine's kernel settings and cgroups read-only, and disappears when the command ends. The first run unpacks its
programs into .build/cluster, from conda-forge and from the system's package sources.
"""

import fcntl
import hashlib
import json
import os
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

from engine import PROGRAM, REPOSITORY, SKIPPED, UNSHARE, USER, WORKDIR, attempt, run, write_layer

IMAGE: str = "registry.example/firetower:1"
PROGRAMS: Path = REPOSITORY / ".build/cluster"
STATE: Path = Path("/run/cluster")
SCRIPT: Path = Path(__file__).resolve().with_suffix(".sh")
CONDA_PACKAGES: list[str] = [*(f"kubernetes-{part}=1.34" for part in ("server", "node", "client")), "etcd", "coredns"]
# They are only unpacked, because installing containerd would start a service, or replace Docker's.
DEBIAN_PACKAGES: list[str] = [
    "containerd",
    "containernetworking-plugins",
    "catatonit",
    "crun",
    "libyajl2",
    "iptables",
    "libxtables12",
]
TOOLS: list[str] = ["unshare", "nsenter", "ip", "nft", "openssl", "curl", "apt-get"]
INSTALL_SECONDS_MAX: int = 900
# It is set only for the process that has just entered the namespaces.
ISOLATED: str = "FIRETOWER_CLUSTER_ISOLATED"


def install() -> str | None:
    """Returns the reason if the programs cannot be installed."""
    stamp, wanted = PROGRAMS / "installed", " ".join(CONDA_PACKAGES + DEBIAN_PACKAGES)
    if stamp.exists() and stamp.read_text() == wanted:
        return None
    conda = next(filter(shutil.which, ("micromamba", "mamba", "conda")), None)
    if not conda:
        return "requires micromamba, mamba or conda, to install Kubernetes from conda-forge"
    commands = [
        ["apt-get", "download", *DEBIAN_PACKAGES],
        [
            conda,
            "create",
            "-qy",
            "-p",
            f"{PROGRAMS}/conda",
            "--override-channels",
            "-c",
            "conda-forge",
            *CONDA_PACKAGES,
        ],
    ]
    with tempfile.TemporaryDirectory() as folder:
        for command in commands:
            try:
                result = subprocess.run(
                    command, cwd=folder, capture_output=True, text=True, timeout=INSTALL_SECONDS_MAX
                )
            except subprocess.TimeoutExpired:
                return f"{command[0]} has not installed the cluster's programs within {INSTALL_SECONDS_MAX} s"
            if result.returncode != 0:
                return f"{command[0]} cannot install the cluster's programs: {' '.join(result.stderr.split())}"
        for package in Path(folder).glob("*.deb"):
            run("dpkg", "-x", package, PROGRAMS / "debian")
    for name in ("iptables", "iptables-save", "iptables-restore"):
        run("ln", "-sf", "xtables-nft-multi", PROGRAMS / "debian/usr/sbin" / name)
    stamp.write_text(wanted)
    return None


def in_namespaces(*command: object) -> list[str]:
    """The command inherits no variable, since some would lead to another cluster or to a proxy."""
    libraries = PROGRAMS / "debian/usr/lib" / sysconfig.get_config_var("MULTIARCH")
    path = [PROGRAMS / "conda/bin", PROGRAMS / "debian/usr/bin", PROGRAMS / "debian/usr/sbin", os.environ["PATH"]]
    variables = {
        "PATH": ":".join(map(str, path)),
        "LD_LIBRARY_PATH": libraries,
        "XTABLES_LIBDIR": libraries / "xtables",
        "HOME": STATE,
        "TMPDIR": STATE,
        "PROGRAMS": PROGRAMS,
        "FIRETOWER": PROGRAM,
        "FIRETOWER_NODE": PROGRAM,
        "PYTHONDONTWRITEBYTECODE": 1,
        "PYTHONUNBUFFERED": 1,
        ISOLATED: 1,
    }
    settings = [f"{name}={value}" for name, value in variables.items()]
    return ["env", "-i", *settings, *UNSHARE.split(), "catatonit", "--", *map(str, command)]


def skip_reason() -> str | None:
    if sys.platform != "linux" or os.geteuid() != 0:
        return "requires root on Linux"
    if missing := [tool for tool in TOOLS if not shutil.which(tool)]:
        return f"requires {', '.join(missing)}"
    PROGRAMS.mkdir(parents=True, exist_ok=True)
    with (PROGRAMS / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if reason := install():
            return reason
    check = attempt(*in_namespaces(SCRIPT, "isolate"))
    if check.returncode != 0:
        return (
            f"requires namespaces, overlay mounts, and bridges with a packet filter: {' '.join(check.stderr.split())}"
        )
    return None


def import_image(name: str, program: Path, *entry_point: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        layer = Path(folder, "layer.tar")
        write_layer(layer, {f"/usr/bin/{entry_point[0]}": str(program)})
        config = {
            "architecture": run("dpkg", "--print-architecture"),
            "os": "linux",
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer.read_bytes()).hexdigest()}"]},
            "config": {
                "User": f"{USER}:{USER}",
                "WorkingDir": WORKDIR,
                "Env": ["PATH=/usr/bin"],
                "Entrypoint": entry_point,
            },
        }
        manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": [layer.name]}]
        Path(folder, "config.json").write_text(json.dumps(config))
        Path(folder, "manifest.json").write_text(json.dumps(manifest))
        run("tar", "-C", folder, "-cf", f"{folder}/image.tar", layer.name, "config.json", "manifest.json")
        run("ctr", "-n", "k8s.io", "images", "import", f"{folder}/image.tar")


def with_cluster(body: Callable[[], int]) -> NoReturn:
    """Restarts this script in new namespaces, starts the cluster there, and exits with the result of `body`."""
    if os.environ.pop(ISOLATED, None) and os.getppid() == 1:
        run(SCRIPT, "start")
        import_image("registry.example/pause:1", PROGRAMS / "debian/usr/bin/catatonit", "catatonit", "-P")
        import_image(IMAGE, PROGRAM, "firetower")
        sys.exit(body())
    if reason := skip_reason():
        print(reason)
        sys.exit(SKIPPED)
    os.execvp("env", in_namespaces(sys.executable, *sys.argv))


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    with_cluster(lambda: subprocess.call(sys.argv[1:]))
