public import Chain
internal import ChainClient
internal import Configuration
public import Primitives
internal import Synchronization
internal import SystemContracts

// A child that commits to blocks and gives them to nobody cannot be checked. Its parent has them shown, or freezes it.
extension Relay {
    /// Blocks of the parent in which a shown block is looked for. One that was shown earlier is asked for again.
    private static let shownWithin: Height = 1_000

    /// The next block of the child's node, where the child has committed to it and the node does not get it.
    public func missingBlock() async throws(TestnetError) -> Height? {
        let head = try await child.head()
        return gap.height(after: head, committed: try await parent.committedHeight(of: child.id))
    }

    /// A block of the child that somebody has shown on the parent lately; nil where nobody has.
    public func shownBlock(_ height: Height) async throws(TestnetError) -> CertifiedBlock? {
        let topics: [JSONTree] = [
            .array(RegistryCall.shownTopics.map { .string($0.hex) }), .string(UInt256(child.id).hash.hex),
            .string(UInt256(height).hash.hex),
        ]
        let head = try await parent.head()
        var logs: [(topic: Hash32, data: Bytes)] = []
        try await parent.readLogs(
            of: SystemAddress.chainRegistry, topics, in: head - min(head, Self.shownWithin)...head
        ) {
            (found) throws(TestnetError) in
            for log in found {
                guard let topic = log["topics"]?.items?.first?.text.flatMap({ try? Hash32(hex: $0) }),
                    let data = log["data"]
                else { continue }
                logs.append((topic, try ChainEnd.bytes(data)))
            }
            return true
        }
        return RegistryCall.block(in: logs)
    }

    /// Asks the parent for a block that is missing here, and shows it one that somebody else misses.
    func seeToBlocks() async throws(TestnetError) -> String? {
        let registry = SystemAddress.chainRegistry
        guard let open = RegistryCall.demanded(in: try await parent.ask(registry, RegistryCall.demanded(child.id)))
        else {
            guard let height = try await missingBlock(), try await child.proofOfStandstill() == nil,
                try await shownBlock(height) == nil
            else { return nil }
            // What is final cannot be refuted any more, so there is time to ask peers for it.
            let final = try await parent.finalHeight(of: child.id)
            guard final < height || gap.isOld else { return nil }
            try await parent.send(
                RegistryCall.demand(height, of: child.id), to: registry, value: RegistryCall.demandPrice)
            return "chain \(child.id) is withholding checkpointed block \(height): requested it on the parent chain"
        }
        if try await child.head() >= open.height { return try await show(open) }
        let head = try await parent.head()
        guard head > open.since, head - open.since > RegistryCall.demandBlocks else { return nil }
        try await parent.send(RegistryCall.freeze(child.id), to: registry)
        return "block \(open.height) of chain \(child.id) was not published in time: the parent chain froze the chain"
    }

    private func show(_ open: RegistryCall.Demanded) async throws(TestnetError) -> String? {
        let (block, registry) = (try await child.block(at: open.height), SystemAddress.chainRegistry)
        if open.isBlockShown {
            try await parent.send(
                RegistryCall.showTransactions(of: block.block, from: open.transactions, child: child.id), to: registry)
        } else if open.awaited == block.block.hash {
            let council = try await child.council(at: open.height)
            try await parent.send(RegistryCall.show(block, of: child.id, sealedBy: council), to: registry)
        } else {
            try await parent.send(
                RegistryCall.show(try await headers(from: open.awaited, to: open.height), of: child.id), to: registry)
        }
        return
            "block \(open.height) of chain \(child.id) was reported missing: published data for it on the parent chain"
    }

    /// Headers above block `height`, newest first, from the one with hash `first` on.
    private func headers(from first: Hash32, to height: Height) async throws(TestnetError) -> [Header] {
        let answer = try await child.results([RPCRequest("eth_getBlockByHash", .string(first.hex), false)])[0]
        guard let top = answer["number"]?.number.asUInt64, top > height else {
            throw .operation(
                "cannot publish block \(height) of chain \(child.id)",
                reason: "\(child.client.endpoint) does not have the checkpointed block")
        }
        let lowest = max(height + 1, top - min(top, UInt64(RegistryCall.shownHeadersMax) - 1))
        var headers: [Header] = []
        for number in (lowest...top).reversed() { headers.append(try await child.block(at: number).block.header) }
        return headers
    }
}

/// Notices when a node gets no blocks though its chain has more.
public final class BlockGap: Sendable {
    /// A node that catches up gets some all the time. It is less than the time in which a commitment can be refuted.
    private static let patience = Duration.milliseconds(500)
    /// As long as a node may take to find its peers.
    private static let longPatience = Duration.seconds(10)
    private let seen = Mutex<(head: Height, since: ContinuousClock.Instant)>((0, .now))

    public init() {}

    /// Whether nothing has come for long.
    var isOld: Bool { seen.withLock { ContinuousClock.now - $0.since >= Self.longPatience } }

    /// The height that is missing, if nothing has come for a while.
    func height(after head: Height, committed: Height) -> Height? {
        seen.withLock { seen in
            guard head < committed, head == seen.head else {
                seen = (head, .now)
                return nil
            }
            return ContinuousClock.now - seen.since >= Self.patience ? head + 1 : nil
        }
    }
}
