"""`scripts/bench breadth`: times every feature at two sizes, and ranks the results."""
