import Blobs
import Chain
import Crypto
import EVM
import Misconduct
import Node
import Primitives
import Validation

/// A transaction that somebody wants in the chain.
struct Deposit: Sendable {
    let wallet: Int
    let nonce: UInt64
    let envelope: Bytes
    var sidecar: BlobSidecar?
    /// The machine that has taken it, and so has to see to it.
    var holder: Int?
}

// Clients who insist: what no node takes they hand in elsewhere. What a node has taken is its own affair from then on, and
// in the end all of it must be in the chain.
extension World {
    /// Time after which a client without an answer tries another machine.
    private static var clientPatience: Duration { .seconds(2) }
    /// Time from calm until all that was handed in is in the chain: nodes tell of a lost one every thirty seconds.
    static var inclusionPatience: Duration { .seconds(100) }

    /// One wallet sends a little to another, or calls a contract, through some machine that is up.
    package mutating func transfer(from sender: Int? = nil) {
        let index = Int(generator.pick(0...UInt64(scenario.council + scenario.rangers - 1)))
        let wallet = sender ?? Int(generator.pick(0...UInt64(SimulatedNetwork.walletCount - 1)))
        guard let rules = machines[index].node?.rules else { return }
        var transaction = SimulatedNetwork.transfer(from: wallet, nonce: nonces[wallet])
        if rules.hardfork >= .amsterdam {
            var content: Transaction.Content = transaction.content
            // A call of the counter fills up to two slots.
            content.gasLimit += 2 * AmsterdamGas.newSlot
            transaction = .signed(content, by: SimulatedNetwork.wallet(wallet))
        }
        var sidecar: BlobSidecar?
        if scenario.sendsBlobs, nonces[wallet].isMultiple(of: 2) {
            (transaction, sidecar) = SimulatedNetwork.addingBlobs(to: transaction, of: wallet)
        } else if rules.hasKlaytnTransactions, wallet == SimulatedNetwork.walletCount - 1 {
            transaction = SimulatedNetwork.sponsored(transaction.content, by: SimulatedNetwork.wallet(wallet))
        } else if rules.hardfork < .london {
            var content: Transaction.Content = transaction.content
            content.kind = .legacy
            transaction = .signed(content, by: SimulatedNetwork.wallet(wallet))
        }
        let envelope = transaction.envelope
        if recovered[envelope] == nil, scenario.frames == .values {
            recovered[envelope] = SentTransaction(transaction, from: SimulatedNetwork.wallet(wallet).address)
        }
        deposits.append(Deposit(wallet: wallet, nonce: nonces[wallet], envelope: envelope, sidecar: sidecar))
        nonces[wallet] += 1
        handIn(UInt64(deposits.count), at: index)
    }

    private mutating func handIn(_ ticket: UInt64, at index: Int) {
        agenda.plan(.insist(ticket: ticket), at: now + Self.clientPatience)
        guard let entry = entry(for: deposits[Int(ticket) - 1].envelope, at: index) else { return }
        if let sidecar = deposits[Int(ticket) - 1].sidecar { keep(sidecar, of: entry.sent.transaction.hash, at: index) }
        look([entry], from: .client(ticket: ticket), at: index)
    }

    /// A client looks whether some machine has taken its transaction.
    mutating func insist(_ ticket: UInt64) {
        let deposit = deposits[Int(ticket) - 1]
        guard deposit.holder == nil else { return }
        // What liars take may be left lying there.
        let honest = machines.indices.filter {
            machines[$0].node != nil && !oracle.liars.contains(machines[$0].address)
        }
        guard !honest.isEmpty else { return agenda.plan(.insist(ticket: ticket), at: now + Self.clientPatience) }
        let index = generator.oneOf(honest)
        if nextNonce(of: deposit.wallet, at: index) > deposit.nonce {
            // As long as the chain may go back, it is looked after.
            if !isCalm { agenda.plan(.insist(ticket: ticket), at: now + Self.clientPatience) }
            return
        }
        count(.insistence)
        handIn(ticket, at: index)
    }

    /// A machine has answered a client.
    mutating func reply(_ ticket: UInt64, _ outcome: Result<Hash32, PoolRefusal>, from index: Int) {
        guard ticket > 0 else {
            if case .failure(let refusal) = outcome, keepsTrace {
                record("\(name(index)) rejects a transaction: \(refusal)")
            }
            return
        }
        if keepsTrace {
            let deposit = deposits[Int(ticket) - 1]
            let answer =
                switch outcome {
                case .success(let hash): "accepted as \(hash.short)"
                case .failure(let refusal): "rejected: \(refusal)"
                }
            record("\(name(index)) answers wallet \(deposit.wallet), transaction \(deposit.nonce): \(answer)")
        }
        guard case .success = outcome else { return }
        machines[index].disk.journal.append(deposits[Int(ticket) - 1].envelope)
        guard !oracle.liars.contains(machines[index].address) else { return }
        deposits[Int(ticket) - 1].holder = index
    }

    /// What a machine had taken may be gone with its disk: its clients are told so.
    mutating func releaseDeposits(of index: Int) {
        machines[index].disk.journal = []
        for number in deposits.indices where deposits[number].holder == index {
            deposits[number].holder = nil
            agenda.plan(.insist(ticket: UInt64(number) + 1), at: now + Self.clientPatience)
        }
    }

    /// What clients gave a machine before it was started again, or went back, is offered to its node.
    mutating func recallDeposits(at index: Int) {
        let entries = machines[index].disk.journal.compactMap { envelope -> OfferedTransaction? in
            guard let entry = entry(for: envelope, at: index) else { return nil }
            return entry.sent.transaction.nonce >= entry.account?.nonce ?? 0 ? entry : nil
        }
        machines[index].disk.journal = entries.map(\.sent.transaction.envelope)
        guard !entries.isEmpty else { return }
        count(.journal)
        if keepsTrace {
            let numbers = entries.map { "\($0.sent.sender.short)/\($0.sent.transaction.nonce)" }
            record("\(name(index)) restores the pending transactions \(numbers.joined(separator: ", "))")
        }
        deliver(.admitted(entries, from: .journal), to: index)
    }

    /// After a rollback that has discarded their transactions, the wallets continue with the nonces of the chain.
    mutating func resumeTransfers(at index: Int) { nonces = nonces.indices.map { nextNonce(of: $0, at: index) } }

    func nextNonce(of wallet: Int, at index: Int) -> UInt64 {
        let address = SimulatedNetwork.wallet(wallet).address
        do {
            return try machines[index].ledger.account(address)?.nonce ?? 0
        } catch {
            preconditionFailure("a simulated ledger is whole: \(error)")
        }
    }

    /// The first transaction that is not in the chain of `index`; nil where all are.
    func firstMissing(at index: Int) -> Deposit? {
        let included = (0..<SimulatedNetwork.walletCount).map { nextNonce(of: $0, at: index) }
        return deposits.first { $0.nonce >= included[$0.wallet] }
    }
}
