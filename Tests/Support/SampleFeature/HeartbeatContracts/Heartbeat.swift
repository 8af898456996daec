package import ABI
import Chain
import EVM
package import NativeCalls
package import Primitives

/// The functions of the contract, for the contract itself and for its callers.
package enum HeartbeatABI {
    package static let address = Address(lastBytesOf: UInt256(0xbea7).hash)
    package static let beat = ABIMethod<Void, Void>.nonpayable("beat")
    package static let status = ABIMethod<Void, (UInt64, UInt64)>.view("status", returns: "beats", "nextBlock")
}

/// Counts calls of `beat`, and accepts at most one in each period.
struct Heartbeat: SystemContract {
    static let name = "Heartbeat"
    static let address = HeartbeatABI.address
    static let events: [ABIEvent] = []

    /// In blocks.
    let period: UInt64

    private static let beatsSlot: UInt256 = 0
    private static let nextBlockSlot: UInt256 = 1

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [SystemFunction(HeartbeatABI.beat, body: beat), SystemFunction(HeartbeatABI.status, body: status)]
    }

    private func beat<State>(_ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) {
        let (beats, nextBlock) = try status(&call)
        try call.require(call.block.number >= nextBlock, "the next beat is due in block \(nextBlock)")
        try call.setStorage(Self.beatsSlot, to: UInt256(beats + 1))
        try call.setStorage(Self.nextBlockSlot, to: UInt256(call.block.number + period))
    }

    private func status<State>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (UInt64, UInt64) {
        (try call.storage(Self.beatsSlot).hash.word3, try call.storage(Self.nextBlockSlot).hash.word3)
    }
}

extension ChainFeature {
    /// In a manifest: `"features": {"heartbeat": {"parameters": {"period": 3}}}`.
    package static let heartbeat = ChainFeature(
        name: "heartbeat",
        problem: { period(in: $0) == nil ? "expected a \"period\" of 1 to \(periodMax) blocks" : nil },
        accounts: { _ in [.native(Heartbeat.address)] },
        contracts: { chain in period(in: chain.rules).map { [FeatureContract(Heartbeat(period: $0))] } ?? [] })

    private static let periodMax: UInt64 = 1_000

    private static func period(in rules: ChainRules) -> UInt64? {
        let parameters = rules.feature(named: "heartbeat").flatMap { FeatureParameters(bytes: $0.parameters) }
        return parameters?["period"]?.asUInt64.flatMap { (1...periodMax).contains($0) ? $0 : nil }
    }
}
