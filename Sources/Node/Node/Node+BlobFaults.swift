import Blobs
import Primitives

extension Node {
    /// A peer has sent a sidecar that is invalid, or is not that of the transaction. Other peers are asked next.
    mutating func refuse(_ sidecar: BlobSidecar, of transaction: Hash32, from peer: PeerNumber, because why: String) {
        penalise(peer, because: "sent an invalid sidecar for transaction \(transaction): \(why)")
    }
}
