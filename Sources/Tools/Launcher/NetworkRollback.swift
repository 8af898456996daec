internal import ChainClient
internal import Configuration
internal import JSON
public import Primitives

/// Takes a running network back to a block of its past, from which all nodes go on together.
public struct NetworkRollback: Sendable {
    private let network: LocalNetwork

    public init(_ network: LocalNetwork) {
        self.network = network
    }

    /// What keeps honest nodes from following the chain, and who signed that.
    public struct Fault: Sendable {
        /// "block 42 was sealed, but its balances do not follow from its transactions".
        public let reason: String
        public let lastGood: Height
        /// Proven to have signed it, in the network's order.
        public let signers: [NodeRecord]
        /// Whether the council would be empty without them.
        public let areAllMembers: Bool
    }

    /// What has come of it.
    public struct Outcome: Sendable {
        /// The last block that stayed.
        public let height: Height
        /// From the command until every running node had the block after it.
        public let duration: Duration
        /// Transactions of the blocks that were left, and how many of them wait for a block again or are in one.
        public let transactions: (left: Int, kept: Int)
        /// The running nodes that have not confirmed the rollback, such as those behind a partition.
        public let lagging: [String]
    }

    /// Nodes have so long to make the next block.
    private static let deadline = Duration.seconds(30)
    private static let interval = Duration.milliseconds(20)
    /// Transactions of left blocks that are looked after.
    private static let transactionsMax = 4_096

    /// Why nodes have stopped; nil where none has. Of several faults the lowest counts.
    public func fault() async -> Fault? {
        let reader = StatusReader(network)
        let statuses = await reader.read()
        reader.close()
        let stopped = statuses.compactMap { status in status.stopped.map { (status.node, $0) } }
        guard let (node, stop) = stopped.min(by: { $0.1.lastGoodHeight < $1.1.lastGoodHeight }) else { return nil }
        let client = network.client(node)
        defer { client.close() }
        let signers = (try? await client.call("council_status"))?["stopped"]?["signers"]?.items ?? []
        let addresses = signers.compactMap(\.address)
        let members = (try? await client.call("istanbul_getValidators"))?.items?.compactMap(\.address) ?? []
        return Fault(
            reason: stop.reason, lastGood: stop.lastGoodHeight,
            signers: network.record.nodes.filter { addresses.contains($0.address) },
            areAllMembers: !members.isEmpty && members.allSatisfy(addresses.contains))
    }

    /// The command that recovers this network; nil if no node has halted because of a fault, and for a child chain,
    /// whose parent decides.
    public func recoveryAdvice() async -> String? {
        guard network.parentNode == nil, let fault = await fault() else { return nil }
        return fault.recoveryAdvice(command: network.command)
    }

    /// - Throws: Where it is the chain above that decides.
    public func requireOwnDecision() throws(TestnetError) {
        guard network.parentNode != nil else { return }
        throw .operation(
            "a child chain cannot roll back on its own",
            reason:
                "its parent chain would reject its checkpoints. After an invalid block the parent chain orders the "
                + "rollback; `status` on the parent chain shows its progress")
    }

    /// Goes on from block `height`, and returns once all running nodes have the next one.
    ///
    /// - Parameters:
    ///   - guilty: Who loses its seat in the council.
    ///   - keepsTransactions: Whether what the left blocks held waits for a block again.
    public func rollBack(
        from height: Height, without guilty: [NodeRecord] = [], keepsTransactions: Bool
    ) async throws(TestnetError) -> Outcome {
        let start = ContinuousClock.now
        try requireOwnDecision()
        let running = network.record.nodes.filter { network.isRunning($0) }
        guard let guide = running.first(where: { !guilty.contains($0) }) ?? running.first else {
            throw .operation(
                "cannot roll back", reason: "no node is running; start the network with \(network.command("up"))")
        }
        let left = keepsTransactions ? await transactions(above: height, of: running) : []
        let client = network.client(guide, timeout: Self.deadline)
        defer { client.close() }
        let order: JSONTree = [
            "block": .string(height.quantity), "keepTransactions": .bool(keepsTransactions),
            "without": .array(guilty.map { .string($0.address.hex) }),
        ]
        do throws(RPCClientError) {
            _ = try await client.call("testnet_goOn", order)
        } catch .refused(let refusal) where refusal.code == RPCRefusal.unknownMethod {
            throw .operation(
                "this network cannot roll back",
                reason:
                    "its nodes have no key to sign a recovery record. Run \(network.command("down")) and "
                    + "\(network.command("up")) to create one; this requires that the manifest allows fault injection")
        } catch {
            throw .unanswered(node: guide.name, error)
        }
        // All are back by now. Where blocks come by themselves, the next one shows that the council works.
        let isDue = NodeStatus.awaited((try? await client.call("council_status")) ?? .null) == nil
        if isDue {
            _ = try await together(running) { node throws(TestnetError) in try await wait(for: node, above: height) }
        }
        let duration = ContinuousClock.now - start
        var kept = 0
        for hash in left where (try? await client.call("eth_getTransactionByHash", hash))?.isNull == false { kept += 1 }
        let record: JSONTree? = await recoveryRecord(of: guide)
        let records: [JSONTree?] = try await together(running) { await recoveryRecord(of: $0) }
        let lagging: [String] = zip(running, records).filter { $1 == nil || $1 != record }.map(\.0.name)
        return Outcome(height: height, duration: duration, transactions: (left.count, kept), lagging: lagging)
    }

    /// Nil if the node does not respond.
    private func recoveryRecord(of node: NodeRecord) async -> JSONTree? {
        let client: RPCClient = network.client(node)
        defer { client.close() }
        return try? await client.call("council_decision", "pending")
    }

    private func wait(for node: NodeRecord, above height: Height) async throws(TestnetError) {
        let client = network.client(node)
        defer { client.close() }
        try await network.wait(
            within: Self.deadline, every: Self.interval,
            orSay: "\(node.name) has no block above \(height) after \(Self.deadline.text)",
            "see \(network.command("status"))"
        ) { () async throws(TestnetError) in (try? await client.height()) ?? 0 > height }
    }

    /// Hashes of the transactions in the blocks above `height`, by the node that has most of them.
    private func transactions(above height: Height, of nodes: [NodeRecord]) async -> [JSONTree] {
        var found: [JSONTree] = []
        for node in nodes {
            let client = network.client(node)
            defer { client.close() }
            let head = (try? await client.height()) ?? 0
            var hashes: [JSONTree] = []
            var number = height + 1
            while number <= head, hashes.count < Self.transactionsMax {
                let block = try? await client.call(
                    "eth_getBlockByNumber", .string("0x" + String(number, radix: 16)), false)
                hashes += block?["transactions"]?.items ?? []
                number = max(number, block?["runEnd"]?.unsigned ?? 0) + 1
            }
            if hashes.count > found.count { found = hashes }
        }
        return found
    }
}

extension NetworkRollback.Fault {
    /// - Parameter command: Turns arguments into a command that the user can paste.
    func recoveryAdvice(command: (String) -> String) -> String {
        let (start, keep) = ("To roll back to block \(lastGood)", command("recover --keep"))
        guard !areAllMembers else { return "\(start), run \(keep). All validators are guilty, so none can be removed." }
        guard !signers.isEmpty else { return "\(start), run \(command("recover"))." }
        return "\(start) and remove \(signers.map(\.name).enumeration) from the council, run \(command("recover")).\n"
            + "To roll back and keep all validators, run \(keep)."
    }
}
