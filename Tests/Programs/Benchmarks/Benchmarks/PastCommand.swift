import ArgumentParser
import Chain
import Crypto
import EVM
import Foundation
import Primitives
import SampleChain
import Storage
import Validation

/// `benchmarks past`: what the past of a chain costs on disk, and what it costs to prove something about it.
struct PastCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "past",
        abstract: "Grows a chain on disk without a network, and asks for proofs of old blocks at some lengths.",
        discussion: """
            Transfers go to accounts all over the state. A proof is that of one account and one slot, as eth_getProof \
            gives it, at heights all over the chain. Flushes are what the state of the last blocks takes to be written.
            """)

    @Option(help: "Lengths of the chain at which to measure, ascending.")
    var blocks = [2_000, 22_000]
    @Option(help: "Transfers a block.")
    var transfers = 3
    @Option(help: "Accounts that receive them.")
    var accounts = 1_000
    @Option(help: "Proofs of old blocks that are made at each length.")
    var proofs = 200
    @Option(help: "Folder for the chain's file, which is removed; by default that for temporary files.")
    var folder = FileManager.default.temporaryDirectory.path

    func validate() throws {
        guard !blocks.isEmpty, blocks[0] > 1, blocks == blocks.sorted(), transfers >= 0, accounts >= 1, proofs >= 1
        else {
            throw ValidationError("expected ascending lengths above 1, and at least one account and proof")
        }
    }

    func run() throws {
        let file = "\(folder)/past-\(UUID().uuidString).sqlite"
        defer {
            for suffix in ["", "-wal", "-shm", ".lock"] { try? FileManager.default.removeItem(atPath: file + suffix) }
        }
        var bench = try PastBench(path: file, transfers: transfers, accounts: accounts)
        print("\(transfers) transfers a block to \(accounts) accounts; medians, and the slowest")
        for length in blocks {
            try bench.grow(to: length)
            try bench.report(proofs: proofs)
        }
    }
}

private struct PastBench {
    private var chain: SampleChain
    private let store: ChainStore
    private let reader: StoreReader
    private let receivers: [Address]
    private let transfers: Int
    private var random = SeededRandom(seed: 1)
    private var flushes: [Duration] = []
    private let clock = ContinuousClock()

    init(path: String, transfers: Int, accounts: Int) throws {
        self.transfers = transfers
        receivers = (0..<accounts).map { Address(lastBytesOf: keccak256(Bytes("receiver \($0)".utf8))) }
        // Who sends is paid for the blocks, so that nobody runs dry.
        chain = try SampleChain(paysSenders: true)
        store = try ChainStore.open(path: path, genesis: chain.genesis)
        reader = try store.reader()
    }

    mutating func grow(to length: Int) throws {
        flushes = []
        while chain.head.number < length {
            var nonces = try chain.accountKeys.map { try chain.ledger.account($0.address)?.nonce ?? 0 }
            let candidates = try (0..<transfers).map { _ in
                let from = random.below(nonces.count)
                nonces[from] += 1
                return try chain.transfer(
                    from: from, to: receivers[random.below(receivers.count)], nonce: nonces[from] - 1)
            }
            try store.append(chain.grow(candidates))
            let isDue = store.isFlushDue
            let time = try clock.measure { try store.flushIfDue() }
            if isDue { flushes.append(time) }
        }
        try store.flush()
    }

    func report(proofs: Int) throws {
        let head = store.head.height
        var random = SeededRandom(seed: head)
        let account = chain.accountKeys[0].address
        let times = try (0..<proofs).map { _ in
            let height = Height(random.below(Int(head)))
            return try clock.measure {
                let proof = try reader.read { (view) throws(StorageError) in
                    try view.proof(of: account, slots: [0], at: height)
                }
                precondition(!proof.nodes.isEmpty)
            }
        }
        let size = try FileManager.default.attributesOfItem(atPath: store.path)[.size] as? UInt64 ?? 0
        print(
            "\(head) blocks: \(size / head) bytes a block, flush \(Self.summary(flushes)), "
                + "old proof \(Self.summary(times))")
    }

    private static func summary(_ times: [Duration]) -> String {
        let sorted = times.sorted()
        guard let last = sorted.last else { return "none" }
        return "\(milliseconds(sorted[sorted.count / 2])) ms (\(milliseconds(last)))"
    }

    private static func milliseconds(_ time: Duration) -> String {
        String(format: "%.2f", time / .milliseconds(1))
    }
}
