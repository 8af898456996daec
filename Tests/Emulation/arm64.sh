#!/usr/bin/env bash
# Cross-compiles the last commit for arm64 with Debian sid's Swift, and prints the path of a qemu wrapper for each product.
# Requires root on Debian x86-64, qemu-user-static, and the packages that an earlier native build has checked out.
set -euo pipefail

# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/lib.sh"
[ "$#" -ge 2 ] || die "usage: Tests/Emulation/arm64.sh DIR PRODUCT..."
root=$(realpath -m "$1")/root
enter_repository
qemu=$(command -v qemu-aarch64-static) || die "qemu-aarch64-static is missing; install qemu-user-static"
[ -d "$scratch_path/checkouts" ] || die "the Swift packages are missing; run scripts/testnet --version first"

# unpack ARCHITECTURE DESTINATION PACKAGE...: uses an apt state of its own, and installs nothing on this system.
unpack() {
    local state=$root/apt-$1 mirror name
    local apt=(apt-get -q -o "Dir::State=$state" -o "Dir::State::status=$state/status" -o "Dir::Cache=$state"
        -o "Dir::Etc::sourcelist=$state/sources.list" -o Dir::Etc::sourceparts=-
        -o "APT::Architecture=$1" -o "APT::Architectures=$1")
    mirror=$(apt-get indextargets --format "\$(REPO_URI)" 'Label: Debian' | sed -n 1p)
    [ -n "$mirror" ] || die "apt lists no Debian mirror; run apt-get update"
    mkdir -p "$state"/{lists,archives}/partial "$2"/usr/{bin,lib,lib64}
    : >"$state/status"
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror sid main" >"$state/sources.list"
    "${apt[@]}" update
    "${apt[@]}" install -y --download-only --no-install-recommends libswiftlang libc6-dev libstdc++-15-dev "${@:3}"
    (cd "$state/archives" && "${apt[@]}" download swiftlang)
    for name in "$state"/archives/*.deb; do dpkg -x "$name" "$2"; done
    for name in bin lib lib64; do ln -sfn "usr/$name" "$2/$name"; done
}

in_root() {
    # shellcheck disable=SC2016 # the inner shell expands these
    unshare --mount --net --pid --fork --kill-child \
        sh -ec 'mount -t proc proc "$1/proc"; mount --rbind /dev "$1/dev"; exec chroot "$@"' sh "$root" \
        env -i -C /src HOME=/root PATH=/usr/libexec/swift/bin:/usr/bin "$@"
}

if [ ! -f "$root/arm.json" ]; then
    unpack amd64 "$root" libedit2 libncurses6 libsqlite3-0 libuuid1 libzstd1 dash bash coreutils git
    unpack arm64 "$root/arm" libssl-dev libsecp256k1-dev libsqlite3-dev zlib1g-dev
    mkdir -p "$root"/{proc,dev,tmp,root} "$root/src/$scratch_path"
    ln -sf ../libexec/swift/bin/ld.lld "$root/usr/bin/ld"
    cp -a "$scratch_path"/{checkouts,repositories,workspace-state.json} "$root/src/$scratch_path"
    cp Package.resolved "$root/src"
    git init -q "$root/src"
    cat >"$root/arm.json" <<'END'
{"version": 1, "sdk": "/arm", "toolchain-bin-dir": "/usr/libexec/swift/bin", "target": "aarch64-unknown-linux-gnu",
 "extra-cc-flags": ["-fPIC"], "extra-cpp-flags": [],
 "extra-swiftc-flags": ["-sdk", "/arm", "-use-ld=lld", "-resource-dir", "/arm/usr/libexec/swift/lib/swift"]}
END
fi

git -C "$root/src" fetch -q "$PWD" HEAD
cd "$root/src"
git reset -q --hard FETCH_HEAD
sed -i '1s/6\.3/6.2/' Package.swift
cat Tests/Emulation/ABIMethod.swift.in >>Sources/Basics/ABI/ABIMethod.swift
sh Plugins/EmbedFiles/embed.sh "$PWD" "$embedded_files"
ln -sf ../../Sources/Basics/EmbeddedFiles/EmbeddedFiles.swift "$embedded_files"
in_root clang -target aarch64-linux-gnu --sysroot /arm -shared -fPIC Tests/Emulation/spawn.c -o /spawn.so

options=(--scratch-path "$scratch_path" --destination /arm.json -debug-info-format none --disable-index-store)
for flag in -whole-module-optimization -disable-batch-mode -num-threads 2 -no-emit-module-separately-wmo; do
    options+=(-Xswiftc "$flag")
done
for product in "${@:2}"; do
    # Swift 6.2.3 destroys the fields of a BlockDraft twice if its initializer throws, and its verifier rejects that.
    in_root "FIRETOWER_EMBEDDED_FILES=$embedded_files" ADDITIONAL_SWIFT_DRIVER_FLAGS="-Xfrontend -sil-verify-none" \
        swift build "${options[@]}" --product "$product"
    program=$PWD/$scratch_path/debug/$product
    command=("$qemu" -cpu neoverse-n1 -L "$root/arm" -E "LD_LIBRARY_PATH=$root/arm/usr/lib/swift/linux"
        -E "LD_PRELOAD=$root/spawn.so" "$program")
    printf '#!/bin/bash\nexec %s "$@"\n' "${command[*]@Q}" >"$program.qemu"
    chmod +x "$program.qemu"
    say "built $program.qemu"
done
