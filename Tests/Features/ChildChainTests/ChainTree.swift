import Chain
import ChildChainContracts
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

/// A root, its child and a grandchild with the `chainTree` amendment, and a user who relays by hand.
struct ChainTree {
    /// It receives all messages, and has no balance at first.
    static let user = Address(Bytes(repeating: 0xab, count: 20))
    static let bond = 100 * SampleChain.klay

    let recoveryKey = NodeKey()
    var chains: [SampleChain]

    struct Message {
        let letter: Letter
        let number: UInt64
    }

    /// - Parameter amendments: Further ones of the root.
    init(amendments: [FeatureEntry] = []) throws {
        let key = recoveryKey.publicKey
        let root = try SampleChain(changingRules: {
            ($0.canHaveChildren, $0.features) = (true, [ChainTreeRules(recoveryKey: key, root: nil).entry])
            $0.features += amendments
        })
        let known = ChainTreeRules.Root(genesis: root.genesis.hash, era: 0, recoveryKey: key)
        chains = [root]
        for id: UInt64 in [7_777, 8_888] {
            let terms = ParentTerms(
                chainID: SampleChain.chainID, identity: root.genesis.hash, council: root.genesis.council.hash,
                committeeSizeMax: UInt64(root.rules.committeeSizeMax), line: chains.dropFirst().map(\.rules.chainID))
            let child = try SampleChain(changingRules: {
                ($0.chainID, $0.parent, $0.canHaveChildren) = (id, terms, true)
                $0.features = [ChainTreeRules(recoveryKey: key, root: known).entry]
            })
            let register = RegistryCall.register(child.genesis, window: 1)
            try #require(try chains[chains.count - 1].call(SystemAddress.chainRegistry, register, value: Self.bond))
            chains.append(child)
        }
    }

    func id(_ index: Int) -> UInt64 { chains[index].rules.chainID }

    mutating func send(_ klay: UInt64, from source: Int, to target: Int) throws -> Message {
        let (value, lane) = (UInt256(klay) * SampleChain.klay, Lane(to: id(target)))
        let data = MailboxCall.send(to: lane.chain, Self.user, gas: 0)
        try #require(try chains[source].call(SystemAddress.mailbox, data, value: value))
        var number: UInt64 = 1
        while try !chains[source].ledger.storage(SystemAddress.mailbox, lane.slot(ofLetter: number + 1)).isZero {
            number += 1
        }
        let letter = Letter(from: chains[source].accountKeys[0].address, to: Self.user, value: value)
        return Message(letter: letter, number: number)
    }

    /// Submits a checkpoint for the head of a chain, and lets its challenge period pass.
    mutating func finalize(_ index: Int) throws {
        let block = CertifiedBlock(block: chains[index].head, certificate: try chains[index].sealedHead.certificate)
        let data = RegistryCall.commit(block, of: id(index), sealedBy: chains[index].genesis.council)
        try #require(try chains[index - 1].call(SystemAddress.chainRegistry, data))
        for _ in 0..<2 { try chains[index - 1].grow() }
    }

    /// Delivers a message by the head of its source, which must be final unless it is the root.
    mutating func deliver(_ message: Message, from source: Int, to target: Int, header: Bytes? = nil) throws -> Bool {
        let slot = Lane(to: id(target)).slot(ofLetter: message.number)
        var witness = try chains[source].witness(of: SystemAddress.mailbox, [slot])
        var own = source == 0 ? try chains[0].sealedHead.rlp : chains[source].head.header.rlp
        if source == 1, target == 2 {
            own = HeaderLine(top: try chains[0].sealedHead, below: [chains[1].head.header]).rlp
            witness += try checkpointWitness(of: 1)
        }
        let data = MailboxCall.deliver(
            [message.letter], from: id(source), first: message.number, header: header ?? own,
            council: chains[0].genesis.council.rlp, witness: witness)
        return try chains[target].call(SystemAddress.mailbox, data)
    }

    mutating func deposit(_ klay: UInt64, from source: Int, to target: Int) throws {
        let message = try send(klay, from: source, to: target)
        if source > 0 { try finalize(source) }
        try #require(try deliver(message, from: source, to: target))
    }

    func checkpointWitness(of index: Int) throws -> [Bytes] {
        let (parent, terms) = (chains[index - 1], RegistryCall.termsSlot(of: id(index)))
        let word = try parent.ledger.storage(SystemAddress.chainRegistry, terms)
        let slots = RegistryCall.commitmentSlots(of: id(index), by: word).flatMap { [$0.block, $0.heights] }
        return try parent.witness(of: SystemAddress.chainRegistry, [terms] + slots)
    }

    /// The whole council of a chain forges its next block, and is refuted.
    mutating func freeze(_ index: Int) throws {
        let child = chains[index]
        let proof = try child.forgery(seats: [0, 1, 2, 3]).proof
        let reporter = chains[index - 1].accountKeys[0].address
        for data in [
            RegistryCall.announce(proof, by: reporter),
            RegistryCall.refute(child.genesis, proof, judging: child.genesis.council),
        ] {
            try #require(try chains[index - 1].call(SystemAddress.chainRegistry, data))
        }
    }
}
