# `scripts/test fuzz`. Sourced by scripts/test, not run.
# shellcheck shell=bash

fuzz_kind=evm
fuzz_directory=
fuzz_processes=()
# Ends what a fuzz run left, whatever happened.
remove_fuzz_run() {
    [ "${#fuzz_processes[@]}" -eq 0 ] || kill "${fuzz_processes[@]}" 2>/dev/null || true
    [ -z "$fuzz_directory" ] || rm -rf "$fuzz_directory"
}

# Two processes run the same random cases and must agree; neither may crash, hang or find a fault.
run_fuzz() {
    local minutes=10 seed=$((RANDOM * 32768 + RANDOM + 1)) oracle='' count=2000
    local usage="usage: scripts/test fuzz [--kind evm|proofs|rpc|court|messages] [--minutes M] [--seed N] [--with revm|specs [--count N]]"
    while [ "$#" -gt 0 ]; do
        [ "$#" -ge 2 ] || die "$usage"
        case $1 in
        --minutes) minutes=$2 ;;
        --seed) seed=$2 ;;
        --with) oracle=$2 ;;
        --count) count=$2 ;;
        --kind) fuzz_kind=$2 ;;
        *) die "$usage" ;;
        esac
        shift 2
    done
    trap remove_fuzz_run EXIT
    [ -z "$oracle" ] || install_dependencies Tests/Programs/Fuzz/requirements.txt
    build_product fuzz
    fuzz_directory=$(mktemp -d)
    if [ -n "$oracle" ]; then
        compare_fuzz "$oracle" "$seed" "$count"
        return
    fi
    say "fuzzing in two processes for $minutes min, starting at seed $seed"
    local name status=0
    for name in left right; do
        .build/scripts/release/fuzz --kind "$fuzz_kind" --seed "$seed" --minutes "$minutes" \
            >"$fuzz_directory/$name" 2>"$fuzz_directory/$name.errors" &
        fuzz_processes+=("$!")
    done
    wait "${fuzz_processes[0]}" || { status=$?; fuzz_failed left "$status" "$seed"; }
    wait "${fuzz_processes[1]}" || { status=$?; fuzz_failed right "$status" "$seed"; }
    fuzz_processes=()
    [ "$status" -eq 0 ] || exit 1
    local shared
    shared=$(($(wc -l <"$fuzz_directory/left") < $(wc -l <"$fuzz_directory/right") ?
        $(wc -l <"$fuzz_directory/left") : $(wc -l <"$fuzz_directory/right")))
    [ "$shared" -gt 0 ] || die "no case was run"
    if ! cmp -s <(head -n "$shared" "$fuzz_directory/left") <(head -n "$shared" "$fuzz_directory/right"); then
        local first
        first=$(paste -d ' ' "$fuzz_directory/left" "$fuzz_directory/right" | awk '$2 != $4 { print $1; exit }')
        die "the two processes differ at seed $first;" \
            "to reproduce, run this twice: .build/scripts/release/fuzz --kind $fuzz_kind --seed $first --count 1"
    fi
    grep -h 'memory' "$fuzz_directory"/*.errors >&2 || true
    say "$(counted "$shared" case) from seed $seed: no crash, no hang, no fault, both processes agree"
}

# Says what ended one of the two processes, and how to see it again. Its last line is the last case that went well.
fuzz_failed() {
    local last
    cat "$fuzz_directory/$1.errors" >&2
    last=$(tail -n 1 "$fuzz_directory/$1" | cut -d ' ' -f 1)
    say "the fuzzer exited with code $2 at seed $((${last:-$(($3 - 1))} + 1)); to reproduce:" \
        ".build/scripts/release/fuzz --kind $fuzz_kind --seed $((${last:-$(($3 - 1))} + 1)) --count 1"
}

# The same cases on somebody else's EVM: revm has Cancun, the executable specification what we have.
compare_fuzz() {
    local rules=(--fork Cancun)
    [ "$1" = revm ] || rules=(--fork Osaka --gas-max 100000)
    .build/scripts/release/fuzz --seed "$2" --emit "$3" "${rules[@]}" >"$fuzz_directory/cases"
    say "comparing $(counted "$3" case) from seed $2 with $1"
    "${venv:?}/bin/python" Tests/Programs/Fuzz/compare.py "$fuzz_directory/cases" --with "$1"
}
