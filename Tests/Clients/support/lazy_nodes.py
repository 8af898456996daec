"""`Node` and `expect` of nodes.py, without importing web3.py before a test uses it. That import takes over a second."""

import functools


def expect(holds, words):
    if not holds:
        from nodes import Difference

        raise Difference(words)


class LazyNode:
    """Has the URL at once, and creates a `Node` for everything else."""

    def __init__(self, url, retries=True):
        self.url, self._retries = url, retries

    @functools.cached_property
    def _node(self):
        from web3 import HTTPProvider

        from nodes import Node

        node = Node(self.url)
        if not self._retries:
            node.web3.provider = HTTPProvider(self.url, exception_retry_configuration=None)
        return node

    def __getattr__(self, name):
        if name.startswith("_"):
            raise AttributeError(name)
        return getattr(self._node, name)
