"""The smoke tests deploy token.json. After a change of the sample, write it again:

    cd Tests/Clients && ../../.venv/bin/python -m smoke.test_token
"""

import json
from pathlib import Path

from support.bridge_case import TOKEN
from support.vyper_contracts import compiled

STORED = Path(__file__).with_name("token.json")


def test_the_stored_token_is_the_compiled_sample():
    assert json.loads(STORED.read_bytes()) == compiled(TOKEN), f"token.json is out of date: see {__file__}"


if __name__ == "__main__":
    STORED.write_text(json.dumps(compiled(TOKEN)) + "\n", encoding="utf-8")
