import ChainAccess
import FaultCatalog
import Node
import NodeAPI
import Primitives
import Testing

@testable import ChainClient
@testable import LabRunner
@testable import Launcher
@testable import Load

/// The lab and the load generator recognize some messages of a node by their text. Rewording one must fail a test.
struct `Wording that tools match on` {
    @Test func `is found in the log of a release without notices`() {
        let line = "refused the proposal of \(Address.zero.short) for height 5, round 0: wrong state root"
        let signs = NoticeReport.all(inLegacyLog: line).flatMap { $0.signs(among: [.zero]) }
        #expect(signs == [FaultSign(.notice(.proposalRefused), about: .zero)])
        #expect(NoticeReport.all(inLegacyLog: "console.log [0x00] " + line).isEmpty)
    }

    @Test func `makes a load try another node`() {
        #expect(
            LoadRefusal(.init(code: -32000, message: PoolRefusal.stopped("block 5 is invalid").description)) == .byNode)
        #expect(LoadRefusal(.init(code: -32000, message: PoolRefusal.syncing.description)) == .byNode)
    }
}
