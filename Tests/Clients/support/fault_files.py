"""The fault files that the program has inside."""

import json

from support.paths import REPOSITORY

FAULT_FILES = {path.stem: json.loads(path.read_bytes()) for path in sorted(REPOSITORY.glob("configs/faults/*.json"))}
AMSTERDAM_FAULTS = ["missing-transfer-log", "wrong-access-list-hash", "wrong-state-gas"]
# Those that a default chain can have.
OSAKA_FAULTS = [name for name in FAULT_FILES if name not in AMSTERDAM_FAULTS]
