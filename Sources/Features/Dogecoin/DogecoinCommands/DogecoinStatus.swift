import Chain
import ChainAccess
import ChainClient
import Configuration
import CourtAgents
import JSON
import Primitives

/// What `dogecoin status` shows.
struct DogecoinStatus: Sendable {
    let tip: Hash32
    /// The number of headers of the best chain after the trusted block.
    let headers: UInt64
    let supply: UInt256
    private let bridge: DogecoinBridge
    private let pending: [MarketTask]
    private let refunds: [DogecoinBridge.Refund]

    init(of bridge: DogecoinBridge) async throws(ChainError) {
        self.bridge = bridge
        tip = try await bridge.read(DogecoinABI.tip, ())
        headers = max(1, try await bridge.read(DogecoinABI.blocks, tip).0) - 1
        supply = try await bridge.chain.read(DogecoinABI.totalSupply, (), of: bridge.token)
        let tasks: [MarketTask] = try await bridge.tasks()
        (pending, refunds) = (tasks.filter(\.isPending), try await bridge.refunds(among: tasks))
    }

    var json: JSONValue {
        let refundable: [JSONValue] = refunds.map {
            ["task": .integer($0.task.id), "sponsor": .string($0.sponsor.hex), "reward": .string("\($0.task.reward)")]
        }
        return [
            "address": .string(bridge.address.hex), "token": .string(bridge.token.hex),
            "payee": .string(bridge.payee.script.hex), "minWork": .string(bridge.workMin.description),
            "confirmations": .integer(bridge.confirmationsMin), "challengePeriod": .integer(bridge.challengePeriod),
            "tip": .string(tip.bareHex), "headers": .integer(headers), "supply": .string(supply.description),
            "pendingTasks": .array(pending.map { .integer($0.id) }), "refundable": .array(refundable),
        ]
    }

    var text: String {
        let lines: [String] = [
            "bridge            \(bridge.address)", "token             \(bridge.token)",
            "payee script      \(bridge.payee.script.hex)",
            "minimum work      \(bridge.workMin.grouped) hashes per header",
            "confirmations     \(bridge.confirmationsMin.grouped)",
            "challenge period  \(bridge.challengePeriod.counted("block"))", "tip               \(tip.bareHex)",
            "headers           \(headers.grouped) after the trusted block", "minted            \(supply.inDOGE)",
        ]
        let notes: [String] = refunds.map {
            "task \($0.task.id) has expired: `dogecoin refund` returns \($0.task.reward.formattedKLAY) to \($0.sponsor)"
        }
        return (lines + pending.map { $0.summary() } + notes).joined(separator: "\n")
    }
}

extension MarketTask {
    /// Whether it can still get a result.
    var isPending: Bool { !isClosed && state != .expired }
}
