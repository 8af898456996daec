import ABI
import Chain
package import ChainAccess
import ChildChainAgents
import ChildChainContracts
package import Primitives
import ShardContracts

/// Plans the deliveries from one shard to the ranger's own.
struct LaneRelayer: Sendable {
    let duty: Relayer.Duty
    private let source: UInt8
    private let target: ShardIdentity
    /// The root's height at which there was nothing to do.
    private var idleAt: Height?
    /// The source's final block whose messages had all arrived. If a rollback undoes that, the source's next checkpoint
    /// shows it: even an idle shard submits one every few blocks.
    private var drainedAt: Height?
    /// The count of received messages while more were waiting, and the root's height since which it has not changed.
    private var backlog: (received: UInt64, since: Height)?

    /// Whether a final block of the source may have messages that have not arrived.
    private(set) var isBehind: Bool = false

    /// Blocks of the root without progress, after which the next ranger takes a lane over.
    static let takeoverBlocks: Height = 3
    /// For the headers and their seals.
    static let baseGas: Gas = 1_000_000
    /// With the witness, they stay below the limits of a shard's transaction.
    private static let (bytesMax, gasMax): (Int, Gas) = (72 << 10, 12_000_000)

    init(from source: UInt8, to target: ShardIdentity, duty: Relayer.Duty) {
        (self.source, self.target, self.duty) = (source, target, duty)
    }

    /// - Parameter rank: How many rangers come before this one.
    mutating func plan(
        on chains: ChainLineage<some ChainView>, source view: (some ChainView)?, rootHeight: Height, rank: Int
    ) async throws(ChainError) -> RelayAction? {
        guard idleAt != rootHeight else { return nil }
        let isWatched: Bool =
            rank == 0 || backlog != nil || idleAt.map { rootHeight >= $0 + 2 || rootHeight < $0 } ?? true
        guard isWatched else { return nil }
        let (id, own) = (target.rules.chainID(ofShard: source), chains.child)
        guard let view else { throw .unavailable(reason: "no node of shard \(source) is known") }
        let final: Height = try await chains.root.finalShardBlock(of: id, at: rootHeight).height
        defer { isBehind = final > 0 && final != drainedAt }
        // Its node may lag behind the one that has endorsed.
        guard final > 0, final != drainedAt, try await view.height() >= final else {
            (idleAt, backlog) = (rootHeight, nil)
            return nil
        }
        let received: UInt64 = try await own.messageCounts(with: id).received
        guard try await view.messageCounts(with: own.chainID, at: .height(final)).sent > received else {
            (idleAt, backlog, drainedAt) = (rootHeight, nil, final)
            return nil
        }
        if backlog?.received != received { backlog = (received, rootHeight) }
        guard rootHeight >= (backlog?.since ?? 0) + Height(rank) * Self.takeoverBlocks else {
            idleAt = rootHeight
            return nil
        }
        return try await delivery(from: received + 1, of: view, at: final, on: chains, rootHeight: rootHeight)
    }

    private func delivery(
        from first: UInt64, of view: some ChainView, at final: Height, on chains: ChainLineage<some ChainView>,
        rootHeight: Height
    ) async throws(ChainError) -> RelayAction? {
        var (messages, bytes, gas): ([Bytes], Int, Gas) = ([], 0, 0)
        for letter in try await view.messages(
            to: chains.child.chainID, from: first, countMax: MailboxCall.lettersMax, through: final)
        {
            let encoded: Bytes = letter.rlp
            // The ABI adds an offset, a length and padding.
            let (size, cost) = (encoded.count + 96, letter.gas + ShardMessage.frameGas + 40 * Gas(encoded.count + 96))
            guard messages.isEmpty || (bytes + size <= Self.bytesMax && gas + cost <= Self.gasMax) else { break }
            (bytes, gas) = (bytes + size, gas + cost)
            messages.append(encoded)
        }
        guard !messages.isEmpty else { return nil }
        let header: Header = try await view.sealedBlock(at: final).block.header
        let (top, council) = try await chains.root.certifiedHeader(at: rootHeight)
        let slot: UInt256 = Lane(to: chains.child.chainID).slot(ofLetter: first + UInt64(messages.count) - 1)
        let witness: [Bytes] =
            try await chains.root.checkpointWitness(for: header.hash, of: view.chainID, at: rootHeight)
            + view.witness(of: SystemAddress.mailbox, [slot], at: final)
        let line: Bytes = HeaderLine(top: top, below: [header]).rlp
        let call = ContractCall(
            ShardABI.deliver, (source, first, line, council.rlp, witness, messages), to: SystemAddress.shards)
        gas += Self.baseGas + 40 * Gas(call.data.count - min(bytes, call.data.count))
        return RelayAction(duty: duty, position: first, call: call, gasLimit: gas, logLine: nil)
    }
}

extension ChainView {
    /// A shard's last block that is final after block `height` of its root. Block 0 while it is not registered.
    package func finalShardBlock(
        of id: UInt64, at height: Height
    ) async throws(ChainError) -> (height: Height, hash: Hash32) {
        do throws(ChainError) {
            let (final, hash, _) = try await read(
                RegistryABI.finalized, id, of: SystemAddress.chainRegistry, at: .height(height))
            return (final, hash)
        } catch {
            guard error.rejection == .reverted else { throw error }
            return (0, .zero)
        }
    }
}
