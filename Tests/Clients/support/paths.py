"""Places in the repository, and temporary folders."""

import pathlib
import tempfile

REPOSITORY = pathlib.Path(__file__).resolve().parents[3]
STORES = REPOSITORY / "Tests/Stores"
CONTRACTS = REPOSITORY / "contracts"


def temporary_folder(add_cleanup):
    folder = tempfile.TemporaryDirectory()
    add_cleanup(folder.cleanup)
    return pathlib.Path(folder.name).resolve()
