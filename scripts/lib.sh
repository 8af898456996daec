# Functions that the scripts beside this file share. Sourced, not run.
# shellcheck shell=bash

# shellcheck source-path=SCRIPTDIR source=swift.sh
. "$(dirname "${BASH_SOURCE[0]}")/swift.sh"
# shellcheck source=scripts/build.sh
. "$(dirname "${BASH_SOURCE[0]}")/build.sh"
# shellcheck source=scripts/python.sh
. "$(dirname "${BASH_SOURCE[0]}")/python.sh"

say() { printf 'firetower: %s\n' "$*" >&2; }
die() { say "$*"; exit 1; }

# `grouped 21000` prints "21,000"; `counted 1 case` prints "1 case".
grouped() { echo "$1" | sed -E -e :a -e 's/([0-9])([0-9]{3})(,|$)/\1,\2\3/' -e ta; }
counted() { if [ "$1" = 1 ]; then echo "1 $2"; else echo "$(grouped "$1") $2s"; fi; }

# Must match `platforms` in Package.swift.
macos_minimum=26

# Packages of Debian and Ubuntu that the build needs, each with a file or command that proves it is there.
firetower_missing_packages() {
    local missing=()
    command -v pkg-config >/dev/null 2>&1 || missing+=(pkg-config)
    command -v git >/dev/null 2>&1 || missing+=(git)
    if command -v pkg-config >/dev/null 2>&1; then
        pkg-config --exists sqlite3 || missing+=(libsqlite3-dev)
        pkg-config --exists openssl || missing+=(libssl-dev)
        pkg-config --exists libsecp256k1 || missing+=(libsecp256k1-dev)
        pkg-config --exists zlib || missing+=(zlib1g-dev)
    else
        missing+=(libsqlite3-dev libssl-dev libsecp256k1-dev zlib1g-dev)
    fi
    printf '%s\n' "${missing[@]}"
}

# Runs a command as root: directly, or with sudo.
as_root() {
    if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

# Installs the libraries that a new machine lacks.
install_libraries() {
    if [ "$(uname -s)" = Darwin ]; then
        local macos
        macos=$(sw_vers -productVersion)
        [ "${macos%%.*}" -ge "$macos_minimum" ] || die "macOS $macos_minimum or newer is required, found $macos"
        command -v brew >/dev/null 2>&1 || die "Homebrew is required; install it from https://brew.sh and try again"
        local formula missing=()
        for formula in openssl@3 secp256k1 sqlite pkgconf; do
            brew list --formula "$formula" >/dev/null 2>&1 || missing+=("$formula")
        done
        [ "${#missing[@]}" -eq 0 ] || die "libraries are missing; run: brew install ${missing[*]}"
        return
    fi
    local missing
    require_supported_system
    require_recent_libraries
    mapfile -t missing < <(firetower_missing_packages | sed '/^$/d')
    [ "${#missing[@]}" -gt 0 ] || return 0
    install_packages "${missing[@]}"
    require_recent_libraries
}

# Refuses, before anything is downloaded, a system for which swift.org has no toolchain. Users who have installed Swift
# and the libraries on such a Linux themselves may try it.
require_supported_system() {
    ! swift_system >/dev/null || return 0
    if [ "$(uname -s)" = Linux ] && [ -z "$(firetower_missing_packages)" ] && [ -n "$(usable_swift_version)" ]; then return; fi
    die "Firetower needs macOS $macos_minimum, or Linux on x86-64 or arm64 with glibc 2.34 (2.35 on Debian and Ubuntu)," \
        "found $(uname -s) on $(uname -m) with $(getconf GNU_LIBC_VERSION 2>/dev/null || echo 'no glibc')." \
        "Swift $swift_wanted or newer is required. $swift_alternatives"
}

require_recent_libraries() {
    require_library openssl 3.0
    require_library sqlite3 3.37
}

# Says which library is older than what the sources use. Any libsecp256k1 and zlib that systems still carry will do.
require_library() {
    # A missing library is installed, and then checked.
    has_command pkg-config && pkg-config --exists "$1" || return 0
    pkg-config --atleast-version="$2" "$1" ||
        die "$1 $(pkg-config --modversion "$1") is too old: $2 or newer is required"
}

# Installs packages by their Debian names.
install_packages() {
    command -v apt-get >/dev/null 2>&1 ||
        die "packages are missing (Debian names: $*); install your system's equivalents and try again"
    [ "$(id -u)" -eq 0 ] || command -v sudo >/dev/null 2>&1 ||
        die "packages are missing and sudo is not available; run this as root and try again: apt-get install $*"
    say "installing $* (apt-get)"
    # One source that does not answer is no reason to stop: the others may have it all.
    as_root apt-get update -qq || say "apt-get update failed: continuing with the existing package lists"
    # A new machine may still be busy with its own updates.
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
        -o DPkg::Lock::Timeout=600 "$@" >&2 || die "apt-get could not install: $*"
}

# Installs one program by the name that it has with every packager.
install_tool() {
    if [ "$(uname -s)" = Darwin ]; then die "$1 is missing; run: brew install $1"; fi
    install_packages "$1"
}

# The repository's root, from any folder.
enter_repository() {
    cd "$(dirname "${BASH_SOURCE[0]}")/.." || die "cannot enter the repository"
}

# Installs, then makes sure that a toolchain is there. Everything else needs both.
prepare() {
    install_libraries
    require_swift
}

# Installs the missing ones among these programs: chromium, eslint, tsc, ip, podman, postgres, python, wasm-ld,
# or a package's name.
install_programs() {
    local name package missing=()
    for name; do
        case $name in
        chromium) [ "$(uname -s)" != Linux ] || has_command google-chrome || has_command chromium || missing+=(chromium) ;;
        ip) has_command ip || missing+=(iproute2) ;;
        nft) has_command nft || missing+=(nftables) ;;
        podman)
            # Debian's podman does not depend on all that Tests/Packages/engine.py uses.
            for package in podman crun netavark aardvark-dns catatonit iptables nftables; do
                [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
            done
            ;;
        postgres) has_command postgres || compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null || missing+=(postgresql) ;;
        python) require_python ;;
        tsc) has_command tsc || missing+=(node-typescript) ;;
        wast2json) has_command wast2json || missing+=(wabt) ;;
        wasm-ld) has_command wasm-ld || missing+=(lld) ;;
        *) has_command "$name" || missing+=("$name") ;;
        esac
    done
    [ "${#missing[@]}" -gt 0 ] || return 0
    install_packages "${missing[@]}"
    # Debian starts Prometheus as a service on all interfaces. The tests run their own.
    if [[ " ${missing[*]} " = *" prometheus "* ]]; then
        as_root update-rc.d prometheus disable >&2 || die "cannot disable the service prometheus"
        as_root invoke-rc.d prometheus stop >&2 || die "cannot stop the service prometheus"
    fi
}

has_command() { command -v "$1" >/dev/null 2>&1; }

# Installs programs (as install_programs does) and pip requirements files (*.txt). Sets `venv` to the virtual environment
# that has the packages.
install_dependencies() {
    local name programs=() files=()
    for name; do
        if [[ $name = *.txt ]]; then files+=("$name"); else programs+=("$name"); fi
    done
    [ "${#programs[@]}" -eq 0 ] || install_programs "${programs[@]}"
    [ "${#files[@]}" -gt 0 ] || return 0
    select_python "${files[@]}"
    for name in "${files[@]}"; do install_requirements "$python" "$venv" "$name"; done
}
