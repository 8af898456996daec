#!/usr/bin/env bash
# The steps of scripts/test that need a shell. plan.py says which part runs which step.
#   scripts/testing/steps.sh FUNCTION [ARGUMENT...]
set -euo pipefail

# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
# shellcheck source-path=SCRIPTDIR source=clients.sh
. "$(dirname "${BASH_SOURCE[0]}")/clients.sh"

# Ends a part that cannot run on this machine. The exit code is `SKIPPED` in scheduler.py.
skip() {
    echo "$*"
    exit 77
}

# Debug information takes time to write and to link; `swift build` makes a build for a debugger.
build_debug() { swift_build -debug-info-format none "$@"; }

# Copies the release program to DESTINATION. The tests use the copy, because packaging links the original again while
# they run, and because an unprivileged user may be unable to read the checkout.
provide_program() {
    build_release
    cp "$node_program" "$1"
    chmod 755 "$1"
}

# Runs the Swift tests that the options select. Fails if they select none.
swift_tests() {
    if [ "$(uname -s)" = Darwin ]; then
        # There the tests are a bundle, not a program.
        swift test --skip-build --ignore-lock "$@"
    else
        # `swift test` would wait for the lock that a running build holds.
        .build/debug/firetowerPackageTests.xctest --testing-library swift-testing "$@"
    fi
}

# run_simulations PROGRAM COUNT: no seed may violate an invariant, and 3,000 seeds must reach every known situation.
run_simulations() {
    local program=$1 count=$2 jobs coverage=()
    jobs=$(getconf _NPROCESSORS_ONLN)
    say "simulating $(counted "$count" network), and as many with colluding validators"
    [ "$count" -lt 3000 ] || coverage=(--require-coverage)
    "$program" simulate --count "$count" --jobs "$jobs" --quiet "${coverage[@]}"
    "$program" simulate --count "$count" --jobs "$jobs" --quiet --collusion
    # Networks with agents take far longer than the others.
    "$program" simulate --count "$(((count + 49) / 50))" --jobs "$jobs" --quiet --child-chains
    "$program" simulate --count "$(((count + 49) / 50))" --jobs "$jobs" --quiet --court
    "$program" simulate --count "$(((count + 4) / 5))" --jobs "$jobs" --quiet --channels
    "$program" simulate --count "$(((count + 2) / 3))" --jobs "$jobs" --quiet --plasma
    "$program" simulate --count "$(((count + 29) / 30))" --jobs "$jobs" --quiet --shards
    "$program" simulate --count "$(((count + 9) / 10))" --jobs "$jobs" --quiet --combined
}

# Compares the program with the public interface of a release. The checker is in the directory above the fixtures.
check_surface() {
    local fixtures=${FIRETOWER_FIXTURES:-../shared/fixtures} release=1259834 file
    local checker=$fixtures/../surface.py expected=$fixtures/stores/$release/surface.json
    for file in "$checker" "$expected"; do
        [ ! -f "$file" ] || continue
        [ "${CI:-}" != true ] || die "$file is missing; set FIRETOWER_FIXTURES"
        skip "$file is missing; set FIRETOWER_FIXTURES"
    done
    python3 "$checker" "$FIRETOWER_NODE" "$expected"
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then
    enter_repository
    "$@"
fi
