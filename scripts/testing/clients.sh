# Runs the scripts of Tests/Clients against a network of their own. Sourced by steps.sh, not run.
# $FIRETOWER_NODE must be a copy of the program that every user can run.
# shellcheck shell=bash

clients_directory=

# Creates the directory for a network. Both are removed when this shell exits.
create_clients_directory() {
    clients_directory=$(mktemp -d)
    trap remove_clients_directory EXIT
    [ "$(id -u)" -eq 0 ] || return 0
    chmod a+rX "$clients_directory"
    chown nobody "$clients_directory"
}

remove_clients_directory() {
    if [ -e "$clients_directory/net" ]; then testnet reset; fi
    rm -rf "$clients_directory"
}

# The nodes run as an unprivileged user even if root runs the tests, because some system calls treat root differently.
testnet() {
    local command=("$FIRETOWER_NODE" testnet "$@" --dir "$clients_directory/net")
    if [ ! -O "$clients_directory" ]; then
        runuser -u nobody -- env HOME="$clients_directory" "${command[@]}"
    else
        "${command[@]}"
    fi
}

start_network() {
    testnet up --base-port 0 --block-time 250ms "$@" >"$clients_directory/up" 2>&1 ||
        { cat "$clients_directory/up"; die "the network for the client tests did not start"; }
}

# call_client SCRIPT [OPTION...]
call_client() {
    local start=$SECONDS
    .venv/bin/python "Tests/Clients/$1.py" --network "$clients_directory/net/network.json" "${@:2}" || {
        testnet logs -n 20 || true
        die "the client test Tests/Clients/$1.py failed"
    }
    say "Tests/Clients/$1.py passed in $((SECONDS - start)) s"
}

# run_clients MANIFEST SCRIPT...: runs the scripts in turn against one network. MANIFEST is JSON text.
run_clients() {
    create_clients_directory
    printf %s "$1" >"$clients_directory/manifest.json"
    chmod a+r "$clients_directory/manifest.json"
    start_network --manifest "$clients_directory/manifest.json"
    local script
    for script in "${@:2}"; do call_client "$script"; done
}

# A parent and a child chain. The child has one validator, so that one invalid block freezes it.
start_parent_and_child() {
    create_clients_directory
    child_option=(--child "$clients_directory/net/children/shop/network.json")
    start_network --council 1 --rangers 1
    start_network --child shop --council 1 --rangers 1
}

run_child_chain_clients() {
    start_parent_and_child
    call_client family "${child_option[@]}"
    call_client game "${child_option[@]}" --program "$FIRETOWER_NODE" --tps 20 --seconds 3
}

run_bridge_client() {
    start_parent_and_child
    call_client bridge "${child_option[@]}" --freeze
}

# run_court_client SCRIPT [OPTION...]: one network for each script, because a solver takes whatever tasks are left. The
# scripts start and kill nodes, so these run as the current user.
run_court_client() {
    clients_directory=$(mktemp -d)
    trap remove_clients_directory EXIT
    # The scripts decide who challenges a claim, and some of their false claims must stand.
    echo '{"rangers": 1, "rangersChallenge": false}' >"$clients_directory/manifest.json"
    start_network --manifest "$clients_directory/manifest.json"
    call_client "$@" --program "$FIRETOWER_NODE"
}
