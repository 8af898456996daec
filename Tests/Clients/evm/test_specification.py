"""Compares random transactions with Ethereum's executable specification, under each hardfork.

    pytest -s Tests/Clients/evm/test_specification.py [--count N] [--seed N] [-k HARDFORK]
"""

import os

import pytest

HARDFORKS = ["istanbul", "berlin", "london", "paris", "shanghai", "cancun", "prague", "osaka"]
# For each hardfork.
TRANSACTIONS = 3000 if os.environ.get("FIRETOWER_FULL_SEARCH") == "1" else 300


@pytest.mark.parametrize("hardfork", HARDFORKS)
def test_execution(hardfork, option):
    # The import installs the specification, which collecting the tests must not do.
    from evm.specification import compare

    compare(hardfork, option("count", TRANSACTIONS), option("seed", 1))
