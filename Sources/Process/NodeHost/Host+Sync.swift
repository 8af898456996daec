import Chain
import Crypto
import NIOCore
import Node
import Primitives
import Storage

// Blocks that were asked for pass by the crew first, which checks their signatures while earlier ones are executed. It decides
// nothing: the node checks all as ever, and finds the answers remembered.
extension Host {
    /// The seals of one answer, by the largest committee.
    static let rememberedSignatures: Int = 24 * Message.blocksMax

    func receive(_ frame: Bytes, from number: PeerNumber) {
        // The frame is checked first, because the call on the node copies its whole state.
        if !isLookingAhead, Message.holdsBlocks(frame), node.awaitsBlocks(from: number) {
            return lookAhead(at: frame, from: number)
        }
        if let last = lastRecoveryMessage, last.frame == frame { return handle(.heard(last.message, from: number)) }
        // The node penalizes the sender of a frame that is no message.
        guard let message = try? Message(decoding: frame) else { return handle(.received(frame, from: number)) }
        if case .decisions(_, areAll: false) = message { lastRecoveryMessage = (frame, message) }
        switch message {
        // These are handled before the node could check their sender.
        case .snapshotHold where !node.permits(message, from: number),
            .injectionRetry where !node.permits(message, from: number):
            break
        case .snapshotHold(let height, let era): receive(SnapshotHold(height: height, era: era))
        case .position(let json): receivePosition(json, from: number)
        default: handle(.heard(message, from: number))
        }
        if case .hello = message { announceSnapshotHold(to: number) }
    }

    private func lookAhead(at frame: Bytes, from number: PeerNumber) {
        isLookingAhead = true
        let (council, eras, scheme) = (node.council(at: node.tail.height + 1), node.eras, node.scheme)
        crew.run {
            let message = try? Message(decoding: frame)
            if case .blocks(let blocks) = message {
                _ = blocks.allSatisfy { $0.checkSignatures(by: council, eras, scheme) }
            }
            self.loop.execute {
                self.assumeIsolated { host in
                    host.isLookingAhead = false
                    // Blocks that the chain has left meanwhile are no fault of the peer's.
                    guard host.node.eras.identity == eras.identity else { return }
                    host.handle(message.map { .heard($0, from: number) } ?? .received(frame, from: number))
                }
            }
        }
    }
}

extension CertifiedBlock {
    /// - Returns: Whether the next block is worth a look: the first forged seal ends the work.
    fileprivate func checkSignatures(by council: Council, _ eras: Eras, _ scheme: P256) -> Bool {
        let digest = certificate.commit.digest(chain: eras.identity(at: block.number))
        for seal in certificate.seals {
            guard let key = council.member(seal.validator)?.publicKey else { continue }
            guard scheme.verify(seal.signature, of: digest, by: key) else { return false }
        }
        // Larger blocks get all cores when their turn comes.
        if block.transactions.count < ValidationRequest.signaturesMin {
            for transaction in block.transactions { _ = try? transaction.recoverSender() }
        }
        return true
    }
}
