package import JSON
import NodeAPI
package import Primitives
package import RPCServer
package import ToolProfiles

/// The parameters and errors of anvil or Hardhat.
struct ToolDialect: RequestDialect {
    let chain: any ChainReader
    let tool: ToolProfile
    let errors: ErrorWording
    /// The height that the tag `earliest` means.
    let earliest: Height

    var servesAnyPath: Bool { tool.servesAnyPath }

    private static let numericFields: Set<String> = [
        "value", "gas", "nonce", "chainId", "gasPrice", "maxFeePerGas", "maxPriorityFeePerGas", "maxFeePerBlobGas",
    ]
    private static let numericBlockOverrides: Set<String> = [
        "number", "difficulty", "time", "gasLimit", "baseFeePerGas", "blobBaseFee",
    ]
    /// The names that alloy sends or accepts, and ours.
    private static let blockOverrideAliases: [String: String] = [
        "blockNumber": "number", "timestamp": "time", "coinbase": "feeRecipient", "random": "prevRandao",
        "baseFee": "baseFeePerGas", "blockHash": "blockHashes",
    ]
    /// The length of 32 bytes in hex, without 0x.
    private static let wordDigits: Int = 64
    private static let addressDigits: Int = 40
    /// Besides the data of a call.
    private static let byteFields: Set<String> = [
        "code", "txs", "blobs", "commitments", "proofs", "cellProofs", "cell_proofs",
    ]

    // What is invalid stays as it is, so that the method names the problem.
    func adapt(_ argument: JSONValue, of kind: Parameter.Kind) -> JSONValue {
        let adapted: JSONValue = inGethsForm(argument, of: kind)
        guard tool.tool == .anvil else { return adapted }
        return switch kind {
        case .address, .hash, .blockOrHash, .looseBlock, .call, .stateOverrides, .blockOverrides, .simulation,
            .traceOptions, .bundles, .bundleState, .signedBundle, .logFilter, .subscriptionOptions, .storageRequests,
            .traceFilter:
            Self.addingPrefixes(to: adapted)
        default: adapted
        }
    }

    /// anvil takes hashes, addresses and bytes without 0x. Decimal numbers must have been converted before.
    private static func addingPrefixes(to value: JSONValue, isBytes: Bool = false) -> JSONValue {
        switch value {
        case .string(let text):
            isBytes || text.utf8.count == wordDigits || text.utf8.count == addressDigits ? data(value) : value
        case .array(let items): .array(items.map { addingPrefixes(to: $0, isBytes: isBytes) })
        case .object(let object):
            .object(
                JSONObject(
                    object.members.map { field in
                        JSONObject.Member(
                            addingPrefixes(to: .string(field.name)).string ?? field.name,
                            addingPrefixes(to: field.value, isBytes: byteFields.contains(field.name)))
                    }))
        case .null, .bool, .number: value
        }
    }

    private func inGethsForm(_ argument: JSONValue, of kind: Parameter.Kind) -> JSONValue {
        switch kind {
        case .quantity, .wideQuantity: Self.quantity(argument)
        case .storageKey: argument.string?.utf8.count ?? 0 < Self.wordDigits ? Self.quantity(argument) : argument
        case .data: Self.data(argument)
        case .block, .blockOrHash, .looseBlock: block(argument)
        case .call: Self.call(argument)
        case .stateOverrides: Self.stateOverrides(argument)
        case .blockOverrides: Self.blockOverrides(argument)
        case .simulation, .traceOptions, .bundles, .bundleState, .signedBundle: nested(argument)
        case .logFilter, .subscriptionOptions:
            argument.mappingFields { name, value in
                if name == "topics", tool.tool == .anvil, let topics = value.array {
                    // Wildcards at the end also match a log that has no topic there.
                    return .array(topics.reversed().drop { $0.isNull || $0.array?.isEmpty == true }.reversed())
                }
                return name != "fromBlock" && name != "toBlock"
                    ? value : value == .string("pending") ? .null : block(value)
            }
        default: argument
        }
    }

    private static func quantity(_ value: JSONValue) -> JSONValue {
        (try? looseWideQuantity(value == .string("0x") ? .integer(0) : value)).map { .string($0.quantity) } ?? value
    }

    private static func data(_ value: JSONValue) -> JSONValue {
        guard let text = value.string, text.utf8.allSatisfy({ hexValue($0) != nil }) else { return value }
        return .string("0x" + text)
    }

    private func block(_ value: JSONValue) -> JSONValue {
        if value.object != nil { return value.mappingFields { $0 == "blockNumber" ? block($1) : $1 } }
        let epochs: UInt64 = value == .string("safe") ? 1 : value == .string("finalized") ? 2 : 0
        guard epochs * tool.slotsPerEpoch > 0 || (value == .string("earliest") && earliest > 0) else {
            return value.string?.utf8.count ?? 0 < Self.wordDigits ? Self.quantity(value) : value
        }
        let head: Height = chain.headHeight
        // A reset returns to block 0.
        let first: Height = earliest <= head ? earliest : 0
        return .string(UInt256(epochs == 0 ? first : head - min(head - first, epochs * tool.slotsPerEpoch)).quantity)
    }

    private static func call(_ value: JSONValue) -> JSONValue {
        func has(_ name: String) -> Bool { value[name]?.isNull == false }
        // A lookup scans the object, and a client can repeat a key.
        let (hasFees, hasInput): (Bool, Bool) = (has("maxFeePerGas") || has("maxPriorityFeePerGas"), has("input"))
        return value.mappingFields { name, field in
            if (hasFees && name == "gasPrice") || (hasInput && name == "data") { return .null }
            return numericFields.contains(name)
                ? quantity(field) : name == "data" || name == "input" ? data(field) : field
        }
    }

    /// Adapts the calls, overrides and blocks inside a larger argument.
    private func nested(_ value: JSONValue) -> JSONValue {
        if let items = value.array { return .array(items.map(nested)) }
        return value.mappingFields { name, field in
            switch name {
            case "blockStateCalls": nested(field)
            case "calls", "transactions": field.array.map { .array($0.map(Self.call)) } ?? field
            case "stateOverrides": Self.stateOverrides(field)
            case "blockOverrides", "blockOverride": Self.blockOverrides(field)
            case "blockNumber", "stateBlockNumber": block(field)
            default: field
            }
        }
    }

    private static func stateOverrides(_ value: JSONValue) -> JSONValue {
        value.mappingFields { _, account in
            account.mappingFields { $0 == "balance" || $0 == "nonce" ? quantity($1) : $1 }
        }
    }

    private static func blockOverrides(_ value: JSONValue) -> JSONValue {
        guard let fields = value.object?.members else { return value }
        let adapted: [JSONObject.Member] = fields.map { field in
            let name: String = blockOverrideAliases[field.name] ?? field.name
            return JSONObject.Member(name, numericBlockOverrides.contains(name) ? quantity(field.value) : field.value)
        }
        return .object(JSONObject(adapted))
    }

    func translate(_ error: RPCError) -> RPCError { errors.translate(error) }
}

extension JSONValue {
    func mappingFields(_ change: (String, JSONValue) -> JSONValue) -> JSONValue {
        object.map { .object(JSONObject($0.members.map { JSONObject.Member($0.name, change($0.name, $0.value)) })) }
            ?? self
    }
}

extension ErrorWording {
    /// - Parameter transaction: The one that was mined and has failed.
    package func translate(_ error: RPCError, of transaction: Hash32? = nil) -> RPCError {
        // It has been translated already.
        guard error.data?.object == nil else { return error }
        let wording: Wording = error.toolCause.flatMap(self.wording) ?? (error.code, error.message)
        guard nestsData else { return RPCError(code: wording.code, message: wording.message, data: error.data) }
        var fields: [JSONObject.Member] = [JSONObject.Member("message", .string(wording.message))]
        if let transaction { fields.append(JSONObject.Member("txHash", .string(transaction.hex))) }
        if let data = error.data ?? transaction.map({ _ in .string("0x") }) {
            fields.append(JSONObject.Member("data", data))
        }
        return RPCError(code: wording.code, message: wording.message, data: .object(JSONObject(fields)))
    }
}

extension RPCContext {
    /// Nil unless the node emulates a tool.
    package var requestDialect: (any RequestDialect)? {
        guard cheatCodes.tool.isDevelopmentNode else { return cheatCodes.tool.errors.map(KaiaRequestDialect.init) }
        // A fork or a loaded state has a history of its own.
        let earliest: Height = firstHeight == 0 ? cheatCodes.tool.earliestBlock : 0
        return cheatCodes.tool.errors.map {
            ToolDialect(chain: chain, tool: cheatCodes.tool, errors: $0, earliest: earliest)
        }
    }
}

extension Parameter.Kind {
    package static let traceFilter = Self(
        "object: fromBlock, toBlock, blockHash, fromAddress, toAddress, mode, after, count")
    package static let bundles = Self("array of objects: transactions, blockOverride")
    package static let bundleState = Self("object: blockNumber, transactionIndex")
    package static let signedBundle = Self(
        "object: txs, blockNumber, stateBlockNumber, coinbase, timestamp, gasLimit, difficulty, baseFee")
}
