import FaultProofs
import Primitives

/// The proofs that a node offers to its peers, and which of them each has confirmed. `FaultDesk` limits their number.
struct PublishedProofs: Sendable {
    typealias Entry = (proof: FaultProof, fault: ProvenFault)

    /// A request gets no further proof once its answer has this size.
    private static let answerBytesMax: Int = 4 << 20

    private struct Link: Sendable {
        var confirmed: Set<Hash32> = []
        var mayRequest: Bool = false
    }

    private var entries: [Hash32: Entry] = [:]
    /// Proofs against the sealed chain come first, because they halt their receiver.
    private(set) var ids: [Hash32] = []
    private var links: [PeerNumber: Link] = [:]

    subscript(id: Hash32) -> FaultProof? { entries[id]?.proof }

    mutating func add(_ proof: FaultProof, showing fault: ProvenFault) {
        guard entries.updateValue((proof, fault), forKey: proof.id) == nil else { return }
        ids.insert(proof.id, at: fault.isSealed ? 0 : ids.count)
    }

    mutating func remove(_ id: Hash32) {
        entries[id] = nil
        ids.removeAll { $0 == id }
        for peer in links.keys.sorted() { links[peer]?.confirmed.remove(id) }
    }

    mutating func keep(only peers: [PeerNumber]) { links = links.filter { peers.contains($0.key) } }

    /// Empty if the peer has confirmed all.
    mutating func offer(to peer: PeerNumber) -> [Hash32] {
        let confirmed: Set<Hash32> = links[peer]?.confirmed ?? []
        guard confirmed.count < ids.count else { return [] }
        links[peer, default: Link()].mayRequest = true
        return Array(ids.lazy.filter { !confirmed.contains($0) }.prefix(EvidenceMessage.offeredMax))
    }

    /// A peer gets one answer for each offer.
    mutating func answer(_ peer: PeerNumber, wanted: [Hash32], known: [Hash32]) -> [Entry] {
        for id in known where entries[id] != nil { links[peer]?.confirmed.insert(id) }
        guard !wanted.isEmpty, links[peer]?.mayRequest == true else { return [] }
        links[peer]?.mayRequest = false
        var (answer, bytes): ([Entry], Int) = ([], 0)
        for entry in wanted.compactMap({ entries[$0] }) where bytes < Self.answerBytesMax {
            answer.append(entry)
            bytes += entry.proof.rlp.count
        }
        return answer
    }
}
