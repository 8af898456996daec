import ABI
import Chain
import ChildChainContracts
import EVM
import NativeCalls
import Primitives

/// The root's side of the shards: the operator's orders to move a group, and the groups that the balancer leaves alone.
struct ShardOrders: SystemContract {
    static let name: String = "Shards"
    static let address: Address = SystemAddress.shards
    static let events: [ABIEvent] = [ShardOrdersABI.ordered.declaration]

    /// Enough to read the largest group that can move, and to note the order.
    private static let orderGas: Gas = 400_000

    let rules: ShardRules
    let lanes: ShardLanes

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(ShardOrdersABI.move, body: move),
            SystemFunction(ShardOrdersABI.pin) {
                (call: inout SystemCall<State>, owner: Address, isPinned: Bool) throws(NativeFailure<State.Failure>) in
                try call.require(call.caller == rules.operatorAccount, "only the operator of the shards pins accounts")
                try call.setStorage(UInt256(owner), to: isPinned ? 1 : 0)
            },
            SystemFunction(ShardOrdersABI.isPinned) {
                (call: inout SystemCall<State>, owner: Address) throws(NativeFailure<State.Failure>) in
                try !call.storage(UInt256(owner)).isZero
            },
        ]
    }

    private func move<State: StateReader>(
        _ call: inout SystemCall<State>, _ owner: Address, from: UInt8, to: UInt8
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == rules.operatorAccount, "only the operator of the shards moves accounts")
        try call.require(
            rules.numbers.contains(from) && rules.numbers.contains(to) && from != to,
            "expected two different shards from 1 to \(rules.count)")
        let order = Letter(
            from: Self.address, to: Self.address, gas: Self.orderGas, data: ShardABI.beginMove.data((owner, to)))
        try lanes.post(order, to: rules.chainID(ofShard: from), &call)
        try call.emit(ShardOrdersABI.ordered, owner, from, to)
    }
}
