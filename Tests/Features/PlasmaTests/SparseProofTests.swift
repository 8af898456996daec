import Crypto
import Fixtures
import Foundation
import Primitives
import Testing

@testable import PlasmaAgents
@testable import PlasmaSimulator
@testable import Simulator

struct SparseProofTests {
    private struct Case: Decodable {
        let root, slot, leaf, proof: String
        let valid, canonical: Bool
    }

    @Test(.enabled(if: Fixtures.arePresent)) func `the reference proofs are judged correctly`() throws {
        let cases = try JSONDecoder().decode([Case].self, from: Fixtures.data("plasma/smt.json.gz"))
        try #require(cases.count >= 100)
        for one in cases {
            let (coin, proof) = (try #require(CoinID(one.slot)), try Bytes(hex: one.proof))
            let (leaf, root) = (try Hash32(hex: one.leaf), try Hash32(hex: one.root))
            let result = Result { () throws(ProofDefect) in
                try SparseProof(decoding: proof[...]).verify(leaf, of: coin, root: root)
            }
            switch result {
            case .success: #expect(one.valid && one.canonical, "\(one)")
            case .failure(let defect) where one.valid:
                #expect(!one.canonical && [.emptySibling, .bytesLeftOver].contains(defect), "\(one)")
            case .failure: break
            }
        }
    }

    @Test(arguments: [[0], [.max], [0, 1], [0, 1 << 63], [4, 5, 6, 7, 1 << 40, .max - 1, .max]] as [[CoinID]])
    func `the operator proves every coin and every absence`(coins: [CoinID]) throws {
        let (records, key) = (SimulatedRecords(), SimulatedNetwork.wallet(0))
        let domain = PlasmaDomain(chainID: 1, contract: .zero)
        let transfers = coins.map { CoinTransfer($0, previous: 0, to: key.address, signedBy: key, in: domain) }
        records.commit(PlasmaBlockStore.writes(of: transfers.reversed(), block: 3))
        let store = PlasmaBlockStore(records: records)
        let root = try #require(try store.root(of: 3))
        for coin in coins + coins.flatMap({ coin in [0, 1, 31, 63].map { coin ^ 1 << $0 } }) {
            let bytes = try #require(try store.entry(of: coin, in: 3)).bytes
            #expect(
                try CoinEntry(verifying: bytes, of: coin, root: root).transfer == transfers.first { $0.coin == coin })
            for position in stride(from: 0, to: bytes.count, by: 7) {
                var changed = bytes
                changed[position] ^= 1
                #expect(throws: ProofDefect.self) { try CoinEntry(verifying: changed, of: coin, root: root) }
            }
        }
        #expect(try store.entry(of: coins[0], in: 2) == nil)
    }
}
