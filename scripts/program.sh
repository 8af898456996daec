# The program for machines without a toolchain: what is inside it, and how it gets to its place.
# Sourced by install and package, not run.
# shellcheck shell=bash

# shellcheck source-path=SCRIPTDIR source=lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# The archives that the latest link_program has linked into the program.
static_libraries=.build/inside

# Builds the release program with these libraries inside, by their names for pkg-config; the others stay the system's.
# Only linking differs from one call to the next, which takes seconds. A missing archive is reported before Swift is
# downloaded.
link_program() {
    if [ "$(uname -s)" = Darwin ]; then build_release; return; fi
    local folder=$PWD/$static_libraries name libraries library
    rm -rf "$folder"
    mkdir -p "$folder"
    for name in openssl sqlite3 zlib libsecp256k1; do
        libraries=$(pkg-config --libs-only-l "$name")
        if [[ " $* " = *" $name "* ]]; then
            # `-l:libNAME.a` is another spelling of an archive, which Ubuntu 26.04's OpenSSL uses.
            libraries=$(pkg-config --static --libs-only-l "$name" | sed -E 's/-l:lib([^ ]+)\.a/-l\1/g')
            for library in $libraries; do put_inside "$folder" "${library#-l}"; done
        fi
        printf 'Name: %s\nDescription: as linked here\nVersion: %s\nLibs: -L%q %s\n' "$name" \
            "$(pkg-config --modversion "$name")" "$folder" "$libraries" >"$folder/$name.pc"
    done
    cc -O2 -fno-builtin -c packaging/hypotf.c -o "$folder/hypotf.o"
    # Nobody shall look for libraries beside a program that stands in /usr/bin.
    record_build "$node_program" build_product node --pkg-config-path "$folder" --disable-local-rpath \
        -Xlinker "$folder/hypotf.o"
}

# Lets the linker find the archive of a library before the shared one. The C library's own parts stay shared.
put_inside() {
    local folder=$1 name=$2
    case $name in c | m | dl | pthread | rt) return ;; esac
    if ! has_archive "$name"; then
        # Newer releases of Debian and Ubuntu build OpenSSL with these, but libssl-dev does not install them.
        case $name in
        jitterentropy) install_packages libjitterentropy3-dev ;;
        zstd) install_packages libzstd-dev ;;
        esac
        has_archive "$name" || die "cannot link statically: lib$name.a was not found on this system"
    fi
    # One library may be part of what several ask for.
    ln -sf "$(realpath "$(archive_path "$name")")" "$folder/lib$name.a"
}

archive_path() { cc -print-file-name="lib$1.a"; }
has_archive() { [ -f "$(archive_path "$1")" ]; }

# Installs the libraries, and the C compiler that link_program uses before it needs Swift.
prepare_linking() {
    install_libraries
    has_command cc || install_tool gcc
}

# Puts the program at a path, also over one that runs: whoever looks finds the old one or the new, never half of it.
copy_program() {
    local draft
    draft=$1.new-$$
    if ! { cp "$node_program" "$draft" && chmod 755 "$draft" && strip_program "$draft" && mv -f "$draft" "$1"; }; then
        rm -f "$draft"
        die "cannot write $1"
    fi
}

# Without what only debuggers read: a third of the size.
strip_program() { [ "$(uname -s)" = Darwin ] || strip "$1"; }
