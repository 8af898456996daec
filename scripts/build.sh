# The two builds: a quick one for scripts/testnet and scripts/test, and an optimized one to install and to measure.
# Sourced by lib.sh, not run. Paths are relative to the repository.
# shellcheck shell=bash

# A plain `swift build` has other options, so in the same directory each would make the other compile everything again.
scratch_path=.build/scripts
quick_program=$scratch_path/debug/node
node_program=$scratch_path/release/node
build_log=.build/build.log
# Since Swift 6.4, the default is Swift Build, which has other paths and rejects the options of the quick build.
swiftpm_options=(--scratch-path "$scratch_path" --build-system native)
embedded_files=.build/embedded
program_sources=(Package.swift Plugins Sources configs contracts samples scripts/build.sh scripts/quick-swiftc)

# Builds the quick program, unless it is current.
build_quick() { is_current "$quick_program" || record_build "$quick_program" build_debug node; }

# Builds the optimized program, unless it is current.
build_release() { is_current "$node_program" || record_build "$node_program" build_product node; }

# build_tests [TARGET...]: builds the quick program with these test modules and test tools, or with all of them.
build_tests() { FIRETOWER_TEST_TARGETS="$*" record_build "$quick_program" build_debug tests; }

# Runs `swift test` on the output of build_tests.
run_built_tests() {
    FIRETOWER_EMBEDDED_FILES=$embedded_files \
        swift test "${swiftpm_options[@]}" --skip-build --enable-swift-testing --disable-xctest "$@"
}

# build_debug PRODUCT|tests. All calls share their options, because other options would compile everything again.
build_debug() {
    local flag options=(--disable-index-store)
    require_swift
    if accepts_internal_options; then
        # Compiling a module as a whole takes half as long as compiling it file by file, and lets generics be specialized.
        # Emitting its interface in a separate job would check its declarations twice.
        local flags=(-whole-module-optimization -disable-batch-mode -num-threads 2 -no-emit-module-separately-wmo)
        # Unoptimized, these two take over a third of a node's CPU time. `tuning` in Package.swift lists our own modules.
        # On macOS, SwiftPM finds parts of the toolchain by the compiler's path, so the compiler stays as it is there.
        if [ "$(uname -s)" = Linux ] && [ -z "${SWIFT_EXEC:-}" ]; then
            local -x SWIFT_EXEC=$PWD/scripts/quick-swiftc
            flags+=(-DOPTIMIZE_NIOCore -DOPTIMIZE_NIOPosix)
        fi
        for flag in "${flags[@]}"; do options+=(-Xswiftc "$flag"); done
    fi
    swift_build debug "$1" "${options[@]}"
}

# build_product PRODUCT [OPTION...]: optimized, and with Swift's runtime inside if the system has none.
build_product() {
    # Nothing is loaded into the program later, and its exports would keep 2 MB of names and unused code in it.
    # At a fixed address it needs no relocations, which would be a tenth of each node's start.
    [ "$(uname -s)" = Darwin ] || set -- "$@" --static-swift-stdlib -Xlinker --no-export-dynamic -Xlinker --no-pie
    require_swift
    if accepts_internal_options; then
        # The search for vector instructions that Package.swift turns off for our modules is off for the libraries too.
        set -- "$@" -Xswiftc -Xllvm -Xswiftc -slp-schedule-budget=0 -Xswiftc -Xllvm -Xswiftc -slp-threshold=9999
    fi
    swift_build release "$@"
}

# find_sources [TEST...]: the program's source files, without what editors and Python leave beside them.
find_sources() {
    find "${program_sources[@]}" \( -name '.*' -o -name __pycache__ \) -prune -o -type f "$@" -print | LC_ALL=C sort
}

# The commit counts as a source, because `--version` reports it.
list_sources() { sh Plugins/EmbedFiles/commit.sh && find_sources; }

# is_current PROGRAM: no source was added, removed or changed since its last successful build began.
is_current() {
    [ -x "$1" ] && [ -f "$1.sources" ] && [ "$(list_sources)" = "$(<"$1.sources")" ] &&
        [ -z "$(find_sources -newer "$1.sources")" ]
}

# record_build PROGRAM COMMAND...: runs the command that builds the program, and records its sources for is_current.
record_build() {
    local sources=.build/sources.$$
    mkdir -p .build
    list_sources >"$sources"
    "${@:2}"
    mv "$sources" "$1.sources"
}

# swift_build debug|release PRODUCT|tests [OPTION...]: shows the compiler's output only if the build fails.
swift_build() {
    local configuration=$1 product=$2 log=$build_log.$$ start=$SECONDS ticker='' status=0 title warnings
    # A cached plan would link the libraries of the previous call.
    # Debug information would be a fifth of the build; backtraces and profiles name functions without it.
    local options=(-c "$configuration" --disable-build-manifest-caching -debug-info-format none "${@:3}")
    if [ "$product" = tests ]; then options+=(--build-tests); else options+=(--product "$product"); fi
    if [ "$configuration" = debug ]; then title="quick build of $product"; else title="optimized build of $product"; fi
    mkdir -p .build
    : >"$log"
    if [ -t 2 ]; then
        show_progress "$title" "$scratch_path/$configuration.yaml" "${product/#tests/firetowerPackageTests}" "$log" >&2 &
        ticker=$!
    else
        say "$title: started (the first one takes several minutes)"
    fi
    run_swiftpm "${options[@]}" >>"$log" 2>&1 || status=$?
    if [ -n "$ticker" ]; then
        kill "$ticker"
        wait "$ticker" 2>/dev/null || true
        printf '\r\033[K' >&2
    fi
    [ "$status" -eq 0 ] || cat "$log" >&2
    warnings=$(awk '/^\/.*:[0-9]+:[0-9]+: .*warning: / && !seen[$0]++ { count++ } END { print count + 0 }' "$log")
    mv "$log" "$build_log"
    if [ "$status" -ne 0 ]; then
        say "$title: failed with exit code $status; the output above is also in $PWD/$build_log"
        advise_after_failed_build
        exit 1
    fi
    say "$title: done in $(minutes_and_seconds $((SECONDS - start)))"
    [ "$warnings" -eq 0 ] || say "*** $(counted "$warnings" "compiler warning"), see $PWD/$build_log ***"
}

run_swiftpm() {
    # On Linux, SwiftPM can die of a segmentation fault whenever a plugin exits: libdispatch reads freed memory when the
    # plugin's pipes close (swift-corelibs-libdispatch, issue 949). So the scripts do the plugin's work themselves.
    local -x FIRETOWER_EMBEDDED_FILES=$embedded_files
    sh Plugins/EmbedFiles/embed.sh "$PWD" "$embedded_files" || return
    ln -sf ../../Sources/Basics/EmbeddedFiles/EmbeddedFiles.swift "$embedded_files" || return
    # The compiler spends an eighth of its time on getting memory from glibc in small pieces. Other systems ignore this.
    local heap=glibc.malloc.tcache_count=4096:glibc.malloc.top_pad=67108864
    heap+=:glibc.malloc.trim_threshold=268435456:glibc.malloc.hugetlb=1
    # The tests turn backtraces off, but a crash of the toolchain needs one.
    env -u SWIFT_BACKTRACE GLIBC_TUNABLES="${GLIBC_TUNABLES:-$heap}" swift build "${swiftpm_options[@]}" "$@"
}

minutes_and_seconds() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

# show_progress TITLE PLAN PRODUCT LOG: rewrites one line of the terminal until it is killed or the script exits.
show_progress() {
    local start=$SECONDS
    while kill -0 $$ 2>/dev/null; do
        printf '\r\033[Kfiretower: %s, %s: %s' "$1" "$(minutes_and_seconds $((SECONDS - start)))" "$(build_stage "${@:2}")"
        sleep 1
    done
}

# build_stage PLAN PRODUCT LOG. SwiftPM's own total grows during a build, so its count always looks nearly complete.
# This counts the modules that the product links. Those that are current are not compiled, hence "at most".
build_stage() {
    if grep -q '^Building for' "$3"; then
        grep -A 2 "^  \"C\.$2-" "$1" | grep -o '[^/]*\.build/[^/]*\.swift\.o' | awk -F '[ .]' '
            NR == FNR { if (!linked[$1]++) total++; next }
            $2 == "Compiling" && ($3 in linked) && !compiled[$3]++ { count++ }
            END { printf "compiled %d of at most %d modules", count, total }' - "$3"
    elif tail -n 1 "$3" | grep -q 'Another instance of SwiftPM'; then
        echo "waiting for another build"
    else
        echo "resolving packages"
    fi
}
