# pragma version 0.4.3
# The Dogecoin bridges that `firetower dogecoin deploy` has created. A bridge's address depends on its parameters, but this
# list has the same address on every chain, so the commands need no record that a rollback could make stale.
#
# Anybody can add an address, so an entry is no endorsement. After a change, run samples/court/build.py.

count: public(uint64)
bridges: public(HashMap[uint64, address])
isListed: public(HashMap[address, bool])


@external
def add(bridge: address):
    if not self.isListed[bridge]:
        self.isListed[bridge] = True
        self.bridges[self.count] = bridge
        self.count += 1
