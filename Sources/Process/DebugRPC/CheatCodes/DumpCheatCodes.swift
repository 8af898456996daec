import Calls
import Chain
import Compression
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer

/// The cheat codes that export and import accounts in anvil's format: gzipped JSON, in hex.
func stateDumpCheatCodes(_ context: RPCContext) -> [RPCMethod] {
    bothTools("dumpState").map { name in
        RPCMethod(
            name, "Returns all accounts except the chain's own, in anvil's format. Blocks are not included.",
            [.optional("withHistory", .flag)], result: "bytes",
            .reading { arguments, writer throws(RPCError) in
                guard try arguments.flag(0) != true else {
                    throw .invalidArgument(0, "historical states cannot be dumped: use `firetower snapshot`")
                }
                writer.hex(try context.dumpState())
            })
    }
        + context.cheatCode(
            bothTools("loadState"),
            "Sets the accounts of a dump, and advances the height and the clock to the dump's if they are behind.",
            [.required("dump", .data)], trueFor: bothTools("loadState")
        ) { arguments throws(RPCError) in try await context.load(arguments.read(0, AnvilDump.init(argument:))) }
        + [
            .reading(CheatCodeAPI.dumpState) { cursor, listed throws(RPCError) in
                let (text, next) = try context.dumpPart(from: cursor, including: Set(listed ?? []))
                return DumpPart(text: try context.compressed(text), next: next)
            }
        ]
}

extension RPCContext {
    fileprivate func load(_ dump: AnvilDump) async throws(RPCError) {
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
        let time = dump.timestamp.flatMap { $0 > head.timestamp ? Override.Change.timestamp(seconds: $0) : nil }
        try check(changes + (time.map { [$0] } ?? []))
        try checkMining(blocks, secondsBetween: 0)
        // The blocks come first, so that their rewards do not add to the dump's balances.
        if blocks > 0 {
            try await mine(blocks - 1, secondsBetween: 0)
            try await mine(1, after: time.map { [$0] } ?? [])
        }
        try await apply(changes)
        if let timestamp = dump.timestamp, case let now = try await currentTime(), timestamp > now {
            try await apply(.timeIncrease(seconds: timestamp - now))
        }
    }

    fileprivate func dumpState() throws(RPCError) -> Bytes {
        var (text, next): (Bytes, DumpCursor?) = try dumpPart(from: nil)
        while let cursor = next {
            guard text.count <= AnvilDump.bytesMax else {
                throw .server("the state exceeds \(AnvilDump.bytesMax.grouped) bytes: use `anvil --dump-state`")
            }
            let part: (text: Bytes, next: DumpCursor?) = try dumpPart(from: cursor)
            (text, next) = (text + part.text, part.next)
        }
        return try compressed(text)
    }

    fileprivate func compressed(_ text: Bytes) throws(RPCError) -> Bytes {
        guard let packed = gzipped(text) else { throw .internalError("the state could not be compressed") }
        return packed
    }
}
