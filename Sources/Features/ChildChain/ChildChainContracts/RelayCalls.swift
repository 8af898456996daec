import ABI
public import Chain
import Crypto
public import FaultProofs
import NativeCalls
public import Primitives

/// What people call the registry of chains below with.
public enum RegistryCall {
    /// - Parameters:
    ///   - window: Blocks of the parent after which a commitment is final.
    ///   - rangers: The accounts that may endorse checkpoints. Only a parent with `chainTree` accepts any.
    public static func register(_ genesis: Genesis, window: UInt64, rangers: [Address] = []) -> Bytes {
        rangers.isEmpty
            ? RegistryABI.register.data((genesis.rlp, window))
            : RegistryABI.registerWithRangers.data((genesis.rlp, window, rangers))
    }

    /// - Parameter council: The one that has sealed the block.
    public static func commit(_ block: CertifiedBlock, of child: UInt64, sealedBy council: Council) -> Bytes {
        RegistryABI.commit.data(
            (
                child, CertifiedHeader(header: block.block.header, certificate: block.certificate).rlp,
                block.block.extension.rlp, council.rlp
            ))
    }

    /// Asks for the last block that a child has committed to.
    public static func latest(_ child: UInt64) -> Bytes { RegistryABI.latest.data(child) }
    /// Asks for the last one that is final.
    public static func finalized(_ child: UInt64) -> Bytes { RegistryABI.finalized.data(child) }

    /// Says that the caller has a proof, before anybody sees it.
    public static func announce(_ proof: FaultProof, by finder: Address) -> Bytes { announce(proof.id, by: finder) }

    /// - Parameter id: Of the proof, or of its staged form.
    public static func announce(_ id: Hash32, by finder: Address) -> Bytes {
        RegistryABI.announce.data(RangerCommitment.hash(of: id, by: finder))
    }

    /// Where the registry keeps in which block that came.
    public static func slot(ofAnnounced id: Hash32, by finder: Address) -> UInt256 {
        RangerCommitment.slot(of: finder, RangerCommitment.hash(of: id, by: finder))
    }

    /// - Parameter council: The one that sealed the height at fault.
    public static func refute(_ child: Genesis, _ proof: FaultProof, judging council: Council) -> Bytes {
        RegistryABI.refute.data((child.rules.chainID, child.rlp, proof.rlp, council.rlp))
    }

    /// Where the registry keeps the terms of a child.
    public static func termsSlot(of child: UInt64) -> UInt256 { ChildChain.slot(.terms, of: child) }

    public static func bondSlots(of child: UInt64) -> (owner: UInt256, bond: UInt256) {
        (ChildChain.slot(.owner, of: child), ChildChain.slot(.bond, of: child))
    }

    /// Where it keeps the commitments of a child, newest first: the blocks, and their heights.
    ///
    /// - Parameter terms: What stands in `termsSlot`.
    public static func commitmentSlots(
        of child: UInt64, by terms: UInt256
    ) -> [(block: UInt256, heights: UInt256)] {
        ChildChain.commitmentSlots(of: child, by: terms)
    }

    /// The blocks of refuted checkpoints that the registry would still accept as final, newest first.
    ///
    /// Without the `chainTree` amendment a refutation leaves them in the ring. Once that has wrapped, they count as its
    /// oldest entries until later checkpoints overwrite them.
    ///
    /// - Parameter storage: Reads a slot of the registry.
    public static func refutedCheckpoints<Failure>(
        of child: UInt64, storage: (UInt256) throws(Failure) -> UInt256
    ) throws(Failure) -> [Height] {
        let heights = try commitmentSlots(of: child, by: storage(termsSlot(of: child))).map { slots throws(Failure) in
            try storage(slots.heights).truncatedToUInt64
        }
        // From the newest to the oldest, the heights of valid checkpoints fall.
        return zip(heights, heights.dropFirst()).drop { $0 > $1 }.map(\.1).filter { $0 > 0 }
    }

    /// Asks for the chain ids of all children, up to a thousand.
    public static let children = RegistryABI.children.data(UInt64(0))

    public static func chainIDs(in answer: Bytes) -> [UInt64] {
        (try? RegistryABI.children.decode(answer)) ?? []
    }

    public static func close(_ child: UInt64) -> Bytes { RegistryABI.close.data(child) }

    public static func child(_ id: UInt64) -> Bytes { RegistryABI.child.data(id) }

    /// What the registry says of a child.
    public struct Standing: Hashable, Sendable {
        /// In peb.
        public let bond: UInt256
        /// How often it was sent back.
        public let era: UInt64
        /// What votes of its era are signed for.
        public let identity: Hash32
        public let isFrozen: Bool
    }

    /// What `child` answers; nil where that is something else.
    public static func standing(in answer: Bytes) -> Standing? {
        guard let (_, bond, _, era, identity, isFrozen) = try? RegistryABI.child.decode(answer)
        else { return nil }
        return Standing(bond: bond, era: era, identity: identity, isFrozen: isFrozen)
    }

    /// By which logs the registry tells how a child that had sealed something wrong goes on.
    public static let wentBackTopic = ChainRegistry.rolledBack.topic

    /// What the registry has decided about a child that had sealed something wrong.
    public struct Verdict: Hashable, Sendable {
        /// Who had sealed it.
        public let guilty: [Address]
        /// In peb: half of what they had at stake.
        public let toFinder: UInt256
        /// How the child goes on.
        public let recovery: RecoveryRecord
    }

    /// What the data of such a log says; nil where that is something else.
    public static func verdict(in data: Bytes) -> Verdict? {
        guard let (_, _, _, guilty, reward, encoded) = try? ChainRegistry.rolledBack.decode(data: data),
            let recovery = try? RecoveryRecord(rlp: encoded)
        else { return nil }
        return Verdict(guilty: guilty, toFinder: reward, recovery: recovery)
    }

    /// The height that either names; nil where the answer is none.
    public static func height(in answer: Bytes) -> Height? { try? RegistryABI.latest.decode(answer).0 }
}

/// What people call the mailbox with.
public enum MailboxCall {
    public static func send(to chain: UInt64, _ account: Address, gas: Gas, _ data: Bytes = []) -> Bytes {
        MailboxABI.send.data((chain, account, gas, data))
    }

    /// Letters that one call may bring.
    public static let lettersMax = Mailbox.deliveredMax
    /// The most that the mailbox spends on a message besides its call, which it does if the message goes back.
    public static let frameGasMax: Gas = Mailbox.frameGas

    /// - Parameters:
    ///   - first: The number of the first of `letters`.
    ///   - header: The RLP of a header of `chain`: with its seals where that chain is above and at the top, and a
    ///     `HeaderLine` where others are above it.
    ///   - council: The RLP of the one that has sealed at the top; nothing where the chain is a child.
    ///   - witness: Nodes of its state that show what the last of `letters` hashes to, and of those above it.
    public static func deliver(
        _ letters: [Letter], from chain: UInt64, first: UInt64, header: Bytes, council: Bytes, witness: [Bytes]
    ) -> Bytes {
        MailboxABI.deliver.data((chain, first, header, council, witness, letters.map(\.rlp)))
    }

    /// Pays `account` what it had on a chain that is frozen.
    ///
    /// - Parameters:
    ///   - header: The RLP of the last one to which that chain has committed.
    ///   - witness: Nodes of the state after it that show the account.
    public static func leave(_ chain: UInt64, _ account: Address, header: Bytes, witness: [Bytes]) -> Bytes {
        MailboxABI.leave.data((chain, account, header, witness))
    }

    /// Gives back letters that a frozen chain has not taken.
    ///
    /// - Parameter letters: From the first of them on.
    public static func takeBack(_ letters: [Letter], from chain: UInt64, header: Bytes, witness: [Bytes]) -> Bytes {
        MailboxABI.takeBack.data((chain, header, witness, letters.map(\.rlp)))
    }

    /// Shows a child that the council at the top has changed with a block.
    ///
    /// - Parameter council: The one that has sealed the block.
    public static func follow(_ block: CertifiedBlock, sealedBy council: Council) -> Bytes {
        MailboxABI.follow.data(
            (
                CertifiedHeader(header: block.block.header, certificate: block.certificate).rlp,
                block.block.extension.rlp, council.rlp
            ))
    }

    /// Where a child keeps the hash of the council at the top, and which block has changed that last; 0 where it is the one
    /// that the genesis names.
    public static let councilSlots = (council: Mailbox.councilSlot, height: Mailbox.followedSlot)

    public static func lane(to chain: UInt64) -> Bytes { MailboxABI.lane.data(chain) }

    /// How many letters have left for a neighbour, how many have come, and what is kept for its people, in peb; nil where
    /// `answer` says something else.
    public static func counts(in answer: Bytes) -> (sent: UInt64, received: UInt64, held: UInt256)? {
        try? MailboxABI.lane.decode(answer)
    }

    /// By which logs tell of letters.
    public static let sentTopic = Mailbox.sent.topic
}

extension Letter {

    /// A letter as a log of the mailbox tells of it, and its number; nil where the log is another.
    public init?(topics: [Hash32], data: Bytes, number: inout UInt64) {
        guard topics.count == 3,
            let (_, from, found, to, value, gas, content, answers) = try? Mailbox.sent.decode(
                topics: topics, data: data),
            gas <= Self.gasMax
        else { return nil }
        number = found
        self.init(from: from, to: to, value: value, gas: gas, data: content, answers: answers)
    }
}
