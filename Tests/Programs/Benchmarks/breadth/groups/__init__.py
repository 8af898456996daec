"""The groups of rows. Each is a function that prepares what it needs for `trial.size`, and then times its rows."""

from breadth.groups import audits, chains, consensus, features, focused, providers
from breadth.trial import Group

FOCUSED = [
    Group(focused.inject),
    Group(focused.paused),
    Group(focused.restart),
    Group(focused.fork, 40, "reads"),
    Group(focused.proofs, 10_000, "slots", minimum=600),
    Group(focused.pages, 20_000, "slots", minimum=1_200),
    Group(focused.receipts, 24_000, "transactions", minimum=100),
    # eth_simulateV1 takes no more blocks.
    Group(focused.simulation, 150, "blocks", maximum=250),
    # A manifest takes no more accounts.
    Group(focused.start, 100_000, "accounts", maximum=100_000),
    Group(focused.metrics),
    Group(focused.logs, 20, "nodes", minimum=2, maximum=100),
    Group(focused.journal, 1_000, "cheat codes"),
    Group(focused.bridge),
]
GROUPS = [
    Group(chains.chain, 20_000, "transactions and slots", minimum=400),
    # Half of the items are the slots of one proof, which has at most 1,024.
    Group(chains.requests, 1_000, "items", minimum=10, maximum=2_000),
    Group(chains.genesis, 100_000, "accounts", maximum=100_000),
    Group(consensus.council, 20, "nodes", minimum=2, maximum=100),
    Group(consensus.faults, 500, "transactions", maximum=1_000),
    Group(consensus.colluders, 50, "double spends"),
    Group(consensus.studies, 40, "validators, blocks or runs", minimum=4, maximum=100),
    Group(consensus.regions),
    Group(features.services, 10_000, "transactions"),
    Group(features.children, 10_000, "transactions"),
    Group(features.economy),
    Group(features.shards, 400, "transfers"),
    Group(features.dogecoin, 20, "headers"),
    Group(providers.gateway, 5_000, "transactions", minimum=100),
    # A node limits its WebSocket connections.
    Group(providers.websocket, 100, "subscriptions", maximum=120),
    Group(providers.launchers),
    Group(audits.follow, 300, "blocks"),
    Group(audits.imported, 300, "blocks"),
    *FOCUSED,
]
