#!/usr/bin/env python3
"""Runs a command beside a private container engine, which has the image `firetower`. Needs root.

    FIRETOWER=PROGRAM Tests/Packages/engine.py docker-compose -f docker/compose.yaml up --no-build --wait

The engine is podman, and DOCKER_HOST points to it. The image is made of $FIRETOWER and its libraries, or loaded from
the archive $FIRETOWER_IMAGE. The engine has its own network, processes and mounts, and keeps its files in memory, so it
reaches no other machine, and everything disappears when the command ends.
"""

import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tarfile
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

from steps import awaited

REPOSITORY: Path = Path(__file__).resolve().parents[2]
PROGRAM: Path = Path(os.environ.get("FIRETOWER", REPOSITORY / ".build/scripts/debug/node")).resolve()
# From requirements.txt. The launcher that this package puts beside Python exits with 0 even if Compose has failed.
COMPOSE: Path = Path(sysconfig.get_path("platlib"), "compose/docker-compose")
IMAGE: str = "firetower"
# The user and the working directory of docker/Dockerfile.
USER: int = 999
WORKDIR: str = "/var/lib/firetower"
# The exit code that scripts/test reports as a skipped part.
SKIPPED: int = 77
COMMAND_SECONDS_MAX: int = 300
# It is set only for the process that has just entered the namespaces.
ISOLATED: str = "FIRETOWER_ENGINE_ISOLATED"
STATE: Path = Path("/run/engine")
TOOLS: list[str] = ["unshare", "nsenter", "ip", "nft", "iptables", "podman", "crun", "catatonit", "docker-compose"]
UNSHARE: str = "unshare --net --mount --pid --ipc --uts --fork --kill-child --mount-proc"

# Podman writes to /etc and /var/lib whatever its configuration says, so both get a temporary upper layer.
MOUNTS: str = f"""
ip link set lo up
mount -t sysfs sysfs /sys
for path in /sys/fs/cgroup /run /dev/shm; do mount -t tmpfs tmpfs $path; done
for path in /etc /var/lib; do
    mkdir -p {STATE}/upper$path {STATE}/work$path
    mount -t overlay -o lowerdir=$path,upperdir={STATE}/upper$path,workdir={STATE}/work$path overlay $path
done
rm -f /etc/resolv.conf
echo nameserver 127.0.0.1 >/etc/resolv.conf
"""
KERNEL_CHECK: str = "ip link add bridge0 type bridge; ip link add veth0 type veth peer name veth1; nft add table inet t"
CONFIGURATION: dict[str, str] = {
    "CONTAINERS_STORAGE_CONF": f"""
[storage]
driver = "overlay"
graphroot = "{STATE}/store"
runroot = "{STATE}/run"
""",
    "CONTAINERS_CONF": f"""
[containers]
cgroups = "disabled"
default_ulimits = ["nofile=8192:8192", "nproc=4096:4096"]
pids_limit = 0
log_driver = "k8s-file"
http_proxy = false
base_hosts_file = "none"
[network]
network_backend = "netavark"
network_config_dir = "{STATE}/networks"
[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
events_logger = "file"
pull_policy = "never"
""",
}
# Podman leaves the timers of health checks to systemd. This loop runs the checks that Compose may be waiting for.
HEALTH_CHECKS: str = """
while sleep 2; do
    grep -qsx docker-compose /proc/[0-9]*/comm || continue
    for id in $(podman ps --quiet --filter health=starting --filter health=unhealthy); do podman healthcheck run $id; done
done
"""


def attempt(*command: object) -> subprocess.CompletedProcess[str]:
    words = [str(word) for word in command]
    return subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_SECONDS_MAX)


def run(*command: object, code: int = 0) -> str:
    """Returns the output of a command that must exit with this code."""
    result = attempt(*command)
    if result.returncode != code:
        raise AssertionError(
            f"`{' '.join(result.args)}` exited with {result.returncode}\n{result.stdout}{result.stderr}"
        )
    return result.stdout.strip()


def inspect(container: str, template: str) -> str:
    return run("podman", "container", "inspect", "--format", template, container)


def address(container: str) -> str:
    return inspect(container, "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}")


def skip_reason() -> str | None:
    if sys.platform != "linux" or os.geteuid() != 0:
        return "requires root on Linux"
    if missing := [tool for tool in TOOLS if not shutil.which(tool)]:
        return f"requires {', '.join(missing)}"
    check = attempt(*UNSHARE.split(), "sh", "-ec", MOUNTS + KERNEL_CHECK)
    if check.returncode != 0:
        return f"requires namespaces, overlay mounts, bridges and nftables: {' '.join(check.stderr.split())}"
    return None


def write_layer(archive: Path, programs: dict[str, str]) -> None:
    """Writes the files of an image: these programs by their paths in it, and their libraries."""
    files = dict(programs)
    # ldd fails for a static program, which needs no library.
    for line in attempt("ldd", *programs.values()).stdout.splitlines():
        if library := re.fullmatch(r"\s*(?:(\S+) => )?(/.*) \(0x\w+\)", line):
            # Only the loader is listed without a name, and it must keep its path.
            files[f"/usr/lib/{library[1]}" if library[1] else library[2]] = library[2]
    with tarfile.open(archive, "w", dereference=True) as tar:
        for path, source in files.items():
            tar.add(source, path)
        for path, owner, mode in [("/tmp", 0, 0o1777), (WORKDIR, USER, 0o755)]:
            entry = tarfile.TarInfo(path.lstrip("/"))
            entry.type, entry.uid, entry.gid, entry.mode = tarfile.DIRTYPE, owner, owner, mode
            tar.addfile(entry)


def import_program() -> None:
    """Makes an image with the settings of docker/Dockerfile, but without Debian."""
    archive = STATE / "root.tar"
    write_layer(archive, {"/usr/bin/firetower": str(PROGRAM), "/bin/sh": "/bin/sh"})
    settings = [f"USER {USER}:{USER}", f"WORKDIR {WORKDIR}", 'ENTRYPOINT ["firetower"]', "ENV PATH=/usr/bin:/bin"]
    run("podman", "import", *(f"--change={setting}" for setting in settings), archive, IMAGE)
    archive.unlink()


def start_engine() -> None:
    run("sh", "-ec", MOUNTS)
    for variable, text in CONFIGURATION.items():
        (STATE / variable).write_text(text)
        os.environ[variable] = str(STATE / variable)
    # These would lead to another engine or another network.
    for variable in list(os.environ):
        if re.fullmatch(r"(DOCKER|CONTAINER|COMPOSE|FIRETOWER_RPC)_.*|.*_PROXY", variable.upper()):
            del os.environ[variable]
    socket = STATE / "podman.sock"
    os.environ.update(DOCKER_HOST=f"unix://{socket}", HOME=str(STATE), TMPDIR=str(STATE))
    if archive := os.environ.get("FIRETOWER_IMAGE"):
        run("podman", "load", "--input", archive)
    else:
        import_program()
    # Compose prints the errors of its requests. The service adds only complaints about the missing systemd.
    subprocess.Popen(["podman", "system", "service", "--time=0", f"unix://{socket}"], stderr=subprocess.DEVNULL)
    subprocess.Popen(["sh", "-c", HEALTH_CHECKS], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    awaited("the engine's socket", socket.exists)


def with_engine(body: Callable[[], int]) -> NoReturn:
    """Restarts this script in new namespaces, starts the engine there, and exits with the result of `body`."""
    if os.environ.pop(ISOLATED, None) and os.getppid() == 1:
        start_engine()
        sys.exit(body())
    os.environ["PATH"] = f"{COMPOSE.parent}:{os.environ['PATH']}"
    if reason := skip_reason():
        print(reason)
        sys.exit(SKIPPED)
    os.environ[ISOLATED] = "1"
    os.execvp("unshare", [*UNSHARE.split(), "catatonit", "--", sys.executable, *sys.argv])


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    with_engine(lambda: subprocess.call(sys.argv[1:]))
