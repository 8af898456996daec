import Blobs
import Chain
import Consensus
import Crypto
import FaultProofs
public import Health
import Primitives
import Ranger

// Wrong and withheld blobs (faults.md).
extension Node {
    // MARK: Wrong blobs

    /// Has the host sign the digests of the verified blobs of this node's proposal. They arrive before the proposal does.
    mutating func attestBlobs(of proposal: Proposal) {
        guard proposal.block.header.blobGasUsed > 0 else { return }
        let held: [HeldSidecar] = proposal.block.transactions.compactMap { sidecars.index.held[$0.hash] }
        let entries: [BlobStatement.Entry] = held.flatMap { zip($0.versionedHashes, $0.digests) }.map {
            BlobStatement.Entry(versionedHash: $0, digest: $1)
        }
        guard !entries.isEmpty else { return }
        emit(.attest(BlobStatement(for: proposal.vote.vote, entries: entries), to: table.numbers))
    }

    /// A peer has sent a sidecar that is invalid, or is not that of the transaction. Other peers are asked next.
    mutating func refuse(_ offer: OfferedSidecar, from number: PeerNumber, because error: SidecarError) {
        let evidence: [BlobEvidence] = sidecars.watch.evidence(against: offer.sidecar, error).filter {
            isGenuine($0.attestation)
        }
        for one in evidence { verifyOwn(FaultProof(.blob(one))) }
        // A convicted validator stays connected, as it does after an invalid proposal.
        guard let sender = table[number]?.address, !evidence.contains(where: { $0.attestation.validator == sender })
        else { return }
        let proposed: Hash32? = sidecars.awaited.flatMap {
            $0.transactions.contains(offer.transaction) ? $0.block : nil
        }
        note(.blobs(.rejected(from: sender, block: sidecars.index.inclusions[offer.transaction]?.block ?? proposed)))
        penalise(number, because: "sent an invalid sidecar for transaction \(offer.transaction): \(error)")
    }

    private func isGenuine(_ attestation: BlobAttestation) -> Bool {
        let statement: BlobStatement = attestation.statement
        guard let member = councils.council(at: statement.height).member(attestation.validator) else { return false }
        return scheme.verify(
            attestation.signature, of: statement.digest(chain: identity(at: statement.height)), by: member.publicKey)
    }

    // MARK: Withheld blobs

    /// Oldest first. It follows an arrival, an expiry or a rollback at once.
    public var unavailableBlobs: [UnavailableBlobs] {
        var blocks: [UnavailableBlobs] = []
        for missing in neededSidecars where sidecars.watch.isUnavailable(missing) {
            if blocks.last?.block != missing.block {
                blocks.append(UnavailableBlobs(height: missing.height, block: missing.block, versionedHashes: []))
            }
            blocks[blocks.count - 1].versionedHashes += missing.versionedHashes
        }
        return blocks
    }

    /// Whether it has lacked a blob since its start, or for longer than a new block explains.
    public var isFetchingBlobs: Bool {
        neededSidecars.contains { $0.since < SidecarFetch.timeout || now - $0.since >= SidecarFetch.timeout }
    }

    /// Nobody needs the blobs of a block that is proven invalid, or of its successors.
    private var neededSidecars: [MissingSidecar] {
        missingSidecars.filter { $0.height < ranger.frozen?.height ?? .max }
    }

    /// Logs the blocks whose blobs have become unavailable, or have arrived.
    mutating func reviewAvailability() {
        guard !sidecars.fetches.isEmpty || !sidecars.watch.delays.isEmpty else { return }
        let old: BlobWatch = sidecars.watch
        let hasPeers: Bool = table.peers.contains { $0.hello != nil && isOfOurEra($0) }
        let isAlone: Bool = !hasPeers && !isRanger && council(at: tail.height + 1).members.count == 1
        sidecars.watch.delays = [:]
        for missing in neededSidecars where missing.askedAll || isAlone || old.isUnavailable(missing) {
            var delay: BlobWatch.Delay = old.delay(of: missing) ?? .init(block: missing.block, since: now)
            // A node that is cut off or executing earlier blocks has not given its peers a fair chance.
            delay.advance(
                to: now, failedPasses: sidecars.fetches[missing.transaction]?.failedPasses ?? 0,
                canJudge: isAlone || hasPeers && sync.next == nil)
            sidecars.watch.delays[missing.transaction] = delay
        }
        sidecars.watch.logged = unavailableBlobs
        let (before, after): (Set<Hash32>, Set<Hash32>) = (
            Set(old.logged.map(\.block)), Set(sidecars.watch.logged.map(\.block))
        )
        for new in sidecars.watch.logged where !before.contains(new.block) {
            note(.blobs(.unavailable(height: new.height, block: new.block)))
        }
        for ended in old.logged where !after.contains(ended.block) {
            let included: [BlobInclusion] = sidecars.index.order.filter { $0.block == ended.block && $0.isRequired }
            guard !included.isEmpty, included.allSatisfy({ sidecars.holds($0.transaction) }) else { continue }
            note(.blobs(.arrived(height: ended.height, block: ended.block)))
        }
    }
}
