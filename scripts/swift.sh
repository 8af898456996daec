# The Swift toolchain: the tested release, which is downloaded if necessary, or else the one that is installed.
# Sourced by lib.sh, not run. $FIRETOWER_SWIFT_SERVER names a mirror of download.swift.org, with keys/all-keys.asc beside.
# shellcheck shell=bash

# The minimum version of Package.swift, and the tested release.
swift_wanted=6.3
swift_release=6.3.1
# Who signs the releases, for every system: the "Swift 6.x Release Signing Key" of https://www.swift.org/keys.
swift_signing_key=52BB7E3DE28A71BE22EC05FFEF80A866B47A981F
swift_server=${FIRETOWER_SWIFT_SERVER:-https://download.swift.org}
swift_keys=${FIRETOWER_SWIFT_SERVER:-https://www.swift.org}/keys/all-keys.asc
os_release=/etc/os-release
swift_alternatives="See https://www.swift.org/install for other ways to install it, or build Firetower in a container:"
swift_alternatives+=" docker build -f docker/Dockerfile -t firetower ."
# The version that require_swift has chosen.
swift_version=''

# Chooses the toolchain, puts it first on the PATH, and sets swift_version. FIRETOWER_USE_INSTALLED_SWIFT=1 chooses the
# installed one even if it is not the tested release.
require_swift() {
    [ -z "$swift_version" ] || return 0
    local toolchain=~/.local/share/firetower/swift-$swift_release
    # A relative path does not count, says the XDG Base Directory Specification.
    case ${XDG_DATA_HOME:-} in /*) toolchain=$XDG_DATA_HOME/firetower/swift-$swift_release ;; esac
    swift_version=$(usable_swift_version)
    [ "$swift_version" != "$swift_release" ] || return 0
    if [ "${FIRETOWER_USE_INSTALLED_SWIFT:-}" = 1 ] || ! swift_system >/dev/null; then
        [ -n "$swift_version" ] ||
            die "Swift $swift_wanted or newer is required, and was not found on the PATH. $swift_alternatives"
    elif [ -d "$toolchain" ] || (download_swift "$toolchain"); then
        export PATH=$toolchain/usr/bin:$PATH
        swift_version=$swift_release
        return
    fi
    [ -n "$swift_version" ] || exit 1
    say "using the installed Swift $swift_version, which is untested; Firetower is tested with Swift $swift_release"
    # The scripts that this one starts must not try the download again, or build with another compiler.
    export FIRETOWER_USE_INSTALLED_SWIFT=1
}

# Prints the version of the `swift` on the PATH. Prints nothing if it is missing, too old, or OpenStack's command.
usable_swift_version() {
    local found
    found=$(swift --version 2>/dev/null | sed -n 's/.*Swift version \([0-9][0-9]*\.[0-9][^ ]*\).*/\1/p') || return 0
    if [ -n "$found" ] && is_at_least "$found" "$swift_wanted"; then echo "$found"; fi
}

# Whether the chosen compiler is known to accept the scripts' internal options, like `internalOptions` in Package.swift.
accepts_internal_options() { [[ $swift_version. = "$swift_wanted"[.-]* ]]; }

# Prints the versions that a failed build has used, and what else the user can try.
advise_after_failed_build() {
    if [ "$swift_version" = "$swift_release" ]; then
        say "the compiler was Swift $swift_version, which is the tested release." \
            "If the sources are unchanged, delete .build and try again. $swift_alternatives"
    else
        say "the compiler was Swift $swift_version, but Firetower is tested with Swift $swift_release." \
            "On Linux, the scripts download that release if they can reach $swift_server and" \
            "FIRETOWER_USE_INSTALLED_SWIFT is not set. $swift_alternatives"
    fi
}

# Installs the tested release at TOOLCHAIN, or exits with the reason.
download_swift() {
    local toolchain=$1 folder missing
    folder=$(dirname "$toolchain")
    # An offline machine is not asked to install packages for a download that cannot start.
    ! has_command curl || [ -z "$swift_version" ] || size_of_swift "$(swift_url)" >/dev/null || exit 1
    missing=$(missing_toolchain_packages)
    # shellcheck disable=SC2086 # names without spaces
    [ -z "$missing" ] || install_packages $missing
    mkdir -p "$folder" || die "cannot install Swift: cannot create the directory $folder"
    # The lock ends with the parentheses, whatever ends them. Whoever waited finds the work done.
    (
        flock --nonblock 9 || { say "waiting for another process to finish installing Swift"; flock 9; }
        [ -d "$toolchain" ] || install_swift "$toolchain"
    ) 9>"$folder/lock"
}

# is_at_least FOUND MINIMUM: compares the major and minor numbers of two versions.
is_at_least() { [ "$(printf '%s\n%s\n' "$2" "$1" | sort -t. -k1,1n -k2,2n | head -n 1)" = "$2" ]; }

# The download that is nearest to this system, such as `ubuntu22.04-aarch64`. Fails if none can run here.
# It goes by the distribution's family and glibc, so that a new release needs no entry.
swift_system() (
    ID='' ID_LIKE='' system=''
    [ "$(uname -s)" = Linux ] || return 1
    # shellcheck source=/dev/null
    [ ! -r "$os_release" ] || . "$os_release"
    glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null) || return 1
    # Each download with the glibc that it was built for. The last one that can run is chosen.
    case " $ID $ID_LIKE " in
    *" ubuntu "*) downloads=(ubuntu22.04:2.35 ubuntu24.04:2.39) ;;
    *" debian "*) downloads=(ubuntu22.04:2.35 debian12:2.36) ;;
    " amzn "*) downloads=(amazonlinux2:2.26 ubi9:2.34) ;;
    " fedora "*) downloads=(ubi9:2.34 fedora39:2.38) ;;
    *) downloads=(ubi9:2.34) ;;
    esac
    for download in "${downloads[@]}"; do
        if is_at_least "${glibc#glibc }" "${download#*:}"; then system=${download%:*}; fi
    done
    [ -n "$system" ] || return 1
    case $(uname -m) in
    x86_64) echo "$system" ;;
    aarch64 | arm64) echo "$system-aarch64" ;;
    *) return 1 ;;
    esac
)

# Packages of Debian and Ubuntu that the toolchain works with, and what fetching it takes.
missing_toolchain_packages() {
    command -v dpkg-query >/dev/null 2>&1 || return 0
    local name
    for name in ca-certificates curl g++ gpg libcurl4-openssl-dev libedit-dev libncurses-dev libxml2-dev tzdata; do
        [ "$(dpkg-query -W -f '${db:Status-Status}' "$name" 2>/dev/null)" = installed ] || echo "$name"
    done
    # Newer releases split it off.
    command -v ld.gold >/dev/null 2>&1 || echo binutils-gold
}

swift_url() {
    local system name=swift-$swift_release-RELEASE
    system=$(swift_system)
    echo "$swift_server/swift-$swift_release-release/${system//./}/$name/$name-$system.tar.gz"
}

# Prints the number of bytes at URL, or fails with the reason.
size_of_swift() {
    local url=$1 bytes
    bytes=$(curl --fail --silent --show-error --location --connect-timeout 20 --max-time 60 --head "$url" |
        tr -d '\r' | awk 'tolower($1) == "content-length:" { bytes = $2 } END { print bytes }') ||
        die "cannot download Swift $swift_release from $url"
    [ "${bytes:-0}" -gt 0 ] || die "the server did not report the size of $url"
    echo "$bytes"
}

# Fetches, checks and unpacks the release, which stands at TOOLCHAIN only when it is whole.
install_swift() {
    local toolchain=$1 archive=$1.tar.gz url bytes
    url=$(swift_url)
    bytes=$(size_of_swift "$url") || exit 1
    # Packed and unpacked beside each other.
    local room
    room=$(($(df -Pk "$(dirname "$toolchain")" | awk 'NR == 2 { print $4 }') * 1024))
    [ "$room" -ge $((bytes * 5)) ] ||
        die "installing Swift needs $(in_megabytes $((bytes * 5))) in $(dirname "$toolchain")," \
            "but only $(in_megabytes "$room") is free"
    say "Firetower is tested with Swift $swift_release: downloading $url ($(in_megabytes "$bytes")) into $toolchain"
    [ -z "$swift_version" ] || say "to use the installed Swift $swift_version instead, set FIRETOWER_USE_INSTALLED_SWIFT=1"
    local resumed=false
    [ ! -s "$archive" ] || resumed=true
    until fetch "$url" "$archive" "$bytes" && is_signed "$archive" "$url.sig"; do
        rm -f "$archive"
        $resumed || die "$url is not signed with Swift's release key $swift_signing_key." \
            "The download was deleted and Swift was not installed"
        say "the download from an earlier run is damaged: downloading it again"
        resumed=false
    done
    say "unpacking Swift"
    rm -rf "$toolchain.new"
    mkdir "$toolchain.new"
    tar -xzf "$archive" -C "$toolchain.new" --strip-components=1 || die "cannot unpack $archive"
    if ! { link_newer_libxml2 "$toolchain.new" && builds_programs "$toolchain.new"; }; then
        rm -rf "$toolchain.new"
        die "Swift $swift_release for $(swift_system) does not run on this system; its error is above." \
            "The download was kept at $archive. $swift_alternatives"
    fi
    # On disk before it gets its name: after a power cut it is whole or not there.
    sync -f "$toolchain.new"
    mv "$toolchain.new" "$toolchain" || die "cannot create $toolchain"
    rm -f "$archive"
}

# libxml2 2.14 changed its file name, and SwiftPM does not start without the old one. The link is inside TOOLCHAIN, so
# other programs do not see it.
link_newer_libxml2() {
    local toolchain=$1 directory
    # Without the development package, builds_programs shows whether the library is missing.
    pkg-config --exists libxml-2.0 || return 0
    directory=$(pkg-config --variable=libdir libxml-2.0)
    [ ! -e "$directory/libxml2.so.2" ] || return 0
    mkdir -p "$toolchain/usr/lib/swift/linux" &&
        ln -s "$directory/libxml2.so" "$toolchain/usr/lib/swift/linux/libxml2.so.2" &&
        ln -s "$directory/libxml2.so" "$toolchain/usr/lib/libxml2.so.2"
}

# Whether SwiftPM of TOOLCHAIN starts, and its compiler makes a working program with this system's headers and linker.
builds_programs() (
    directory=$(mktemp -d "$1/trial.XXXXXX") || return 1
    trap 'rm -rf "$directory"' EXIT
    printf 'import Glibc\nprint(strlen("firetower"))\n' >"$directory/main.swift"
    "$1/usr/bin/swift" build --version >/dev/null &&
        "$1/usr/bin/swiftc" "$directory/main.swift" -o "$directory/main" >&2 && [ "$("$directory/main")" = 9 ]
)

in_megabytes() { echo "$(grouped "$((($1 + 999999) / 1000000))") MB"; }

# Fetches URL, of so many BYTES, into FILE, from where an earlier try has ended.
fetch() {
    local url=$1 file=$2 bytes=$3 try code progress=(--silent --show-error)
    [ ! -t 2 ] || progress=(--progress-bar)
    for try in 1 2 3 4 5; do
        code=0
        [ "$(stat -c %s "$file" 2>/dev/null)" != "$bytes" ] || return 0
        curl --fail --location "${progress[@]}" --connect-timeout 20 --speed-limit 1000 --speed-time 30 \
            --continue-at - --output "$file" "$url" || code=$?
        case $code in
        0) ;;
        # The server cannot continue, or has another file.
        22 | 33 | 36) rm -f "$file" ;;
        23) die "cannot write $file" ;;
        *) sleep "$try" ;;
        esac
    done
    [ "$(stat -c %s "$file" 2>/dev/null)" = "$bytes" ] ||
        die "cannot download $url (curl exit code $code); run the command again to resume the download"
}

# Downloads a small file from URL into FILE. swift.org may gzip it unasked, with or without a Content-Encoding header.
fetch_decompressed() {
    local url=$1 file=$2
    curl --fail --silent --show-error --location --compressed --connect-timeout 20 --max-time 120 \
        --output "$file" "$url" || return 1
    [ "$(od -An -tx1 -N2 "$file" | tr -d ' ')" = 1f8b ] || return 0
    mv "$file" "$file.gz" && gzip --decompress "$file.gz"
}

# Exits because ARCHIVE could not be verified, for a REASON that says nothing about the archive itself.
die_unverified() {
    local archive=$1 reason=$2
    rm -rf "$archive.keys"
    die "$reason. Swift was not installed. The download was kept at $archive; run the command again to retry"
}

# Imports Swift's signing keys into a new keyring beside ARCHIVE. Exits unless the release key is among them.
import_swift_keys() {
    local archive=$1 keys=$1.keys code=0
    rm -rf "$keys"
    mkdir -m 700 "$keys" || die_unverified "$archive" "cannot create $keys"
    fetch_decompressed "$swift_keys" "$keys/all.asc" ||
        die_unverified "$archive" "cannot download Swift's signing keys from $swift_keys"
    gpg --homedir "$keys" --batch --quiet --no-autostart --import "$keys/all.asc" 2>"$keys/errors" || code=$?
    [ "$code" -eq 0 ] || cat "$keys/errors" >&2
    # gpg also fails if it rejects one of the other keys in the file, which does not matter here.
    if gpg --homedir "$keys" --batch --list-keys "$swift_signing_key" >/dev/null 2>"$keys/errors"; then return; fi
    [ "$code" -eq 0 ] ||
        die_unverified "$archive" "cannot import Swift's signing keys from $swift_keys (gpg exit code $code)"
    cat "$keys/errors" >&2
    die_unverified "$archive" "$swift_keys does not contain Swift's release key $swift_signing_key"
}

# Whether the signature at URL is a signature of FILE by Swift's release key, which may have expired since.
# Exits if that cannot be determined, so that the caller deletes only an archive that failed verification.
is_signed() {
    local file=$1 url=$2 keys=$1.keys code=0
    import_swift_keys "$file"
    fetch_decompressed "$url" "$keys/signature" || die_unverified "$file" "cannot download the signature $url"
    # The status lines are more precise than the exit code: they name the key.
    gpg --homedir "$keys" --batch --status-fd 1 --verify "$keys/signature" "$file" >"$keys/status" 2>"$keys/errors" ||
        code=$?
    if grep -q "^\[GNUPG:\] VALIDSIG .* $swift_signing_key\$" "$keys/status"; then
        rm -rf "$keys"
        return 0
    fi
    cat "$keys/errors" >&2
    grep -qE '^\[GNUPG:\] (VALIDSIG|BADSIG|ERRSIG) ' "$keys/status" ||
        die_unverified "$file" "cannot read the signature $url (gpg exit code $code)"
    rm -rf "$keys"
    return 1
}
