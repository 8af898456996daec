import Chain
import Crypto
import FaultProofs
import Primitives
import SystemContracts
import Validation

/// Carries what a chain and the one below it have to tell each other. Several do so at once, and none knows of another.
struct Courier: Sendable {
    let key: AccountKey
    /// Whether it changes a byte of what it brings, now and then.
    let isClumsy: Bool

    /// A call of a contract on one of the two chains.
    struct Order: Sendable {
        let contract: Address
        var data: Bytes
        var value: UInt256 = 0
    }

    private static let lettersMax = 20

    // MARK: Up

    /// What is to be done on the parent, the most urgent first.
    func ordersAbove(_ parent: Sight, _ child: World) -> [Order] {
        let id = child.genesis.rules.chainID
        guard
            let standing = parent.ask(SystemAddress.chainRegistry, RegistryCall.child(id)).flatMap({
                RegistryCall.standing(in: $0)
            }), !standing.isFrozen
        else { return [] }
        var orders = child.sealedFaults.filter { proof in
            (proof.continuation?.identity(of: child.genesis.identity).genesis ?? child.genesis.hash)
                == standing.identity
        }.map { refutation(of: $0, parent, child) }
        if let commitment = commitment(parent, child) { orders.append(commitment) }
        if let delivery = deliveryUp(parent, child) { orders.append(delivery) }
        return orders
    }

    private func refutation(of proof: FaultProof, _ parent: Sight, _ child: World) -> Order {
        let slot = RegistryCall.slot(ofAnnounced: proof, by: key.address)
        guard !parent.word(slot, of: SystemAddress.chainRegistry).isZero else {
            return Order(
                contract: SystemAddress.chainRegistry, data: RegistryCall.announce(proof, by: key.address))
        }
        let council = child.council(at: proof.height)
        return Order(
            contract: SystemAddress.chainRegistry, data: RegistryCall.refute(child.genesis, proof, judging: council))
    }

    private func commitment(_ parent: Sight, _ child: World) -> Order? {
        let id = child.genesis.rules.chainID
        let last = parent.ask(SystemAddress.chainRegistry, RegistryCall.latest(id))
            .flatMap { RegistryCall.height(in: $0) }
        guard let last, let head = child.oracle.sealedBlocks.last, head.block.number > last else { return nil }
        return Order(
            contract: SystemAddress.chainRegistry,
            data: RegistryCall.commit(head, of: id, sealedBy: child.council(at: head.block.number)))
    }

    private func deliveryUp(_ parent: Sight, _ child: World) -> Order? {
        let (id, above) = (child.genesis.rules.chainID, parent.chain.rules.chainID)
        let final = parent.ask(SystemAddress.chainRegistry, RegistryCall.finalized(id))
            .flatMap { RegistryCall.height(in: $0) }
        guard let final, final > 0 else { return nil }
        let sight = child.sight(through: final)
        let received = parent.letters(to: id).received
        guard sight.head.height == final, sight.letters(to: above).sent > received else { return nil }
        let letters = child.letters(to: above, from: received + 1, through: final, countMax: Self.lettersMax)
        return deliver(letters, after: received, sight, to: id, from: above, sight.head.header.rlp, [])
    }

    // MARK: Down

    /// What is to be done on the child.
    func ordersBelow(_ parent: World, _ child: Sight) -> [Order] {
        let (above, id) = (parent.genesis.rules.chainID, child.chain.rules.chainID)
        let (sight, received) = (parent.sight(), child.letters(to: above).received)
        guard sight.letters(to: id).sent > received, let certificate = sight.head.certificate else { return [] }
        let letters = parent.letters(
            to: id, from: received + 1, through: sight.head.height, countMax: Self.lettersMax)
        let header = CertifiedHeader(header: sight.head.header, certificate: certificate)
        return [
            deliver(
                letters, after: received, sight, to: above, from: id, header.rlp,
                parent.council(at: sight.head.height).rlp)
        ].compactMap(\.self)
    }

    /// - Parameters:
    ///   - source: The id of the chain that has sent them.
    ///   - target: That of the chain that they are for.
    private func deliver(
        _ letters: [Letter], after received: UInt64, _ sight: Sight, to source: UInt64, from target: UInt64,
        _ header: Bytes, _ council: Bytes
    ) -> Order? {
        guard !letters.isEmpty else { return nil }
        let slot = Lane(to: target).slot(ofLetter: received + UInt64(letters.count))
        return Order(
            contract: SystemAddress.mailbox,
            data: MailboxCall.deliver(
                letters, from: source, first: received + 1, header: header, council: council,
                witness: sight.witness(of: SystemAddress.mailbox, [slot])))
    }
}

extension World {
    func council(at height: Height) -> Council {
        let eras = machines.lazy.map(\.disk.eras).max { one, other in
            other.latest.map { one.isOutdated(by: $0) } ?? false
        }
        return origin.council(at: height, in: eras ?? Eras(genesis.identity))
    }

    /// Proofs of honest machines that a quorum has sealed something wrong.
    var sealedFaults: [FaultProof] {
        var known: Set<Hash32> = []
        return machines.filter { !oracle.liars.contains($0.address) }.flatMap(\.disk.proofs)
            .filter { $0.fault.isSealed && known.insert($0.proof.id).inserted }.map(\.proof)
    }
}
