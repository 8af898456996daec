import Chain
import ChainAccess
import Lab
import Network
import Node
import Primitives
import Testing

@testable import ChainClient
@testable import LabRunner
@testable import Launcher
@testable import Load

/// The lab and the load generator recognize some messages of a node by their text. Rewording one must fail a test.
struct `Wording that tools match on` {
    private func notices(in line: String) -> [Lab.Expectation.Notice] {
        LoggedNotice.words.filter { line.contains($0.text) }.map(\.notice)
    }

    @Test func `is found in a node's log`() {
        let refusal = Note.proposalRefused(height: 5, round: 0, proposer: .zero, why: "wrong state root")
        #expect(notices(in: refusal.logText) == [.proposalRefused])
        #expect(notices(in: Note.keyClash(address: .zero, first: "a", second: "b").logText) == [.keyClash])
        #expect(notices(in: DisconnectReason.selfConnection.description) == [.keyClash])
        #expect(notices(in: CertificateError.notEnoughSeals(expected: 3, found: 1).description) == [.tooFewSeals])
    }

    @Test func `makes a load try another node`() {
        #expect(
            LoadRefusal(.init(code: -32000, message: PoolRefusal.stopped("block 5 is invalid").description)) == .byNode)
        #expect(LoadRefusal(.init(code: -32000, message: PoolRefusal.syncing.description)) == .byNode)
    }
}
