#!/usr/bin/env bash
# The steps of scripts/test that need a shell.
#   scripts/testing/steps.sh FUNCTION [ARGUMENT...]
set -euo pipefail

# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# provide_release DESTINATION and provide_quick DESTINATION copy a program for the tests. A build may replace the original
# while they run, and an unprivileged user may be unable to read the checkout.
provide_release() {
    build_release
    install -m 755 "$node_program" "$1"
}

provide_quick() {
    build_quick
    install -m 755 "$quick_program" "$1"
    [ "$(uname -s)" = Linux ] || return 0
    # That user may be unable to read the toolchain too. The program also looks for Swift's runtime beside itself.
    ldd "$quick_program" | sed -n 's|.* => \(.*/lib/swift/.*\) (0x.*|\1|p' |
        xargs -r -d '\n' install -m 644 -t "$(dirname "$1")"
}

# Runs the Swift tests that the options select. Fails if they select none.
swift_tests() {
    if [ "$(uname -s)" = Darwin ]; then
        # There the tests are a bundle, not a program.
        run_built_tests --ignore-lock "$@"
    else
        # `swift test` would wait for the lock that a running build holds.
        exec "$scratch_path/debug/firetowerPackageTests.xctest" --testing-library swift-testing "$@"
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
    "$program" simulate --count "$(((count + 49) / 50))" --jobs "$jobs" --quiet --feature blobs
    "$program" simulate --count "$(((count + 9) / 10))" --jobs "$jobs" --quiet --feature conduct
    "$program" simulate --count "$(((count + 9) / 10))" --jobs "$jobs" --quiet --feature verdicts
    "$program" simulate --count "$(((count + 9) / 10))" --jobs "$jobs" --quiet --feature diagnosis
    "$program" simulate --count "$(((count + 29) / 30))" --jobs "$jobs" --quiet --feature council-changes
    "$program" simulate --count "$(((count + 2) / 3))" --jobs "$jobs" --quiet --feature recoveries
    "$program" simulate --count "$(((count + 99) / 100))" --jobs "$jobs" --quiet --feature cheat-codes
    "$program" simulate --count "$(((count + 4) / 5))" --jobs "$jobs" --quiet --channels
    "$program" simulate --count "$(((count + 2) / 3))" --jobs "$jobs" --quiet --plasma
    "$program" simulate --count "$count" --jobs "$jobs" --quiet --coordination
    "$program" simulate --count "$(((count + 29) / 30))" --jobs "$jobs" --quiet --shards
    "$program" simulate --count "$(((count + 9) / 10))" --jobs "$jobs" --quiet --combined
}

if [ "${BASH_SOURCE[0]}" = "$0" ]; then
    enter_repository
    "$@"
fi
