#!/usr/bin/env python3
"""Builds the container image with buildah, and runs docker/compose.yaml and single containers from it. Needs root.

    images.py                 installs the package that scripts/package makes here
    images.py --compile       compiles in the container, as `docker build` does
    images.py --package DIR   installs the package in DIR
    images.py --only NAME     runs only the tests that have this in their names
Base images are made of this machine's packages and toolchain, under the names that docker/Dockerfile asks for.
"""

import argparse
import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
DOCKERFILE = REPOSITORY / "docker/Dockerfile"
DEBIAN, TOOLCHAIN = (
    f"docker.io/library/{name}" for name in re.findall(r"^(?:ARG BASE=|FROM )(\w\S*)", DOCKERFILE.read_text(), re.MULTILINE))
SKIPPED = 77
# Kept between runs: making Debian takes minutes.
STORE = REPOSITORY / ".build/images"
# What the registry's image has beside the toolchain and this program uses.
TOOLCHAIN_PACKAGES = [
    "ca-certificates", "g++", "git", "libcurl4-openssl-dev", "libedit-dev", "libncurses-dev", "libsqlite3-0",
    "libxml2-dev", "tzdata",
]
# What the registry's image leaves out, and what came with making it.
SUPERFLUOUS = [
    "usr/share/doc", "usr/share/info", "usr/share/locale", "usr/share/man", "var/cache/apt", "var/lib/apt/lists",
]
SOURCES = pathlib.Path("/etc/apt/sources.list.d/debian.sources")


def run(*command, **options):
    return subprocess.run([str(word) for word in command], check=True, text=True, **options)


def buildah(*words):
    """Runs it on a store of our own, and returns what it prints."""
    # This driver needs nothing of the kernel and works within a container, too.
    store = ["--root", STORE / "store", "--runroot", STORE / "run", "--storage-driver", "vfs"]
    return run("buildah", *store, *words, stdout=subprocess.PIPE).stdout.strip()


def has_image(name):
    return name in buildah("images", "--format", "{{.Name}}:{{.Tag}}").split()


def make_toolchain(name, debian):
    """What the registry calls by this name, with the toolchain of this machine. Returns the folders that it needs here."""
    swift = pathlib.Path(shutil.which("swift")).resolve().parents[2]
    commands = ["apt-get update", f"apt-get install -y --no-install-recommends {' '.join(TOOLCHAIN_PACKAGES)}"]
    folders = {swift}
    # Where git takes packages from a folder of this machine, it does so there, too.
    mirrors = subprocess.run(["git", "config", "--get-regexp", r"^url\./.*\.insteadof$"], text=True, stdout=subprocess.PIPE)
    for line in mirrors.stdout.splitlines():
        key, address = line.split(maxsplit=1)
        folders.add(pathlib.Path(key.removeprefix("url.").removesuffix(".insteadof")))
        commands.append(f"git config --system --add {key} {address}")
    container = buildah("from", "--pull-never", debian)
    buildah("run", "--isolation", "chroot", container, "--", "sh", "-ec", "\n".join(commands))
    buildah("config", "--env", f"PATH={swift}/usr/bin:/usr/sbin:/usr/bin:/sbin:/bin", container)
    buildah("commit", "--quiet", "--rm", container, name)
    return folders


def make_debian(name):
    """What the registry calls by this name, of the packages that this machine installs from."""
    release = re.match(r".*:(\w+)", name)[1]
    mirror = re.search(r"^URIs:\s*(\S+)", SOURCES.read_text(), re.MULTILINE) if SOURCES.exists() else None
    with tempfile.TemporaryDirectory(dir=STORE) as folder:
        root = pathlib.Path(folder, "root")
        run("debootstrap", "--variant=minbase", release, root, *([mirror[1]] if mirror else []), stdout=subprocess.DEVNULL)
        for place in SUPERFLUOUS:
            shutil.rmtree(root / place)
            (root / place).mkdir()
        if mirror:
            (root / "etc/apt/sources.list").unlink()
            shutil.copy(SOURCES, root / SOURCES.relative_to("/"))
        # How this machine reaches them, such as by a proxy.
        with (root / "etc/apt/apt.conf.d/99machine").open("w") as settings:
            run("apt-config", "dump", "Acquire", stdout=settings)
        container = buildah("from", "scratch")
        buildah("add", "--quiet", container, root, "/")
        buildah("commit", "--quiet", "--rm", container, name)


def debian_image():
    """Returns the name of Debian's image, which the first caller makes."""
    STORE.mkdir(parents=True, exist_ok=True)
    with (STORE / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not has_image(DEBIAN):
            print("making Debian's image", flush=True)
            make_debian(DEBIAN)
    return DEBIAN


def build_image(arguments, package):
    debian = debian_image()
    options = ["--isolation", "chroot", "--format", "docker", "--pull-never", "--file", DOCKERFILE, "--tag", "firetower"]
    if arguments.compile:
        print("making the toolchain's image", flush=True)
        for folder in make_toolchain(TOOLCHAIN, debian):
            options += ["--volume", f"{folder}:{folder}:ro"]
    else:
        options += ["--build-context", f"build={package}"]
    print("building the image", flush=True)
    buildah("build", *options, REPOSITORY)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--compile", action="store_true")
    parser.add_argument("--package", metavar="DIR")
    parser.add_argument("--only", metavar="NAME", default="")
    arguments = parser.parse_args()
    if os.getuid() != 0:
        sys.exit("images: building and running the image requires root")
    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode != 0:
        print("requires permission to create a mount namespace")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="firetower-images-") as folder:
        package = arguments.package
        if not arguments.compile and not package:
            run(REPOSITORY / "scripts/package", "--output", folder, "deb")
            package = folder
        build_image(arguments, package)
        return try_image(folder, arguments.only)


def try_image(folder, tests):
    size = next(line for line in buildah("images", "--format", "{{.Name}} {{.Size}}").splitlines() if "/firetower " in line)
    print(f"the image takes {size.split(maxsplit=1)[1]}; running networks from it", flush=True)
    archive = f"{folder}/image.tar"
    buildah("push", "--quiet", "firetower", f"docker-archive:{archive}:firetower:latest")
    container = buildah("from", "--pull-never", "firetower")
    try:
        # The commands outside the containers use the image's program too.
        program = f"{buildah('mount', container)}/usr/bin/firetower"
        command = [sys.executable, REPOSITORY / "Tests/Packages/containers.py", "ShippedCompose", "SingleContainer", "-k", tests]
        return subprocess.run(command, env={**os.environ, "FIRETOWER": program, "FIRETOWER_IMAGE": archive}).returncode
    finally:
        buildah("umount", container)
        buildah("rm", container)


if __name__ == "__main__":
    sys.exit(main())
