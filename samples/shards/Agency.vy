# pragma version ~=0.4.0
"""Books rooms in a hotel on any shard, and pays its customer back if that fails."""

interface Shard:
    def send(to: address, callGas: uint64, data: Bytes[36], answerGas: uint64) -> uint256: payable

event Booked:
    customer: indexed(address)
    room: uint256

event Declined:
    customer: indexed(address)
    reason: Bytes[512]

struct Order:
    customer: address
    amount: uint256

SHARD: constant(address) = 0x000000000000000000000000000000000000040A
# For the call in the hotel, and for `onAnswer` here. The customer's transaction pays for both.
CALL_GAS: constant(uint64) = 120_000
ANSWER_GAS: constant(uint64) = 100_000

hotel: public(address)
orders: HashMap[uint256, Order]
rooms: public(HashMap[address, uint256])


@deploy
def __init__(hotel: address):
    self.hotel = hotel


@external
@payable
def book():
    data: Bytes[36] = abi_encode(msg.sender, method_id=method_id("reserve(address)"))
    id: uint256 = extcall Shard(SHARD).send(self.hotel, CALL_GAS, data, ANSWER_GAS, value=msg.value)
    self.orders[id] = Order(customer=msg.sender, amount=msg.value)


@external
def onAnswer(id: uint256, succeeded: bool, output: Bytes[512]):
    """After a failure, the call's value is back in this contract's balance, and `output` has the reason."""
    assert msg.sender == SHARD, "only the shard delivers answers"
    order: Order = self.orders[id]
    self.orders[id] = empty(Order)
    if succeeded:
        self.rooms[order.customer] = abi_decode(output, uint256)
        log Booked(customer=order.customer, room=self.rooms[order.customer])
    else:
        log Declined(customer=order.customer, reason=output)
        send(order.customer, order.amount)
