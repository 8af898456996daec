import Calls
import Chain
import DebugRPC
import EthRPC
import EthereumChain
import Governance
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles
import Validation

/// The cheat codes that move the chain's clock.
func timeCheatCodes(_ context: DevelopmentChain) -> [RPCMethod] {
    ["anvil", "evm"].flatMap { prefix -> [RPCMethod] in
        let dialect = context.dialect(of: "\(prefix)_")
        let isHardhat = dialect.returnsDecimalStrings
        return [
            RPCMethod(
                CheatCodeMethod.anvil_increaseTime.inNamespace(prefix),
                "Advances the chain's clock by a number of seconds and returns the total offset.",
                [.required("seconds", .count)], result: isHardhat ? "text" : "number",
                .asking { arguments, writer throws(RPCError) in
                    let offset = try await context.increaseTime(by: arguments.read(0, looseQuantity))
                    if isHardhat { writer.string(String(offset)) } else { writer.number(Int(clamping: offset)) }
                }),
            RPCMethod(
                CheatCodeMethod.anvil_setNextBlockTimestamp.inNamespace(prefix),
                "Sets the timestamp of the next block, in Unix seconds. Later blocks continue from that time.",
                [.required("timestamp", .count)], result: isHardhat ? "text" : "null",
                .asking { arguments, writer throws(RPCError) in
                    let timestamp = try arguments.read(0, looseQuantity)
                    try await context.apply(context.nextTimestamp(timestamp, in: dialect))
                    if isHardhat { writer.string(String(timestamp)) } else { writer.null() }
                }),
            RPCMethod(
                CheatCodeMethod.anvil_setTime.inNamespace(prefix),
                "Sets the chain's clock to a Unix time, in seconds or milliseconds, and returns the seconds skipped.",
                [.required("timestamp", .count)], result: "number",
                .asking { arguments, writer throws(RPCError) in
                    writer.number(try await context.setTime(arguments.read(0, looseQuantity)))
                }),
        ]
    }
}

extension DevelopmentChain {
    /// The change that gives the next block this timestamp.
    func nextTimestamp(_ seconds: UInt64, in dialect: ToolProfile) throws(RPCError) -> Override.Change {
        let latest = try head().header.timestamp
        guard seconds > latest || (seconds == latest && dialect.sharesTimestamps) else {
            throw .server(
                "too early a timestamp: \(seconds) is not after the last block's, \(latest)",
                cause: .timestampTooEarly(latest: latest, found: seconds))
        }
        guard cheatCodes.overrides != nil || seconds - latest <= Override.secondsMax else {
            throw .server("that is too far ahead")
        }
        return .timestamp(seconds: seconds)
    }

    /// The chain's clock in Unix seconds, or the latest block's timestamp if that is later.
    func currentTime() async throws(RPCError) -> UInt64 {
        let clock = Int64(clamping: rhythm?.clock() ?? 0) &+ (try await clockOffset())
        return max(UInt64(clamping: clock / 1_000), try head().header.timestamp)
    }

    /// Milliseconds by which the chain's clock is ahead of the nodes' clocks.
    func clockOffset() async throws(RPCError) -> Int64 {
        if let service = cheatCodes.overrides { return await service.clock().offset }
        return Int64(clamping: try clockWord(DevelopmentOrder.aheadSlot, at: chain.headHeight))
    }

    /// Whether the chain's rules let a timestamp interval decide alone, so that a time increase in the block is lost.
    private var intervalIgnoresIncreases: Bool {
        guard case .own(let spec) = profile.rules else { return false }
        return !spec.rules.hasIntervalIncreases
    }

    /// Throws if the next block would ignore this time increase.
    func requireEffectiveIncrease(by seconds: UInt64) async throws(RPCError) {
        guard seconds > 0, intervalIgnoresIncreases, await cheatCodes.overrides?.clock().timestampInterval != nil
        else { return }
        throw .server(
            "this chain was created without intervalIncreases, so it cannot increase the time while a timestamp "
                + "interval is set: use evm_setNextBlockTimestamp, or anvil_removeBlockTimestampInterval first")
    }

    func setTimestampInterval(_ seconds: UInt64) async throws(RPCError) {
        if intervalIgnoresIncreases {
            let pending: [Override] = try reading { () throws(ChainReadError) in
                try chain.overrides(above: chain.headHeight)
            }
            let hasIncrease: Bool = pending.contains { if case .timeIncrease(1...) = $0.change { true } else { false } }
            guard !hasIncrease || OverriddenSettings(pending).timestamp != nil else {
                throw .server(
                    "this chain was created without intervalIncreases, so a timestamp interval would cancel the "
                        + "pending time increase: mine a block first")
            }
        }
        try await apply(.timestampInterval(seconds: seconds))
    }

    /// Makes the next block follow `seconds` by the timestamp interval, on every chain. Returns false if none is set.
    func continueInterval(from seconds: UInt64) async throws(RPCError) -> Bool {
        guard let interval = await cheatCodes.overrides?.clock().timestampInterval else { return false }
        try await apply(.timestamp(seconds: seconds + interval))
        return true
    }

    /// Returns the total offset from the nodes' clocks, in seconds.
    fileprivate func increaseTime(by seconds: UInt64) async throws(RPCError) -> Int64 {
        let (sum, overflow) = seconds.addingReportingOverflow(cheatCodes.overrides == nil ? try secondsAhead() : 0)
        guard !overflow, try await sum <= Override.timestampMax - min(currentTime(), Override.timestampMax) else {
            throw .server("the time offset is too large")
        }
        try await requireEffectiveIncrease(by: seconds)
        // Frameworks pass 0 to read the offset.
        if cheatCodes.overrides == nil {
            try await apply(.timeIncrease(seconds: sum))
        } else if sum > 0 {
            let starts: StrideTo<UInt64> = stride(from: 0, to: sum, by: Int(Override.secondsMax))
            try await apply(starts.map { .timeIncrease(seconds: min(sum - $0, Override.secondsMax)) })
        }
        return try await clockOffset() / 1_000
    }

    /// Returns by how many seconds the clock has advanced.
    fileprivate func setTime(_ time: UInt64) async throws(RPCError) -> UInt64 {
        // A larger time is in milliseconds, as Ganache takes it.
        let (wanted, now) = (time > Override.timestampMax ? time / 1_000 : time, try await currentTime())
        let latest: UInt64 = try head().header.timestamp
        if wanted >= latest, try await continueInterval(from: wanted) { return wanted - min(wanted, now) }
        guard wanted <= now else {
            _ = try await increaseTime(by: wanted - now)
            return wanted - now
        }
        if wanted == latest, cheatCodes.tool.sharesTimestamps, cheatCodes.overrides != nil {
            try await apply(clockChange(to: wanted), .equalTimestamp)
            return 0
        }
        // A client that passes the current time may have read it in the previous second.
        guard wanted + 1 < now else { return 0 }
        guard cheatCodes.overrides != nil, wanted >= latest else {
            throw .server("the clock cannot be set back from \(now) to \(wanted): revert to a snapshot instead")
        }
        try await apply(clockChange(to: wanted))
        return 0
    }

    /// The change with which the chain's clock reads `seconds` at this moment.
    private func clockChange(to seconds: UInt64) throws(RPCError) -> Override.Change {
        let base: UInt64 = (rhythm?.clock() ?? 0) &+ (try clockWord(DevelopmentOrder.aheadSlot, at: chain.headHeight))
        return .clockOffset(milliseconds: Int64(bitPattern: (seconds * 1_000) &- base))
    }

    /// Makes the clock continue from the last kept block, if the nodes do not do that after every rollback.
    func restartClock(in request: inout RollbackRequest) throws(RPCError) {
        guard cheatCodes.tool.revertKeepsClockOffset, cheatCodes.overrides != nil,
            try miningMode(at: chain.headHeight).waits
        else { return }
        guard let block = try blocks.block(at: request.height) else { throw .headerNotFound }
        request.restoring.removeAll { if case .clockOffset = $0 { true } else { false } }
        request.restoring.insert(try clockChange(to: block.block.header.timestamp), at: 0)
    }
}
