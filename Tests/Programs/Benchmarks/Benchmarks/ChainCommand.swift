import ArgumentParser
import Chain
import Crypto
import EthereumChain
import Foundation
import Primitives
import SealMaker
import Seals

/// `benchmarks chain`: makes a chain of a permissioned network, long enough to measure how fast it is followed.
struct ChainCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chain",
        abstract: "Writes a chain that four validators sealed, as its nodes would export it, and its genesis.",
        discussion: "Benchmarks/chain_server.py serves both, and `node follow` or `node import` reads them.")

    @Argument(help: "The folder for chain.rlp and genesis.json.")
    var folder: String
    @Option(help: "Blocks above the genesis.")
    var blocks: UInt64 = 1_000_000
    @Option(help: "Transfers a block.")
    var transfers = 2
    @Option(help: "Who seals: qbft, ibft2 or istanbul.")
    var format = "qbft"

    func validate() throws {
        guard let format = SealFormat(rawValue: format), format != .clique else {
            throw ValidationError("expected qbft, ibft2 or istanbul")
        }
        guard transfers >= 0, transfers <= 1_000 else { throw ValidationError("expected up to 1000 transfers a block") }
    }

    func run() throws {
        guard let format = SealFormat(rawValue: format) else { return }
        let senders = try (1...max(1, transfers)).map { try AccountKey(Hash32(0, 0, 1, UInt64($0))) }
        let accounts = senders.map {
            GenesisAccount(address: $0.address, nonce: 0, balance: UInt256(1) << 100, code: [], storage: [])
        }
        var chain = try SealedChain(format, holding: accounts)
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try Data(genesis(chain).utf8).write(to: URL(filePath: "\(folder)/genesis.json"))
        let file = "\(folder)/chain.rlp"
        try Data().write(to: URL(filePath: file))
        let output = try FileHandle(forWritingTo: URL(filePath: file))
        var waiting = Data()
        for height in 1...max(1, blocks) {
            let transactions = senders.prefix(transfers).enumerated().map { index, sender in
                Transaction.signed(
                    .init(
                        kind: .legacy, chainID: SealedChain.chainID, nonce: height - 1, maxFeePerGas: 1,
                        gasLimit: 21_000, to: receiver(height, index), value: 1), by: sender)
            }
            waiting += try chain.seal(transactions, from: senders.map(\.address)).rlp
            guard waiting.count > 1 << 20 || height == blocks else { continue }
            try output.write(contentsOf: waiting)
            waiting = Data()
        }
        try output.close()
        print("\(blocks) blocks, the last \(chain.head.hash)")
    }

    /// One of 1,000 accounts, so that the state is no handful.
    private func receiver(_ height: Height, _ index: Int) -> Address {
        Address(word0: 0xfeed, word1: 0, word2: UInt32((height &* 31 &+ UInt64(index)) % 1_000))
    }

    /// As Besu has it.
    private func genesis(_ chain: SealedChain) -> String {
        let accounts = chain.accounts.map { "\"\($0.address)\": {\"balance\": \"\($0.balance)\"}" }
        return """
            {
              "config": {"chainId": \(SealedChain.chainID), "berlinBlock": 0, "\(format)": {"epochlength": 30000}},
              "timestamp": "0x0", "difficulty": "0x1", "gasLimit": "\(chain.genesis.header.gasLimit)",
              "extraData": "\(chain.genesis.header.extraData.hex)",
              "alloc": {\(accounts.joined(separator: ", "))}
            }

            """
    }
}
