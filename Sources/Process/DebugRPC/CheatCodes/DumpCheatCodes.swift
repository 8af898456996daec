import Calls
import Chain
import Compression
import EVM
package import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// The cheat codes that export and import accounts in anvil's format: gzipped JSON, in hex.
func stateDumpCheatCodes(_ context: RPCContext) -> [RPCMethod] {
    let dumper: StateDumper = .init(context)
    return bothTools("dumpState").map { name in
        RPCMethod(
            name,
            "Returns the accounts in anvil's format, with the blocks on a network like a tool, and optionally earlier states.",
            [.optional("withHistory", .flag)], result: "bytes",
            .asking { arguments, writer throws(RPCError) in
                let text: Bytes = try dumper.whole(withStates: arguments.flag(0) ?? false, bytesMax: AnvilDump.bytesMax)
                try await context.requireValidState()
                writer.hex(try context.compressed(text))
            })
    }
        + context.cheatCode(
            bothTools("loadState"),
            "Sets the accounts of a dump, and continues from its height and time, or on a network like a tool from its blocks.",
            [.required("dump", .data)], trueFor: bothTools("loadState")
        ) { arguments throws(RPCError) in try await context.load(arguments.read(0, AnvilDump.init(argument:))) }
        + [
            .reading(CheatCodeAPI.dumpState) { cursor, listed, withStates, recentBlocks throws(RPCError) in
                let (text, next) = try dumper.part(
                    from: cursor, including: listed ?? [], withStates: withStates ?? false, recentBlocks: recentBlocks)
                return DumpPart(text: try context.compressed(text), next: next)
            }
        ]
}

extension RPCContext {
    /// A load would carry a forged state into the next chain, and erase the proof.
    package func requireNoProvenFault() async throws(RPCError) {
        if let stop = await node.watchReport().stopped { throw .server("the chain has halted: \(stop.reason)") }
        guard await network?.othersHaveProvenFault() == true else { return }
        throw .server(
            "the chain has halted: other nodes have proven a fault, so this node's state may be forged; run `recover` first"
        )
    }

    /// A node that has halted before the invalid block still has a valid state.
    fileprivate func requireValidState() async throws(RPCError) {
        if let stop = await node.watchReport().stopped, chain.headHeight <= stop.lastGoodHeight { return }
        try await requireNoProvenFault()
    }

    /// Loads the accounts into the running chain. The fork feature takes the calls that replace its blocks too.
    fileprivate func load(_ dump: AnvilDump) async throws(RPCError) {
        try await requireNoProvenFault()
        let head = try head().header
        var changes: [Override.Change] = []
        for change in dump.changes {
            if case .storage(SystemAddress.accountKeys, _, _) = change, !profile.hasKlaytnTransactions {
                throw .server("the dump has Klaytn account keys, which this chain does not support")
            }
            // Like anvil, it never lowers a nonce, so that old transactions cannot be replayed.
            if case .nonce(let address, let nonce) = change, try account(address, at: head.number)?.nonce ?? 0 >= nonce
            {
                continue
            }
            changes.append(change)
        }
        let blocks = dump.height.map { $0 - min($0, head.number) } ?? 0
        let time = dump.environment?.timestamp.flatMap {
            $0 > head.timestamp ? Override.Change.timestamp(seconds: $0) : nil
        }
        try check(changes + (time.map { [$0] } ?? []))
        try checkMining(blocks, secondsBetween: 0)
        // The blocks come first, so that their rewards do not add to the dump's balances.
        if blocks > 0 {
            try await mine(blocks - 1, secondsBetween: 0)
            try await mine(1, after: time.map { [$0] } ?? [])
        }
        try await apply(changes)
        if let timestamp = dump.environment?.timestamp, case let now = try await currentTime(), timestamp > now {
            try await apply(.timeIncrease(seconds: timestamp - now))
        }
        if dump.height == nil, cheatCodes.tool.restartsClockOnLoad, cheatCodes.overrides != nil,
            let now = rhythm?.clock()
        {
            // A pending timestamp cannot be withdrawn, only replaced.
            let latest: EthereumHeader = try self.head().header
            let next: [Override.Change] =
                try overridden(above: latest.number).timestamp == nil ? [] : [.timestamp(seconds: latest.timestamp + 1)]
            try await apply(next + [.clockOffset(milliseconds: Int64(bitPattern: latest.timestamp &* 1_000 &- now))])
        }
    }

    fileprivate func compressed(_ text: Bytes) throws(RPCError) -> Bytes {
        RequestTimer.suspend()
        defer { RequestTimer.resume() }
        guard let packed = gzipped(text) else { throw .internalError("the state could not be compressed") }
        return packed
    }
}
