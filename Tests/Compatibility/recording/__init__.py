"""The parts of outputs.py. They use the support code of Tests/Clients."""

import sys
from pathlib import Path

REPOSITORY: Path = Path(__file__).resolve().parents[3]
sys.path.append(str(REPOSITORY / "Tests/Clients"))
