import Calls
import Chain
import Compression
import DebugRPC
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import StateFiles
import ToolProfiles

/// The cheat codes that export and import accounts in anvil's format: gzipped JSON, in hex.
func stateDumpCheatCodes(_ context: any ChainQueries, _ timeline: ChainTimeline) -> [RPCMethod] {
    let dumper: StateDumper = timeline.loading.dumper
    return CheatCodeMethod.anvil_dumpState.withAliases.map { method in
        RPCMethod(
            method,
            "Returns the accounts, blocks and transactions in anvil's format, and optionally earlier states.",
            [.optional("withHistory", .flag)], result: "bytes",
            .asking { arguments, writer throws(RPCError) in
                let text: Bytes = try dumper.whole(withStates: arguments.flag(0) ?? false, bytesMax: AnvilDump.bytesMax)
                try await timeline.loading.requireValidState()
                writer.hex(try compressed(text))
            })
    }
        + context.cheatCode(
            CheatCodeMethod.anvil_loadState.withAliases,
            "Sets the accounts of a dump, and continues from its blocks if it has any.",
            [.required("dump", .data)], trueFor: CheatCodeMethod.anvil_loadState.withAliases.map(\.name)
        ) { arguments throws(RPCError) in try await timeline.load(arguments.read(0, AnvilDump.init(argument:))) }
        + [
            .reading(CheatCodeAPI.dumpState) { cursor, listed, withStates, recentBlocks throws(RPCError) in
                let (text, next) = try dumper.part(
                    from: cursor, including: listed ?? [], withStates: withStates ?? false, recentBlocks: recentBlocks)
                return DumpPart(text: try compressed(text), next: next)
            }
        ]
}

extension DevelopmentChain {
    /// Loads the accounts into the running chain, and mines empty blocks up to the height of the dump.
    func setAccounts(of dump: AnvilDump, except kept: Set<Address>) async throws(RPCError) {
        let head = try head().header
        var changes: [Override.Change] = []
        for change in dump.changes(except: kept) {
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
        if let timestamp = dump.environment?.timestamp, case let now = try await currentTime(), timestamp > now,
            try await !continueInterval(from: timestamp)
        {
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
}

private func compressed(_ text: Bytes) throws(RPCError) -> Bytes {
    RequestTimer.suspend()
    defer { RequestTimer.resume() }
    guard let packed = gzipped(text) else { throw .internalError("the state could not be compressed") }
    return packed
}
