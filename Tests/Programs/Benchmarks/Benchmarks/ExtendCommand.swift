import ArgumentParser
import Chain
import Crypto
import Foundation
import Launcher
import Primitives
import Storage
import SystemContracts
import Validation

/// `benchmarks extend`: makes a long chain for `scripts/bench history`, ten times as fast as a node.
struct ExtendCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "extend",
        abstract: "Builds, seals and stores empty blocks for a stopped network of one validator, without consensus.")

    @Option(help: "The network's directory.")
    var dir: String
    @Option(help: "The height to reach.")
    var height: UInt64

    func run() throws {
        let folder = NetworkFolder(dir)
        let genesis = try LocalNetwork(folder).genesis()
        let secret = try String(contentsOfFile: folder.keyPath(of: "cn1"), encoding: .utf8)
        let key = try NodeKey(Hash32(hex: secret.trimmingCharacters(in: .whitespacesAndNewlines)))
        let store = try ChainStore.open(path: folder.directory(of: "cn1") + "/data/chain.sqlite", genesis: genesis)
        let spec = genesis.spec
        while store.head.height < height {
            let head = store.head
            let ancestry = Ancestry(after: head.header, head.extension, council: genesis.council, under: genesis.rules)
            let request = BuildRequest(
                ancestry: ancestry, beneficiary: genesis.council.members[0].rewardAddress,
                timestampMilliseconds: head.extension.timestampMilliseconds + 1, candidates: [])
            let block = try build(request, reading: store.ledger, on: spec)
            let commit = SignedVote(
                .commit(height: block.number, round: 0, block: block.hash), by: key, chain: genesis.identity)
            let seals = try Verified(
                checking: CommitCertificate(height: block.number, round: 0, block: block.hash, commits: [commit]),
                committee: ancestry.committee, chain: genesis.identity, scheme: P256())
            try store.hold(SealedBlock(block, seals: seals))
        }
        try store.close()
    }
}
