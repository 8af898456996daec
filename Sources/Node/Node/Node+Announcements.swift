import Chain
import Primitives
import Ranger

// If every node sent each certificate to every peer, the bytes per block would grow with the cube of the council's size.
// Nearly every validator collects the commits by itself, and other nodes get the seals with the block.
extension Node {
    /// Tells peers that a block is sealed.
    mutating func announce(_ certificate: CommitCertificate, to numbers: [PeerNumber]) {
        let isSmall: Bool = certificate.seals.count <= BlockAnnouncement.inlineSealsMax
        send(isSmall ? .sealed(certificate) : .announced(BlockAnnouncement(certificate)), to: numbers)
    }

    /// Requests the seals if they complete a block that is executed here, or show a fork.
    mutating func heard(_ announcement: BlockAnnouncement, from number: PeerNumber) {
        let height: Height = announcement.height
        guard height <= followedHeight || lacksOnlySeals(of: announcement.block, at: height) else {
            return behind(number, of: height)
        }
        // If the request below gets no response, maintenance fetches the block from any peer that has it.
        table.raiseHead(of: number, to: height)
        let isNeeded: Bool =
            height <= followedHeight
            ? recentHash(at: height).map { $0 != announcement.block } ?? false
            : sync.beginCertificateRequest(at: height)
        if isNeeded { send(.getCertificate(height), to: [number]) }
    }

    func lacksOnlySeals(of block: Hash32, at height: Height) -> Bool {
        !runState.isHalted && !isFrozen && height == tail.height + 1 && buffer.executedBlock(block) != nil
    }

    mutating func serveCertificate(at height: Height, to number: PeerNumber) {
        if let certificate = ranger.seals[height]?.certificate { send(.sealed(certificate), to: [number]) }
    }
}
