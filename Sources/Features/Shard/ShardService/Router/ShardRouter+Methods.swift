import Chain
import ChainAccess
import ChainClient
import Coordination
import EthRPC
import JSON
import NodeAPI
import NodeHost
import Primitives
import RPCServer
import ServiceHost
import ShardAgents
import Synchronization
import Waiting

// The router's table of methods.
extension ShardRouter {
    private typealias Body = @Sendable (Arguments) async throws(RPCError) -> JSONValue

    private static let argument = Parameter.Kind("as for a node")
    /// The parameters that can contain `KaiaIntegers`.
    private static let kinds: [String: Parameter.Kind] = [
        "block": .blockOrHash, "newest": .block, "filter": .logFilter,
    ]
    private static let feeHistoryBlocksMax: Height = 1_024

    var methods: [RPCMethod] {
        let groups: [[RPCMethod]] = [
            chainMethods, stateMethods, blockMethods, sendingMethods, eventMethods, rollbackMethods, shardMethods,
            explorerMethods, ethSigningMethods(accounts), [.position { await self.follower.report(on: $0) }],
        ]
        let table: [RPCMethod] = Array(groups.joined())
        // Shards have only Ethereum's transaction types, so Kaia's names get Ethereum's answers.
        let aliases: [RPCMethod] = ["klay", "kaia"].flatMap { family in
            table.filter { $0.name.hasPrefix("eth_") }.map { original in
                guard original.name != "eth_subscribe" else { return subscribeMethod(of: family) }
                return RPCMethod(
                    original.identity.inNamespace(family), "Alias of \(original.name).", original.parameters,
                    result: original.result, original.body)
            }
        }
        return table + aliases.map(\.takingKaiaIntegers) + [modulesMethod(listing: table)]
    }

    /// - Parameter parameters: Their names. One that ends in a question mark is optional.
    private func method(_ name: any NamedMethod, _ summary: String, _ parameters: String..., body: @escaping Body)
        -> RPCMethod
    {
        let declared: [Parameter] = parameters.map {
            let name: String = $0.filter { $0 != "?" }
            let kind: Parameter.Kind = Self.kinds[name] ?? Self.argument
            return $0.hasSuffix("?") ? .optional(name, kind) : .required(name, kind)
        }
        return RPCMethod(
            name, summary, declared, result: "as from a node",
            .asking { arguments, writer throws(RPCError) in writer.value(try await body(arguments)) })
    }

    private var chainMethods: [RPCMethod] {
        let constants: [(name: EthMethod, summary: String, result: JSONValue)] = [
            (.eth_chainId, "the chain id of all shards", .quantity(rules.chainID)),
            (.net_version, "the same in decimal", .string(String(rules.chainID))),
            (.net_listening, "true", true), (.eth_syncing, "false", false),
            (.web3_clientVersion, "the router's name", "Firetower/router"),
            (.eth_gasPrice, "0: shards have no fees", "0x0"), (.eth_maxPriorityFeePerGas, "0", "0x0"),
        ]
        return constants.map { name, summary, result in method(name, "Returns \(summary).") { _ in result } } + [
            method(EthMethod.eth_blockNumber, "Returns the number of the root's latest indexed block.") {
                _ throws(RPCError) in
                .quantity(try await self.indexed { $0.head })
            },
            method(
                EthMethod.eth_feeHistory, "Returns fees of 0, and how full the blocks are.", "count", "newest",
                "percentiles?"
            ) {
                arguments throws(RPCError) in
                guard let last = try await self.height(of: arguments.block(1)) else { throw .headerNotFound }
                guard let wanted = try arguments.required(0).unsigned else {
                    throw .invalidArgument(0, "expected a number of blocks")
                }
                let count: Height = min(wanted, last + 1, Self.feeHistoryBlocksMax)
                let blocks: [RouterBlock] = try await self.indexed {
                    Array($0.blocks.prefix(Int(last) + 1).suffix(Int(count)))
                }
                let ratios: [JSONValue] = blocks.map { .fraction(min(1, Double($0.gasUsed) / Double($0.gasLimit))) }
                func repeated(_ value: JSONValue, _ count: Int) -> JSONValue {
                    .array(Array(repeating: value, count: count))
                }
                return [
                    "oldestBlock": .quantity(last + 1 - count), "baseFeePerGas": repeated("0x0", Int(count) + 1),
                    "gasUsedRatio": .array(ratios),
                    "reward": repeated(repeated("0x0", min(arguments[2]?.array?.count ?? 0, 100)), Int(count)),
                ]
            },
        ]
    }

    private var stateMethods: [RPCMethod] {
        let home: String = "Asks the account's home, at the block that was final there."
        return [EthMethod.eth_getBalance, EthMethod.eth_getTransactionCount, EthMethod.eth_getCode].map { name in
            method(name, home, "account", "block?") { arguments throws(RPCError) in
                try await self.readAccount(name.rawValue, arguments, blockAt: 1)
            }
        }
            + [EthMethod.eth_call, EthMethod.eth_estimateGas].map { name in
                method(name, "Runs a call on its recipient's shard.", "call", "block?", "overrides?") {
                    arguments throws(RPCError) in try await self.execute(name.rawValue, arguments.values)
                }
            } + [
                method(EthMethod.eth_getStorageAt, home, "account", "slot", "block?") { arguments throws(RPCError) in
                    try await self.readAccount("eth_getStorageAt", arguments, blockAt: 2)
                },
                method(EthMethod.eth_getProof, "Not supported.", "account", "slots", "block?") { _ throws(RPCError) in
                    throw .server(
                        "the router's blocks prove no state: find the account's shard with shard_locate, and ask there")
                },
                method(
                    DebugMethod.debug_traceTransaction, "Traces the part that ran on the sender's shard.", "hash",
                    "options?"
                ) {
                    arguments throws(RPCError) in try await self.askSendersShard("debug_traceTransaction", arguments)
                },
            ]
    }

    private var blockMethods: [RPCMethod] {
        func aboutBlock(
            _ name: EthMethod, _ read: @escaping @Sendable (RouterBlock, Arguments) async throws(RPCError) -> JSONValue
        ) -> RPCMethod {
            method(name, "Reads a block of the router.", "block", "detail?") { arguments throws(RPCError) in
                guard let block = try await self.block(arguments.blockOrHash(0)) else { return .null }
                return try await read(block, arguments)
            }
        }
        return [false, true].flatMap { (byHash: Bool) -> [RPCMethod] in
            [
                aboutBlock(byHash ? .eth_getBlockByHash : .eth_getBlockByNumber) { block, arguments throws(RPCError) in
                    try await self.json(of: block, transactions: arguments.flag(1) ?? false)
                },
                aboutBlock(byHash ? .eth_getHeaderByHash : .eth_getHeaderByNumber) { block, _ throws(RPCError) in
                    try await self.json(of: block, transactions: nil)
                },
                aboutBlock(byHash ? .eth_getBlockTransactionCountByHash : .eth_getBlockTransactionCountByNumber) {
                    block, _ in
                    .quantity(UInt64(block.transactions.count))
                },
                aboutBlock(byHash ? .eth_getTransactionByBlockHashAndIndex : .eth_getTransactionByBlockNumberAndIndex) {
                    block, arguments throws(RPCError) in
                    guard case let index = try arguments.read(1, countArgument), index < block.transactions.count
                    else { return .null }
                    return try await self.transactions([index], of: block)[0]
                },
            ]
        } + [
            aboutBlock(EthMethod.eth_getBlockReceipts) { block, _ throws(RPCError) in
                .array(try await self.receipts(Array(block.transactions.indices), of: block))
            },
            RPCMethod(
                EthMethod.eth_getTransactionByHash, "Returns a transaction.", [.required("hash", Self.argument)],
                result: "as from a node",
                .asking { arguments, writer throws(RPCError) in
                    try await self.writeTransaction(arguments.hash(0), to: &writer)
                }),
            method(
                EthMethod.eth_getTransactionReceipt,
                "Returns a receipt, once all that the transaction has caused is final.",
                "hash"
            ) {
                arguments throws(RPCError) in try await self.receipt(of: arguments.hash(0))
            },
            method(EthMethod.eth_getLogs, "Returns the logs of all shards that match.", "filter") {
                arguments throws(RPCError) in
                try await self.logs(matching: arguments.read(0, LogFilter.init))
            },
        ]
    }

    private var explorerMethods: [RPCMethod] {
        let relayed: [(name: any NamedMethod, summary: String, isForRoot: Bool)] = [
            (CouncilAPI.health, "Returns the root's health report, which covers the shards and the router.", true),
            (CouncilAPI.contracts, "Returns the system contracts that every shard has.", false),
            (DebugAPI.decodeConsoleLog, "Returns the message of a console.log call, given its input.", true),
        ]
        let search: RPCMethod = method(
            DebugMethod.ots_searchTransactionsBefore,
            "Returns a page of an account's transactions before a block, newest first.",
            "account", "blockNumber", "pageSize"
        ) { arguments throws(RPCError) in
            try await self.searchTransactions(
                of: arguments.address(0), before: arguments.read(1, countArgument),
                pageSize: arguments.pageSize(2, self.feed.limits))
        }
        return relayed.map { name, summary, isForRoot in
            method(name, summary, "argument?") { arguments throws(RPCError) in
                let request: RawRequest = RawRequest(name.identity.name, parameters: arguments.values)
                return try await self.ask(isForRoot ? self.root : self.shard(1), request)
            }
        } + [search]
    }

    private var sendingMethods: [RPCMethod] {
        [
            RPCMethod(
                AccountMethod.eth_sendRawTransaction, "Sends a transaction to its sender's shard.",
                [.required("transaction", .data)],
                result: "hash",
                .sending { calls in
                    await self.submit(
                        calls.map { call in Result { () throws(RPCError) in try call.data(0).withoutKaiaPrefix } })
                }),
            method(AccountMethod.eth_sendTransaction, "Signs for a development account, and sends.", "transaction") {
                arguments throws(RPCError) in .string(try await self.send(arguments.required(0)).hex)
            },
        ]
    }

    private var eventMethods: [RPCMethod] {
        [
            method(EthMethod.eth_newFilter, "Starts to collect logs.", "filter") { arguments throws(RPCError) in
                try self.feed.filters.install(.logs(arguments.read(0, LogFilter.init)), of: arguments.caller)
            },
            method(EthMethod.eth_newBlockFilter, "Starts to collect block hashes.") { arguments throws(RPCError) in
                try self.feed.filters.install(.heads, of: arguments.caller)
            },
            method(EthMethod.eth_getFilterChanges, "Returns what a filter has collected.", "id") {
                arguments throws(RPCError) in
                try self.feed.filters.takeQueue(of: arguments.read(0, wideQuantityArgument))
            },
            method(EthMethod.eth_getFilterLogs, "Returns all logs of a filter.", "id") { arguments throws(RPCError) in
                try await self.logs(
                    matching: self.feed.filters.logFilter(arguments.read(0, wideQuantityArgument)))
            },
            method(EthMethod.eth_uninstallFilter, "Removes a filter.", "id") { arguments throws(RPCError) in
                .bool(self.feed.filters.uninstall(try arguments.read(0, wideQuantityArgument)))
            },
            subscribeMethod(of: "eth"),
            RPCMethod(
                EthMethod.eth_unsubscribe, "Ends a subscription.", [.required("id", .wideQuantity)], result: "true",
                .subscribing { arguments, caller, writer throws(RPCError) in
                    try caller.unsubscribe(arguments.read(0, wideQuantityArgument))
                    writer.value(true)
                }),
        ]
    }

    private func subscribeMethod(of family: String) -> RPCMethod {
        RPCMethod(
            EthMethod.eth_subscribe.inNamespace(family), "Subscribes to newHeads or logs.",
            [.required("topic", .text), .optional("filter", .logFilter)],
            result: "quantity",
            .subscribing { arguments, caller, writer throws(RPCError) in
                let (name, topic) = try (
                    arguments.read(0, textArgument), ethTopic(arguments, of: family, limits: self.feed.limits)
                )
                guard ["newHeads", "logs"].contains(name) else { throw .unknownSubscription(name, in: family) }
                writer.quantity(
                    try caller.subscribe(to: topic, as: "\(family)_subscription", in: self.feed.subscriptions))
            })
    }

    private var rollbackMethods: [RPCMethod] {
        [RollbackAPI.snapshot.identity, CouncilAPI.decision.identity, CoordinationAPI.wait.identity].map { relayed in
            method(relayed, "Asks the root, with which all shards roll back.", "argument?") {
                arguments throws(RPCError) in
                let request = RawRequest(relayed.name, parameters: arguments.values)
                return try await self.relaying { () throws(ChainError) in
                    try await (relayed.name == CouncilAPI.decision.name ? self.root : self.coordinator).requestOnce(
                        request)
                }
            }
        } + [
            method(RollbackAPI.revert, "Rolls the root and all shards back.", "snapshot") {
                arguments throws(RPCError) in
                try await self.revert(RawRequest(RollbackAPI.revert.name, arguments.required(0)))
            },
            .asking(ShardAPI.followRoot) { era throws(RPCError) in try await self.followRoot(into: era?.unsigned) },
        ]
    }

    private func revert(_ request: RawRequest) async throws(RPCError) -> JSONValue {
        for number in rules.numbers {
            do { _ = try await shard(number).height() } catch {
                throw .server("nothing was reverted: the router needs all shards afterwards. shard\(number): \(error)")
            }
        }
        return try await relaying { () throws(ChainError) in try await coordinator.requestOnce(request) }
    }

    /// For operations to which the root responds only once all participants have.
    private var coordinator: ChainClient {
        Self.client(root.addresses, root.chainID, timeout: NetworkOperation.timeout + .seconds(2))
    }

    /// - Parameter known: The caller's era. The router's own node of the root may not have rolled back yet.
    private func followRoot(into known: UInt64?) async throws(RPCError) {
        let era: UInt64 = try await relaying { () throws(ChainError) in
            if let known { known } else { try await root.latestRecovery()?.era ?? 0 }
        }
        guard await indexChanges.wait(atMost: Self.waitTimeout, until: { state.withLock { $0.era >= era } }) else {
            throw .timeout
        }
    }

    private var shardMethods: [RPCMethod] {
        [
            .asking(ShardAPI.status) { _ in self.status },
            .asking(ShardAPI.locate) { account throws(RPCError) in
                let (home, owner) = try await self.indexed {
                    ($0.placement.home(of: account), $0.placement.owner(ofContract: account) ?? account)
                }
                return AccountLocation(
                    shard: home.shard, owner: owner, isMoving: home.isInTransit,
                    url: "http://\(self.shard(home.shard).address.endpoint)")
            },
        ]
    }
}
