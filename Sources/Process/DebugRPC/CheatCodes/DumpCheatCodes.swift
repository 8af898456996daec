import Calls
import Chain
import Compression
import EVM
import EthRPC
import EthereumChain
import JSON
import NIOCore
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
        ) { arguments throws(RPCError) in try await context.load(arguments.read(0, AnvilDump.init)) }
}

private struct AnvilDump {
    /// The JSON of one dump.
    static let bytesMax: Int = 64 << 20
    static let accountsMax: Int = 100_000

    var changes: [Override.Change] = []
    let height: Height?
    let timestamp: UInt64?

    /// Accounts that belong to one chain's consensus, and so are neither dumped nor loaded. Account keys are users'.
    static func isChains(_ address: Address) -> Bool {
        guard address != SystemAddress.accountKeys else { return false }
        return SystemAddress.nativeRange.contains(address) || Operators.addresses.contains(address)
            || [SystemAddress.history, SystemAddress.beaconRoots].contains(address)
    }

    /// Like anvil, it takes the JSON with or without gzip.
    init(_ value: JSONValue) throws(ArgumentError) {
        let data = try dataArgument(value)
        let document: JSONValue
        do {
            document = try JSONParser.parse(isGzip(data) ? gunzipped(data, limit: Self.bytesMax) : data, limits: .file)
        } catch {
            throw ArgumentError("expected a state dump: \(error)")
        }
        let root = try objectArgument(document)
        height = try member(root, "best_block_number", looseQuantity)
        timestamp = try member(root, "block") { (block) throws(ArgumentError) in
            try required(block, "timestamp", looseQuantity)
        }
        for entry in try required(document, "accounts", objectArgument).members {
            do throws(ArgumentError) {
                try add(entry.value, at: addressArgument(.string(entry.name)))
            } catch {
                throw ArgumentError("account \(entry.name.prefix(RPCError.echoedTextMax)): \(error.reason)")
            }
        }
    }

    private mutating func add(_ account: JSONValue, at address: Address) throws(ArgumentError) {
        guard !Self.isChains(address) else { return }
        changes += [
            .balance(address, try required(account, "balance", looseWideQuantity)),
            .nonce(address, try required(account, "nonce", looseQuantity)),
            .code(address, try required(account, "code", dataArgument)),
        ]
        for slot in try required(account, "storage", objectArgument).members {
            changes.append(.storage(address, slot: try looseWord(.string(slot.name)), value: try looseWord(slot.value)))
        }
    }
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
        let head = try head().header
        let addresses = try reading { () throws(ChainReadError) in
            try chain.addresses(at: head.number, countMax: AnvilDump.accountsMax)
        }
        var writer = JSONWriter()
        writer.beginObject()
        writer.name("block")
        writer.value(Self.environment(of: head))
        writer.name("accounts")
        writer.beginObject()
        for address in addresses.sorted() where !AnvilDump.isChains(address) {
            guard let account = try account(address, at: head.number) else { continue }
            writer.name(hex: address)
            try dump(account, at: address, height: head.number, to: &writer)
            guard writer.count <= AnvilDump.bytesMax else {
                throw .server("the state exceeds \(AnvilDump.bytesMax.grouped) bytes: use `firetower snapshot`")
            }
        }
        writer.endObject()
        writer.name("best_block_number")
        writer.number(head.number)
        writer.endObject()
        guard let packed = gzipped(Bytes(writer.finish().readableBytesView)) else {
            throw .internalError("the state could not be compressed")
        }
        return packed
    }

    /// revm's BlockEnv.
    private static func environment(of head: EthereumHeader) -> JSONValue {
        [
            "number": .string(UInt256(head.number).quantity), "beneficiary": .string(head.beneficiary.hex),
            "timestamp": .string(UInt256(head.timestamp).quantity), "gas_limit": .number("\(head.gasLimit)"),
            "basefee": .number("\(head.baseFee.asUInt64 ?? .max)"), "difficulty": .string("0x0"),
            "prevrandao": .string(head.prevRandao.hex),
            "blob_excess_gas_and_price": ["excess_blob_gas": .integer(0), "blob_gasprice": .integer(1)],
        ]
    }

    private func dump(
        _ account: Account, at address: Address, height: Height, to writer: inout JSONWriter
    ) throws(RPCError) {
        let slots = try reading { () throws(ChainReadError) in
            try chain.slots(of: address, at: height, countMax: limits.storageRangeSlotsMax)
        }
        var storage: [JSONObject.Member] = []
        for slot in slots.sorted() {
            let value = try word(slot, of: address, at: height)
            if !value.isZero { storage.append(JSONObject.Member(slot.hash.hex, .string(value.hash.hex))) }
        }
        writer.value([
            "nonce": .number("\(account.nonce)"), "balance": .string(account.balance.quantity),
            "code": .string(try code(of: account).hex), "storage": .object(JSONObject(storage)),
        ])
    }
}
