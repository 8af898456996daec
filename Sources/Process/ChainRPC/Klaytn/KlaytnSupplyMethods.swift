import Calls
import Chain
import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import Synchronization
import Validation

/// Kaia counts the balances of this address and of the zero address as burned.
private let deadAddress: Address = .init(Bytes(repeating: 0, count: 18) + [0xde, 0xad])

func klaytnSupplyMethod(_ context: RPCContext, of family: String, fees: BurntFeeTotals) -> RPCMethod {
    RPCMethod(
        KaiaMethod.klay_getTotalSupply.inNamespace(family),
        "Returns the total supply after a block, and the amounts minted and burned, in peb.",
        [.optional("block", .blockOrHash), .optional("showPartial", .flag)], result: "object",
        .reading { arguments, writer throws(RPCError) in writer.value(try context.totalSupply(arguments, fees)) })
}

extension RPCContext {
    fileprivate func totalSupply(_ arguments: Arguments, _ fees: BurntFeeTotals) throws(RPCError) -> JSONValue {
        guard let height = try height(of: arguments.blockOrHash(0)) else { throw .server("unknown block") }
        guard try ownRules().economy != nil else {
            throw .server("this chain does not track its total supply: it was created without an economy")
        }
        func balance(_ address: Address) throws(RPCError) -> UInt256 {
            // The supply does not include pending cheat codes either.
            try reading { () throws(ChainReadError) in try chain.withoutOverrides.account(address, at: height) }?
                .balance ?? 0
        }
        let allowsPartial: Bool = try arguments.flag(1) ?? false
        let (supply, zero, dead) = try (supply(at: height), balance(.zero), balance(deadAddress))
        let unspendable: UInt256 = zero &+ dead
        let amounts: [String: UInt256] = [
            "number": UInt256(height), "totalSupply": supply.total &- unspendable,
            "totalMinted": supply.total &+ supply.burnt, "totalBurnt": supply.burnt &+ unspendable,
            "zeroBurn": zero, "deadBurn": dead, "kip103Burn": 0, "kip160Burn": 0,
        ]
        let known: JSONValue = .object(amounts.mapValues { .string($0.quantity) })
        do throws(RPCError) {
            let fee: UInt256 = try fees.total(through: height)
            return known.setting([
                "burntFee": .string(fee.quantity), "otherBurn": .string((supply.burnt &- fee).quantity),
            ])
        } catch {
            let problem: String = "cannot determine the burned fees: \(error.message)"
            guard allowsPartial else { throw .server("\(problem); pass true as showPartial for the other amounts") }
            return known.setting(["burntFee": .null, "otherBurn": .null, "error": .string(problem)])
        }
    }
}

/// Sums the fees that blocks have burned. The chain's own counter also includes slashed stakes and cheat codes.
final class BurntFeeTotals: Sendable {
    private typealias Checkpoint = (height: Height, total: UInt256, rollbackCount: Int)

    private static let checkpointsMax: Int = 256
    /// A request that runs out of time leaves a checkpoint, from which the next one continues.
    private static let timeout: Duration = .seconds(3)

    private let context: RPCContext
    private let checkpoints: Mutex<[Checkpoint]> = Mutex([])

    init(_ context: RPCContext) { self.context = context }

    func total(through last: Height) throws(RPCError) -> UInt256 {
        let deadline: ContinuousClock.Instant = .now + Self.timeout
        let rollbacks: RollbackHistory = context.chain.rollbacks
        var sum: Checkpoint = try start(for: last, rollbacks)
        sum.rollbackCount = rollbacks.count
        defer { keep(sum) }
        while let next = try firstBurn(after: sum.height, through: last) {
            guard ContinuousClock.now < deadline else {
                throw .server("they are summed up to block \(sum.height), and a repeated request continues there")
            }
            let burnt: UInt256 = try context.rewards(of: context.sealedHeader(at: next)).burnt
            (sum.total, sum.height) = (sum.total &+ burnt, next)
        }
        sum.height = last
        return sum.total
    }

    private func start(for last: Height, _ rollbacks: RollbackHistory) throws(RPCError) -> Checkpoint {
        let oldest: Height = min(last, max(context.firstHeight, context.chain.oldestState))
        let usable: [Checkpoint] = checkpoints.withLock { $0 }.filter {
            (oldest...last).contains($0.height) && $0.height <= rollbacks.lastKept(since: $0.rollbackCount) ?? .max
        }
        if let nearest = usable.max(by: { $0.height < $1.height }) { return nearest }
        guard try burnt(at: oldest).isZero else { throw .server("this node has no state before block \(oldest)") }
        return (oldest, 0, rollbacks.count)
    }

    private func keep(_ checkpoint: Checkpoint) {
        // The sum may contain blocks from both sides of a rollback.
        let rollbacks: RollbackHistory = context.chain.rollbacks
        guard !rollbacks.isUnderWay, rollbacks.count == checkpoint.rollbackCount else { return }
        checkpoints.withLock { all in
            all = (all.filter { $0.height != checkpoint.height } + [checkpoint]).suffix(Self.checkpointsMax)
        }
    }

    /// The chain's counter never decreases, so an exponential search skips the blocks that have burned nothing.
    private func firstBurn(after first: Height, through last: Height) throws(RPCError) -> Height? {
        let before: UInt256 = try burnt(at: first)
        guard try burnt(at: last) != before else { return nil }
        var (low, high): (Height, Height) = (first, last)
        while high - low > 1 {
            let probe: Height = low + min(low - first + 1, (high - low) / 2)
            if try burnt(at: probe) == before { low = probe } else { high = probe }
        }
        return high
    }

    private func burnt(at height: Height) throws(RPCError) -> UInt256 {
        try context.word(SupplySlots.burnt, of: SystemAddress.rewards, at: height)
    }
}
