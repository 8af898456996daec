import Calls
import Chain
import ChainAccess
import ChainClient
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import ShardAgents

// Reads go to the account's home, at the shard's block that was final in the router's block.
extension ShardRouter {
    /// The number of a block. Nil if there is none.
    func height(of reference: BlockReference) async throws(RPCError) -> Height? {
        try await indexed { index -> Height?? in
            switch reference {
            case .latest, .pending: index.head
            case .height(let height): .some(height <= index.head ? height : nil)
            case .hash(let hash): .some(index.height(ofBlock: hash))
            }
        }
    }

    /// Waits while the account is in transit.
    private func place(
        of account: Address, at reference: BlockReference
    ) async throws(RPCError) -> (shard: UInt8, block: JSONValue) {
        guard let height = try await height(of: reference) else { throw .headerNotFound }
        return try await indexed { index in
            index.placement.state(of: account, at: min(height, index.head)).map {
                ($0.shard, .quantity(index.blocks[Int($0.block)].heights[Int($0.shard) - 1]))
            }
        }
    }

    /// For a method whose first argument is an account and whose last is a block.
    func readAccount(_ method: String, _ arguments: Arguments, blockAt position: Int) async throws(RPCError)
        -> JSONValue
    {
        let (account, reference) = (try arguments.address(0), try arguments.blockOrHash(position))
        if method == EthAPI.nonce.name, reference == .pending {
            return .quantity(try await pendingNonce(of: account))
        }
        let parameters: [JSONValue] = Array(arguments.values.prefix(position))
        return try await readState(method, parameters, at: place(of: account, at: reference))
    }

    private func readState(_ method: String, _ parameters: [JSONValue], at place: (shard: UInt8, block: JSONValue))
        async throws(RPCError) -> JSONValue
    {
        try await askFinal(place.shard, RawRequest(method, parameters: parameters + [place.block]))
    }

    /// Runs a call where its recipient lives, as the second half of a transaction would.
    func execute(_ method: String, _ values: [JSONValue]) async throws(RPCError) -> JSONValue {
        let arguments = Arguments(values: values)
        let (from, to, value): (Address?, Address?, UInt256?) = try arguments.read(0) { call throws(JSONMismatch) in
            let fields: JSONReader = try .init(call)
            return try (
                fields.optional("from", .addressArgument), fields.optional("to", .addressArgument),
                fields.optional("value", .quantityArgument)
            )
        }
        let (sender, reference) = (from ?? .zero, try arguments.blockOrHash(1))
        let host: Address = to.flatMap { ShardRules.isOnEveryShard($0) ? nil : $0 } ?? sender
        await awaitClocks()
        // Both are placed in one block: a sender that is leaving has no KLAY where it was, nor yet where it goes.
        let moment: BlockReference = try await height(of: reference).map { .height($0) } ?? reference
        let (number, block) = try await place(of: host, at: moment)
        let origin: (shard: UInt8, block: JSONValue) = try await place(of: sender, at: moment)
        guard case .object(var call) = values[0] else { throw .invalidArgument(0, "expected an object") }
        var overrides: JSONValue = arguments[2] ?? [:]
        // A shard would compare the chain id with its own.
        call["chainId"] = nil
        let isCrossing: Bool = origin.shard != number
        if isCrossing || origin.block != block {
            // The sender's KLAY and its fees are on another shard.
            for name in ["gasPrice", "maxFeePerGas", "maxPriorityFeePerGas"] { call[name] = nil }
            let isOverridden: Bool =
                arguments[2]?.object?.members.contains { (try? Address(hex: $0.name)) == sender } ?? false
            if value?.isZero == false, !isOverridden {
                let balance: JSONValue = try await readState(EthAPI.balance.name, [.string(sender.hex)], at: origin)
                overrides = overrides.setting([sender.hex: ["balance": balance]])
            }
        }
        var parameters: [JSONValue] = [.object(call), block, overrides]
        if method == EthAPI.estimateGas.name, reference == .latest || reference == .pending {
            // Contracts such as Uniswap's pools do more in their first call of each second.
            let head: BlockSummary = try await relaying { () throws(ChainError) in try await shard(number).head() }
            parameters.append(["time": .quantity(head.timestamp + 1)])
        }
        let result: JSONValue = try await askFinal(number, RawRequest(method, parameters: parameters))
        guard isCrossing, method == EthAPI.estimateGas.name, let gas = result.unsigned else { return result }
        return .quantity(
            try await crossingGas(for: arguments.read(0, CallRequest.init).content, estimated: gas, on: number))
    }

    /// After a failover, a ranger may not have a final block yet.
    private func askFinal(_ number: UInt8, _ request: RawRequest) async throws(RPCError) -> JSONValue {
        let end: ContinuousClock.Instant = .now + Self.requestTimeout
        var changes: ChainSubscription = ChainSubscription(shard(number))
        while true {
            do { return try await ask(shard(number), request) } catch {
                guard error == .headerNotFound, .now < end, !Task.isCancelled else { throw error }
                await changes.next()
            }
        }
    }

    /// For a method about a transaction, which its sender's shard answers.
    func askSendersShard(_ method: String, _ arguments: Arguments) async throws(RPCError) -> JSONValue {
        let hash: Hash32 = try arguments.hash(0)
        guard let number = try await indexed({ .some($0.shard(ofFinal: hash)) }) else {
            throw .server("transaction not found")
        }
        return try await ask(shard(number), RawRequest(method, parameters: arguments.values))
    }
}
