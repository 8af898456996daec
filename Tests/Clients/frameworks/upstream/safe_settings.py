"""Django's settings for the tests of safe-eth-py, whose source package has none."""

INSTALLED_APPS = ["safe_eth.eth.django.tests"]
SECRET_KEY = "only for tests"
# The tests of the model fields expect PostgreSQL's overflow errors.
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "USER": "postgres", "NAME": "postgres"}}
ETHEREUM_NODE_URL = "http://127.0.0.1:8545"
# Account 9 of the mnemonic of `ganache --deterministic`.
ETHEREUM_TEST_PRIVATE_KEY = "b0057716d5917badaf911b193b12b910811c1497b5bada8d7711f758981c3773"
