import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Primitives
import Validation

/// Reads the states of an `ExitLine`, and collects the proof of all that it has read.
struct ExitProver {
    private let line: ExitLine
    private(set) var proof: ExitProof
    private var known: Set<Bytes> = []

    init(_ line: ExitLine) {
        (self.line, proof) = (line, ExitProof(headers: line.headers, witness: []))
        add(line.ancestry)
    }

    private mutating func add(_ nodes: [Bytes]) {
        for node in nodes where known.insert(node).inserted { proof.witness.append(node) }
    }

    /// Also proves the account. The payer's own state needs no proof.
    @discardableResult
    mutating func words(_ slots: [UInt256], of contract: Address, on index: Int) async throws(ChainError) -> [UInt256] {
        let (client, height) = (line.client(index), try await line.height(index))
        if index >= 0 { add(try await client.witness(of: contract, slots, at: height)) }
        return slots.isEmpty ? [] : try await client.storage(of: contract, slots, at: .height(height))
    }

    @discardableResult
    mutating func word(
        _ slot: UInt256, of contract: Address = SystemAddress.mailbox, on index: Int
    ) async throws(ChainError) -> UInt256 {
        try await words([slot], of: contract, on: index)[0]
    }

    @discardableResult
    mutating func code(of account: Address, on index: Int) async throws(ChainError) -> Bytes {
        try await words([], of: account, on: index)
        let code = try await line.client(index).code(of: account, at: .height(line.height(index)))
        if isDelegation(code) { add([code]) }
        return code
    }

    /// How far any chain has paid `claim`.
    mutating func progress(of claim: DescendantClaim) async throws(ChainError) -> UInt256 {
        var paid: UInt256 = 0
        for index in -1..<line.last {
            paid = max(paid, try await word(claim.slot(on: line.ids[(index + 1)...]), on: index))
        }
        return paid
    }

    /// How many messages between the last chain and its parent were delivered.
    @discardableResult
    mutating func received(toParent: Bool) async throws(ChainError) -> UInt256 {
        let (source, target) = line.ends(toParent: toParent)
        return try await word(Lane(to: line.client(source).chainID).receivedSlot, on: target)
    }

    /// Makes a message between the last chain and its parent the one that the proof is about.
    mutating func prove(_ message: Letter, number: UInt64, toParent: Bool) async throws(ChainError) {
        let (source, target) = line.ends(toParent: toParent)
        let slots = [number - 1, number].map(Lane(to: line.client(target).chainID).slot(ofLetter:))
        try await words(slots, of: SystemAddress.mailbox, on: source)
        try await received(toParent: toParent)
        (proof.messageNumber, proof.message) = (number, message.rlp)
    }

    /// The account that gets the funds of `account`, as the mailbox's `exitPayee` determines it. Nil if there is none.
    mutating func payee(of account: Address, on index: Int) async throws(ChainError) -> Address? {
        if try await hasKey(account, on: index) { return account }
        let named = try await word(ExitProof.beneficiarySlot(of: account), on: index)
        guard named.isZero else { return Address(lastBytesOf: named.hash) }
        guard let (creator, nonce) = try await creation(of: account, on: index), try await hasKey(creator, on: index)
        else { return nil }
        (proof.creator, proof.nonce) = (creator, nonce)
        return creator
    }

    /// The account for which an escrow has sent the value of a message. Nil for the message of any other contract.
    mutating func requester(of message: Letter, number: UInt64, on index: Int) async throws(ChainError) -> Address? {
        let contract: Address = message.refundee
        let named: UInt256 = try await word(ExitProof.beneficiarySlot(of: contract), on: index)
        guard
            EscrowRequest.isEscrow(contract, naming: named, parent: line.client(line.last - 1).chainID, child: line.id)
        else { return nil }
        let slot: UInt256 = EscrowRequest.senderSlot(of: message, number: number)
        let sender: UInt256 = try await word(slot, of: contract, on: index)
        return sender.isZero ? nil : Address(lastBytesOf: sender.hash)
    }

    private mutating func hasKey(_ account: Address, on index: Int) async throws(ChainError) -> Bool {
        let code = try await code(of: account, on: index)
        return code.isEmpty || isDelegation(code)
    }

    /// The sender and nonce of the transaction that created the contract. Nil if a contract or the genesis did.
    private func creation(of contract: Address, on index: Int) async throws(ChainError) -> (Address, UInt64)? {
        let client = line.client(index)
        let height = try await client.firstBlock(through: line.height(index)) { block throws(ChainError) in
            try await !client.code(of: contract, at: block).isEmpty
        }
        guard height > 0 else { return nil }
        for transaction in try await client.sealedBlock(at: height).block.transactions where transaction.to == nil {
            guard let sender = try? transaction.recoverSender() else {
                throw .malformed("transaction \(transaction.hash.hex) has no valid signature")
            }
            if createAddress(sender: sender, nonce: transaction.nonce) == contract {
                return (sender, transaction.nonce)
            }
        }
        return nil
    }
}
