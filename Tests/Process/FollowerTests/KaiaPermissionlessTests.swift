import EthereumChain
import Primitives
import Testing

@testable import Follower

struct KaiaPermissionlessTests {
    /// The values of `TestQuorum` in Kaia 3.0.1.
    @Test(arguments: zip([1, 2, 3, 4, 5, 6, 7, 21, 22, 50, 100], [1, 2, 3, 3, 4, 4, 5, 14, 15, 34, 67]))
    func `the quorum is Kaia's`(size: Int, quorum: Int) {
        let members: [Address] = (0..<size).map { Address(Bytes(repeating: UInt8($0), count: 20)) }
        #expect(KaiaCommittee(members).quorum == quorum)
    }

    @Test(arguments: zip([8_217, 1_001] as [UInt64], [237_081_600, 233_366_400] as [Height]))
    func `the heights of the public chains are built in`(chainID: UInt64, height: Height) {
        let schedule: KaiaSchedule = .init(chainID: chainID)
        #expect(!schedule.isActive(.permissionless, at: height - 1) && schedule.isActive(.permissionless, at: height))
        #expect(schedule.unknownRules(at: height) == nil)
    }
}
