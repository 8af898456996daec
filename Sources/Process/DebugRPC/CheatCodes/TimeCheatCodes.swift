import EthRPC
import EthereumChain
import Governance
import JSON
import Primitives
import RPCServer

/// The cheat codes that move the chain's clock.
func timeCheatCodes(_ context: RPCContext) -> [RPCMethod] {
    ["anvil", "evm"].flatMap { prefix -> [RPCMethod] in
        // Hardhat returns these numbers as decimal strings.
        let isHardhat = context.dialect(of: "\(prefix)_") == .hardhat
        return [
            RPCMethod(
                "\(prefix)_increaseTime",
                "Advances the chain's clock by a number of seconds and returns the total offset.",
                [.required("seconds", .count)], result: isHardhat ? "text" : "number",
                .asking { arguments, writer throws(RPCError) in
                    let offset = try await context.increaseTime(by: arguments.read(0, looseQuantity))
                    if isHardhat { writer.string(String(offset)) } else { writer.number(offset) }
                }),
            RPCMethod(
                "\(prefix)_setNextBlockTimestamp",
                "Sets the timestamp of the next block, in Unix seconds. Later blocks continue from that time.",
                [.required("timestamp", .count)], result: isHardhat ? "text" : "null",
                .asking { arguments, writer throws(RPCError) in
                    let timestamp = try arguments.read(0, looseQuantity)
                    try await context.carryOut([.setNextTimestamp(seconds: timestamp)])
                    if isHardhat { writer.string(String(timestamp)) } else { writer.null() }
                }),
            RPCMethod(
                "\(prefix)_setTime",
                "Advances the chain's clock to a Unix time, in seconds or milliseconds, and returns the seconds "
                    + "skipped.",
                [.required("timestamp", .count)], result: "number",
                .asking { arguments, writer throws(RPCError) in
                    writer.number(try await context.setTime(arguments.read(0, looseQuantity)))
                }),
        ]
    }
}

extension RPCContext {
    /// A larger time is in milliseconds, as Ganache takes it: in seconds it would be after the year 33000.
    private static var secondsMax: UInt64 { 1_000_000_000_000 }

    /// Returns the total offset from the nodes' clocks, in seconds.
    fileprivate func increaseTime(by seconds: UInt64) async throws(RPCError) -> UInt64 {
        let (sum, overflow) = seconds.addingReportingOverflow(try secondsAhead())
        guard !overflow else { throw .server("the time offset is too large") }
        let height = try await carryOut([.increaseTime(seconds: sum)])
        return try clockWord(DevelopmentOrder.aheadSlot, at: height) / 1_000
    }

    /// Returns by how many seconds the clock has advanced.
    fileprivate func setTime(_ time: UInt64) async throws(RPCError) -> UInt64 {
        let wanted = time > Self.secondsMax ? time / 1_000 : time
        let ahead = try clockWord(DevelopmentOrder.aheadSlot, at: chain.headHeight)
        let now = max(((rhythm?.clock() ?? 0) + ahead) / 1_000, try head().header.timestamp)
        // A client that passes the current time may have read it in the previous second.
        guard wanted + 1 >= now else {
            throw .server("the clock cannot be set back from \(now) to \(wanted): revert to a snapshot instead")
        }
        guard wanted > now else { return 0 }
        _ = try await increaseTime(by: wanted - now)
        return wanted - now
    }
}
