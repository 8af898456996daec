import Blobs
public import Chain
import Crypto
import FaultCatalog
import FaultProofs
import Incidents
public import Node
import Primitives

/// The wrong sidecar that a proposer serves in place of the real one.
struct ForgedSidecar: Sendable {
    /// After this time, the proposer only withholds the real one.
    static let lifetime: Duration = .seconds(60)
    static let keptMax: Int = 8

    let transaction: Hash32
    let sidecar: BlobSidecar
    /// Nil if the proposer does not sign it.
    let statement: BlobStatement?
    let expiry: Duration
    /// The colluders, and the peers that have got it. A peer disconnects its sender each time.
    var spared: Set<Address>
}

// Wrong and withheld blobs. The real blob follows from the block's height and era, and no node stores it until it is
// released. So it stays withheld across restarts and rollbacks, also from JSON-RPC, and can still be released afterwards.
extension ByzantineNode {
    private func injectedSidecar(at height: Height) -> BlobSidecar {
        let seed: Hash32 = keccak256(node.eras.identity(at: height).genesis.bytes + UInt256(height).bigEndianBytes)
        return .constant(seed.word0, version: node.rules.hardfork < .osaka ? .blobProofs : .cellProofs)
    }

    /// Nil if the injection is about something else.
    func blobExecutor(for order: Injection) -> BlobExecutor? {
        guard order.fault.withholdsBlob, let sponsor else { return nil }
        return BlobExecutor(
            sponsor: sponsor, versionedHashes: injectedSidecar(at: order.height).versionedHashes,
            mayDisplaceOthers: !node.isNetworkReplaying)
    }

    /// Prepares the wrong blob of a block that this node has built, if the injection asks for one.
    mutating func forgeSidecar(of block: Block, for order: Injection) {
        guard order.fault == .wrongBlob || order.fault == .unsignedWrongBlob, let transaction = block.transactions.last
        else { return }
        let vote: Vote = .proposal(height: block.number, round: order.round, block: block.hash)
        let real: CommittedBlob = injectedSidecar(at: vote.height).blobs[0]
        var data: Bytes = real.data
        // The seed selects a field element, whose last bit is flipped.
        data[Int(order.seed % UInt64(data.count / 32)) * 32 + 31] ^= 1
        do {
            let wrong: CommittedBlob = try .init(data: data, commitment: real.commitment, proofs: real.proofs)
            let entry: BlobStatement.Entry = .init(versionedHash: real.versionedHash, digest: wrong.digest)
            let forgery: ForgedSidecar = try .init(
                transaction: transaction.hash, sidecar: BlobSidecar([wrong]),
                statement: order.fault == .wrongBlob ? BlobStatement(for: vote, entries: [entry]) : nil,
                expiry: now + ForgedSidecar.lifetime, spared: Set(orders.record(of: order)?.culprits ?? []))
            forgedSidecars = (forgedSidecars + [forgery]).suffix(ForgedSidecar.keptMax)
        } catch {
            preconditionFailure("a flipped bit has changed the size of a blob: \(error)")
        }
    }

    /// Replaces the honest node's answer that it lacks a sidecar. Returns whether it does.
    mutating func servesForgery(inPlaceOf message: Message, to numbers: [PeerNumber]) -> Bool {
        guard case .sidecars(.absent(let transaction, _)) = message,
            let index = forgedSidecars.lastIndex(where: { $0.transaction == transaction }),
            let asker = numbers.first.flatMap(peer), forgedSidecars[index].spared.insert(asker.address).inserted
        else { return false }
        if let statement = forgedSidecars[index].statement { perform(.attest(statement, to: numbers)) }
        send(.sidecars(.response(transaction: transaction, forgedSidecars[index].sidecar)), to: numbers)
        return true
    }

    /// The real sidecars that injections have kept out of sealed blocks. Rangers get them from the validators.
    public var withheldSidecars: [OfferedSidecar] {
        guard !node.isRanger else { return [] }
        return node.missingSidecars.compactMap { missing in
            let sidecar: BlobSidecar = injectedSidecar(at: missing.height)
            guard sidecar.versionedHashes == missing.versionedHashes else { return nil }
            return OfferedSidecar(
                sidecar: sidecar, transaction: missing.transaction, versionedHashes: missing.versionedHashes, peer: nil)
        }
    }

    /// The real sidecars that injections have kept out of these blocks. Call it before the node leaves their era.
    public func sidecarsWithheld(from blocks: [Block]) -> [OfferedSidecar] {
        blocks.compactMap { (block: Block) -> OfferedSidecar? in
            // The recipient identifies a transaction of `BlobExecutor` without computing a commitment.
            guard let transaction = block.transactions.last, let hash = transaction.blobVersionedHashes.first,
                transaction.to == Address(lastBytesOf: hash)
            else { return nil }
            if case .held = node.sidecarStatus(of: transaction, at: block.number) { return nil }
            let sidecar: BlobSidecar = injectedSidecar(at: block.number)
            guard sidecar.versionedHashes == transaction.blobVersionedHashes else { return nil }
            return OfferedSidecar(
                sidecar: sidecar, transaction: transaction.hash, versionedHashes: sidecar.versionedHashes, peer: nil)
        }
    }

    mutating func releaseBlobs() {
        for offer in withheldSidecars {
            forgedSidecars.removeAll { $0.transaction == offer.transaction }
            perform(.sidecar(.accept(offer)))
        }
    }
}
