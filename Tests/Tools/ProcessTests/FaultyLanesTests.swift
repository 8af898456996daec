import Chain
import Crypto
import Fixtures
import Primitives
import SampleChain
import Storage
import Synchronization
import Testing
import Validation

@testable import Node
@testable import NodeHost

struct FaultyLanesTests {
    private final class Sample: Sendable {
        let chain: SampleChain
        let sent: [SentTransaction]
        private let reports = Mutex(0)

        var reportCount: Int { reports.withLock { $0 } }

        init(count: Int) throws {
            let chain = try SampleChain()
            self.chain = chain
            sent = try (0..<count).map { try chain.transfer(from: $0 % 4, nonce: UInt64($0 / 4)) }
        }

        /// Faulty lanes give a wrong sender for the second signature of each batch.
        func memo(isFaulty: Bool) -> SignerMemo {
            SignerMemo(
                lanes: { batch in
                    var senders = RecoveryLanes.portableIFMA.addresses(of: batch)
                    if isFaulty { senders[1] = Address(lastBytesOf: batch[1].digest) }
                    return senders
                }, report: { _ in self.reports.withLock { $0 += 1 } })
        }

        /// Validates the block as it arrives from a peer, and counts the attempts.
        func validate(_ block: Block, knowing memo: SignerMemo) throws -> (outcome: ValidationOutcome, attempts: Int) {
            let request = ValidationRequest(
                block: try Block(block.encoding), ancestry: chain.ancestry, bound: .sealed(0), purpose: .candidate,
                senders: [:])
            var attempts = 0
            let outcome = request.outcome(knowing: memo) {
                attempts += 1
                return HostedChain(chain.spec, head: chain.head.hash, ledger: chain.ledger).outcome(of: $0)
            }
            return (outcome, attempts)
        }
    }

    @Test(arguments: [4, 40, 160], [false, true])
    func `a valid block is accepted`(count: Int, isFaulty: Bool) throws {
        let sample = try Sample(count: count)
        let block = try sample.chain.build(sample.sent).block
        #expect(block.transactions.count == count)
        let memo = sample.memo(isFaulty: isFaulty)
        let first = try sample.validate(block, knowing: memo)
        guard case .valid(let validated) = first.outcome else { throw SampleFailure(outcome: first.outcome) }
        #expect(validated.hash == block.hash)
        #expect(first.attempts == (isFaulty ? 2 : 1))
        // After one wrong sender, neither the lanes nor their earlier results are used.
        #expect(try sample.validate(block, knowing: memo).attempts == 1)
        #expect(sample.reportCount == (isFaulty ? 1 : 0))
    }

    @Test(arguments: [false, true])
    func `gossiped transactions get their senders`(isFaulty: Bool) throws {
        let sample = try Sample(count: 8)
        let folder = try TemporaryFolder()
        let store = try ChainStore.open(path: "\(folder.path)/node.sqlite", genesis: sample.chain.genesis)
        let readers = StoreReaderPool(
            readers: [try store.reader()], rules: sample.chain.rules, signers: sample.memo(isFaulty: isFaulty)
        ) { Issue.record("\($0)") }
        let entries = readers.entries(for: [[0xc0]] + sample.sent.map(\.transaction.envelope))
        #expect(entries.map(\.?.sent) == [nil] + sample.sent)
        #expect(entries.dropFirst().allSatisfy { $0?.account != nil })
        #expect(sample.reportCount == (isFaulty ? 1 : 0))
        withExtendedLifetime((folder, store)) {}
    }

    @Test
    func `what proofs ask of a transaction never comes from the lanes`() throws {
        let sample = try Sample(count: 4)
        let memo = sample.memo(isFaulty: true)
        let copies = try sample.sent.map { try Transaction(envelope: $0.transaction.envelope) }
        #expect(memo.presumedSenders(of: copies)[1] == Address(lastBytesOf: copies[1].signingHash))
        #expect(try copies[1].recoverSender() == sample.sent[1].sender)
        #expect(try memo.sender(of: Transaction(envelope: copies[1].envelope)) == sample.sent[1].sender)
    }

    @Test
    func `a transaction without a fee, which any sender could run, is left to the library`() throws {
        let sample = try Sample(count: 0)
        let key = sample.chain.accountKeys[0]
        let transactions = [0, 1, 1, 0, 1].enumerated().map { nonce, fee in
            Transaction.signed(
                Transaction.Content(chainID: 7, nonce: UInt64(nonce), maxFeePerGas: fee, to: .zero), by: key)
        }
        let presumed = sample.memo(isFaulty: false).presumedSenders(of: transactions)
        #expect(presumed == [nil, key.address, key.address, nil, key.address])
    }

    private struct SampleFailure: Error {
        let outcome: ValidationOutcome
    }
}
