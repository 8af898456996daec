import Calls
import Chain
import Crypto
import EVM
package import EthRPC
import EthereumChain
import Governance
import JSON
import Primitives
package import RPCServer
import Synchronization
import Validation

/// evm_*, hardhat_* and anvil_*: time and state at will, on chains for development.
///
/// Each order is a transaction to the chain's development contract, by an account that everybody has the key of. The call
/// returns when it is in a block that this node has.
package func developmentMethods(_ context: RPCContext) -> [RPCMethod] {
    timeMethods(context) + stateMethods(context) + impersonationMethods(context) + metadataMethods(context)
}

/// One method under several names.
private func methods(
    _ names: [String], _ summary: String, _ parameters: [Parameter] = [], result: String, _ body: RPCMethod.Body
) -> [RPCMethod] {
    names.map { RPCMethod($0, summary, parameters, result: result, body) }
}

/// Orders something and answers null or true, as the family of the name does.
private func ordering(
    _ context: RPCContext, _ names: [String], _ summary: String, _ parameters: [Parameter],
    _ order: @escaping @Sendable (Arguments) throws(RPCError) -> DevelopmentOrder
) -> [RPCMethod] {
    names.map { name in
        let saysTrue = name.hasPrefix("hardhat_") || name == "evm_setAutomine"
        return RPCMethod(
            name, summary, parameters, result: saysTrue ? "true" : "null",
            .asking { arguments, writer throws(RPCError) in
                _ = try await context.carryOut([try order(arguments)])
                if saysTrue { writer.bool(true) } else { writer.null() }
            })
    }
}

private func timeMethods(_ context: RPCContext) -> [RPCMethod] {
    let mining = RPCMethod.Body.asking { arguments, writer throws(RPCError) in
        let blocks = try arguments.readOptional(0, looseQuantity) ?? 1
        let seconds = try arguments.readOptional(1, looseQuantity) ?? 0
        if blocks > 0 { try await context.mine(blocks, secondsBetween: seconds) }
        writer.bool(true)
    }
    return methods(
        ["evm_increaseTime", "anvil_increaseTime"],
        "Advances the chain's clock by a number of seconds and returns the total offset.",
        [.required("seconds", .count)], result: "number",
        .asking { arguments, writer throws(RPCError) in
            let seconds = try arguments.read(0, looseQuantity).addingReportingOverflow(try context.secondsAhead())
            guard !seconds.overflow else { throw .server("the time offset is too large") }
            let height = try await context.carryOut([.increaseTime(seconds: seconds.partialValue)])
            writer.number(Int(clamping: try context.clockWord(DevelopmentOrder.aheadSlot, at: height) / 1_000))
        })
        + ordering(
            context, ["evm_setNextBlockTimestamp", "anvil_setNextBlockTimestamp"],
            "Sets the timestamp, in Unix seconds, of the next block that contains a transaction. Later blocks "
                + "continue from that time.",
            [.required("timestamp", .count)]
        ) { arguments throws(RPCError) in .setNextTimestamp(seconds: try arguments.read(0, looseQuantity)) }
        + [
            RPCMethod(
                "evm_mine", "Mines a block immediately, optionally with the given timestamp.",
                [.optional("timestamp", .miningOptions)], result: "text",
                .asking { arguments, writer throws(RPCError) in
                    let (timestamp, blocks) = try arguments.readOptional(0, miningOptions) ?? (nil, 1)
                    if let timestamp { _ = try await context.carryOut([.setNextTimestamp(seconds: timestamp)]) }
                    try await context.mine(blocks, secondsBetween: 0)
                    writer.string("0x0")
                })
        ]
        + methods(
            ["hardhat_mine", "anvil_mine"],
            "Mines a number of blocks immediately, with the given number of seconds between their timestamps.",
            [.optional("blocks", .count), .optional("secondsBetween", .count)], result: "true", mining)
        + ordering(
            context, ["evm_setAutomine", "anvil_setAutomine"],
            "Turns automine on or off. If on, a block is mined as soon as a transaction is pending, and only then. "
                + "If off, blocks are mined on request.",
            [.required("automine", .flag)]
        ) { arguments throws(RPCError) in .setRhythm(try arguments.read(0, booleanArgument) ? .onDemand : .byHand) }
        + methods(
            ["anvil_getAutomine"],
            "Returns whether automine is on: a block is mined as soon as a transaction is pending, and only then.",
            result: "boolean",
            .reading { _, writer throws(RPCError) in
                let rhythm = try context.clockWord(DevelopmentOrder.rhythmSlot, at: context.chain.headHeight)
                writer.bool(ChainClock.Rhythm(rhythm) == .onDemand)
            })
        + ordering(
            context, ["evm_setIntervalMining", "anvil_setIntervalMining"],
            "Sets the block interval in milliseconds. With 0, blocks are mined only on request.",
            [.required("milliseconds", .count)]
        ) { arguments throws(RPCError) in
            let milliseconds = try arguments.read(0, looseQuantity)
            return .setRhythm(milliseconds == 0 ? .byHand : .every(milliseconds))
        }
}

private func stateMethods(_ context: RPCContext) -> [RPCMethod] {
    func names(_ name: String) -> [String] { ["hardhat_\(name)", "anvil_\(name)"] }
    return ordering(
        context, names("setBalance"), "Sets the balance of an account, in peb.",
        [.required("address", .address), .required("balance", .wideQuantity)]
    ) { arguments throws(RPCError) in
        .setBalance(try arguments.address(0), try arguments.read(1, looseWideQuantity))
    }
        + ordering(
            context, ["anvil_addBalance"], "Adds to the balance of an account, in peb.",
            [.required("address", .address), .required("amount", .wideQuantity)]
        ) { arguments throws(RPCError) in
            .addBalance(try arguments.address(0), try arguments.read(1, looseWideQuantity))
        }
        + ordering(
            context, names("setNonce"), "Sets the nonce of an account.",
            [.required("address", .address), .required("nonce", .count)]
        ) { arguments throws(RPCError) in
            .setNonce(try arguments.address(0), try arguments.read(1, looseQuantity))
        }
        + ordering(
            context, names("setCode"), "Sets the code of an account.",
            [.required("address", .address), .required("code", .data)]
        ) { arguments throws(RPCError) in .setCode(try arguments.address(0), try arguments.data(1)) }
        + ordering(
            context, names("setStorageAt"), "Sets the value of a storage slot of a contract.",
            [.required("address", .address), .required("slot", .storageKey), .required("value", .storageKey)]
        ) { arguments throws(RPCError) in
            .setStorage(
                try arguments.address(0), slot: try arguments.read(1, storageKeyArgument).slot,
                value: try arguments.read(2, storageKeyArgument).slot)
        }
}

private func impersonationMethods(_ context: RPCContext) -> [RPCMethod] {
    func names(_ name: String) -> [String] { ["hardhat_\(name)", "anvil_\(name)"] }
    let address: [Parameter] = [.required("address", .address)]
    return methods(
        names("impersonateAccount"),
        "Lets eth_sendTransaction on this node send from an account without its private key.",
        address, result: "true",
        .immediate { arguments, writer throws(RPCError) in
            try context.impersonation.begin(arguments.address(0))
            writer.bool(true)
        })
        + methods(
            names("stopImpersonatingAccount"), "Stops impersonating an account.", address, result: "true",
            .immediate { arguments, writer throws(RPCError) in
                writer.bool(context.impersonation.end(try arguments.address(0)))
            })
        + methods(
            ["anvil_autoImpersonateAccount"], "Turns impersonation of all accounts on or off.",
            [.required("enabled", .flag)],
            result: "null",
            .immediate { arguments, writer throws(RPCError) in
                context.impersonation.setAll(try arguments.read(0, booleanArgument))
                writer.null()
            })
}

private func metadataMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            "hardhat_metadata",
            "Returns chain metadata: clientVersion, chainId, instanceId, latestBlockNumber, latestBlockHash.",
            result: "object",
            .reading { _, writer throws(RPCError) in
                let head = try context.head()
                writer.object { writer in
                    writer.name("clientVersion")
                    writer.string(context.clientVersion)
                    writer.name("chainId")
                    writer.number(Int(clamping: context.profile.chainID))
                    writer.name("instanceId")
                    writer.hex(context.identity.map { keccak256($0.address) } ?? .zero)
                    writer.name("latestBlockNumber")
                    writer.number(Int(clamping: head.header.number))
                    writer.name("latestBlockHash")
                    writer.hex(head.hash)
                }
            }),
        RPCMethod(
            "anvil_nodeInfo",
            "Returns node information in anvil's format: currentBlockNumber, currentBlockTimestamp, "
                + "currentBlockHash, hardFork, transactionOrder, environment.", result: "object",
            .reading { _, writer throws(RPCError) in
                let head = try context.head()
                writer.object { writer in
                    writer.name("currentBlockNumber")
                    writer.quantity(head.header.number)
                    writer.name("currentBlockTimestamp")
                    writer.number(Int(clamping: head.header.timestamp))
                    writer.name("currentBlockHash")
                    writer.hex(head.hash)
                    writer.name("hardFork")
                    writer.string("OSAKA")
                    writer.name("transactionOrder")
                    writer.string("fees")
                    writer.name("environment")
                    writer.object { writer in
                        writer.name("baseFee")
                        writer.quantity(head.header.baseFee)
                        writer.name("chainId")
                        writer.number(Int(clamping: context.profile.chainID))
                        writer.name("gasLimit")
                        writer.quantity(head.header.gasLimit)
                    }
                }
            }),
    ]
}

// MARK: Arguments

/// Clients write these numbers in both ways.
private func looseQuantity(_ value: JSONValue) throws(ArgumentError) -> UInt64 {
    guard let number = try looseWideQuantity(value).asUInt64 else { throw ArgumentError("expected a value below 2^64") }
    return number
}

/// As tools write numbers to such nodes: 1, "0x1" and "0x01".
private func looseWideQuantity(_ value: JSONValue) throws(ArgumentError) -> UInt256 {
    if case .number(let digits) = value {
        guard let number = try? UInt256(decimal: digits) else {
            throw ArgumentError("expected an integer from 0 to 2^256 - 1, found \(digits)")
        }
        return number
    }
    let digits = value.string.flatMap { $0.hasPrefix("0x") ? $0.dropFirst(2) : nil }
    guard let digits, digits.count > 1, digits.first == "0" else { return try wideQuantityArgument(value) }
    let significant = digits.drop { $0 == "0" }
    return try wideQuantityArgument(.string("0x" + (significant.isEmpty ? "0" : significant)))
}

/// A timestamp, or anvil's {timestamp, blocks}.
private func miningOptions(_ value: JSONValue) throws(ArgumentError) -> (timestamp: UInt64?, blocks: UInt64) {
    guard let object = value.object else { return (try looseQuantity(value), 1) }
    return (try member(object, "timestamp", looseQuantity), try member(object, "blocks", looseQuantity) ?? 1)
}

// MARK: Orders

extension RPCContext {
    /// A block comes at once with each order; a chain that stands still for so long takes none.
    private static var orderPatience: Duration { .seconds(20) }
    private static var orderInterval: Duration { .milliseconds(2) }
    private static var orderGas: Gas { 10_000_000 }

    /// Sends `orders` and waits until they are in blocks.
    ///
    /// - Returns: The height of the last.
    func carryOut(_ orders: [DevelopmentOrder]) async throws(RPCError) -> Height {
        await accounts.turn.take()
        let sent: Result<[Hash32], RPCError>
        do throws(RPCError) { sent = .success(try await send(orders)) } catch { sent = .failure(error) }
        await accounts.turn.leave()
        var height: Height = 0
        for hash in try sent.get() { height = try await inclusion(of: hash) }
        return height
    }

    /// By so much quick blocks have left the chain's own clock behind: from there people count, not from the clock.
    fileprivate func secondsAhead() throws(RPCError) -> UInt64 {
        guard let rhythm else { return 0 }
        let ahead = try clockWord(DevelopmentOrder.aheadSlot, at: chain.headHeight)
        let clock = (rhythm.clock() + ahead) / 1_000
        let latest = try head().header.timestamp
        return latest > clock ? latest - clock : 0
    }

    /// A word of the chain's clock, as its contract keeps it.
    func clockWord(_ slot: UInt256, at height: Height) throws(RPCError) -> UInt64 {
        try reading { () throws(ChainReadError) in
            try chain.storage(SystemAddress.development, slot, at: height).asUInt64 ?? 0
        }
    }

    /// Makes `blocks` blocks, and waits until they are there.
    func mine(_ blocks: UInt64, secondsBetween seconds: UInt64) async throws(RPCError) {
        let first = try await carryOut([.mine(blocks: blocks, secondsBetween: seconds)])
        let last = first + blocks - 1
        var (height, changedAt) = (first, ContinuousClock.now)
        while chain.headHeight < last {
            if chain.headHeight != height { (height, changedAt) = (chain.headHeight, .now) }
            try await pause(since: changedAt, for: "block \(last)")
        }
    }

    /// - Returns: The hashes of the transactions.
    private func send(_ orders: [DevelopmentOrder]) async throws(RPCError) -> [Hash32] {
        let first = identity.map { UInt64($0.address.bytes[19]) } ?? 0
        // Another node may send from the same account at this moment.
        for attempt in 0..<UInt64(4) {
            let key = Operators.key(first + attempt)
            var nonce = try await nextNonce(of: key.address)
            // It is no example of what others pay (`TipOracle`).
            let (tip, fee) = (UInt256(1), try head().header.baseFee &* 4 &+ 1)
            let transactions = orders.map { order in
                defer { nonce += 1 }
                let content = Transaction.Content(
                    chainID: profile.chainID, nonce: nonce, maxPriorityFeePerGas: tip,
                    maxFeePerGas: fee, gasLimit: Self.orderGas, to: SystemAddress.development, data: order.data)
                return SentTransaction(.signed(content, by: key), from: key.address)
            }
            let fates = await node.submit(transactions)
            if fates.allSatisfy({ (try? $0.get()) != nil }) { return transactions.map(\.transaction.hash) }
            guard attempt == 3, case .failure(let refusal)? = fates.first(where: { (try? $0.get()) == nil }) else {
                continue
            }
            throw RPCError(code: refusal.code, message: refusal.message)
        }
        throw .internalError("no cheat code transaction was sent")
    }

    private func inclusion(of hash: Hash32) async throws(RPCError) -> Height {
        let start = ContinuousClock.now
        while true {
            if let place = try reading({ () throws(ChainReadError) in try chain.location(ofTransaction: hash) }),
                place.height <= chain.headHeight, let block = try blocks.block(at: place.height)
            {
                guard try block.receipts()[place.index].succeeded else { throw try refusal(of: place, in: block) }
                return place.height
            }
            try await pause(since: start, for: "a block")
        }
    }

    /// Why the contract did not do it, in its own words.
    private func refusal(of place: TransactionLocation, in block: LoadedBlock) throws(RPCError) -> RPCError {
        var replay = try replay(before: SealedTransaction(block: block, index: place.index))
        let call = try replay.stage.calls(of: replay.message(place.index), limits)
        return .server(RevertReason(call.output).map { "\($0)" } ?? "the chain rejected the cheat code")
    }

    private func pause(since start: ContinuousClock.Instant, for what: String) async throws(RPCError) {
        guard ContinuousClock.now - start < Self.orderPatience, !Task.isCancelled else {
            throw .server(
                "timed out after \(Self.orderPatience.goText) waiting for \(what): check that the chain is live. The "
                    + "cheat code is still pending and takes effect when block production resumes")
        }
        // It fails only where this task is cancelled, which the next turn tells.
        try? await Task.sleep(for: Self.orderInterval)
    }
}
