import Crypto
import EthereumChain
import Primitives
import SealMaker
import Testing

@testable import Seals

/// Who may seal the next block, over chains that are sealed here.
struct SealWatchTests {
    /// A chain of headers alone.
    struct Chain {
        let format: SealFormat
        let keys: [AccountKey]
        var watch: SealWatch
        var parent: ForeignHeader

        init(_ format: SealFormat, validators: Int, of count: Int = 7, epoch: UInt64 = 100) throws {
            self.format = format
            keys = try (1...count).map { try AccountKey(Hash32(0, 0, 0, UInt64($0))) }
                .sorted { $0.address < $1.address }
            var header = Self.header(number: 0, parent: .zero)
            header.extraData = SealMaker.extra(
                format, validators: keys[..<validators].map(\.address), vote: nil, round: 0, seals: [])
            parent = try ForeignHeader(header, in: format)
            var settings = SealSettings(format)
            settings.epochLength = Schedule(epoch)
            watch = SealWatch(settings, genesis: parent)
        }

        static func header(number: UInt64, parent: Hash32) -> EthereumHeader {
            EthereumHeader(
                parentHash: parent, stateRoot: .zero, number: number, gasLimit: 30_000_000, timestamp: number,
                baseFeePerGas: nil, withdrawalsRoot: nil)
        }

        /// Seals the next block by the key at `proposer` and those at `sealers`.
        mutating func seal(
            by proposer: Int, _ sealers: [Int], round: UInt64 = 0, vote: ValidatorVote? = nil,
            validators: [Address]? = nil, altering alter: (inout EthereumHeader) -> Void = { _ in }
        ) throws -> SealReport {
            var header = Self.header(number: parent.header.number + 1, parent: parent.hash)
            (header.difficulty, header.prevRandao) = (1, format.digest)
            alter(&header)
            header = try SealMaker.sealed(
                header, format, validators: validators ?? watch.validators, vote: vote, round: round,
                proposer: keys[proposer], sealers: sealers.map { keys[$0] })
            let sealed = try ForeignHeader(header, in: format)
            let report = try watch.follow(SignedHeader(sealed))
            parent = sealed
            return report
        }
    }

    private static let rounds: [SealFormat] = [.qbft, .ibft2]

    @Test(arguments: rounds) func `proposers go round, one further with each block and round`(
        format: SealFormat
    ) throws {
        var chain = try Chain(format, validators: 4)
        #expect(try chain.seal(by: 0, [0, 1, 2]).missed.isEmpty)
        #expect(try chain.seal(by: 1, [3, 1, 2]).signers == [3, 1, 2].map { chain.keys[$0].address })
        let late = try chain.seal(by: 0, [0, 1, 2], round: 2)
        #expect(late.missed == [2, 3].map { chain.keys[$0].address })
        #expect(throws: SealFault.self) { try chain.seal(by: 2, [0, 1, 2]) }
        #expect(try chain.seal(by: 1, [0, 1, 2]).round == 0)
    }

    @Test(arguments: rounds) func `a block keeps the proposer of the round in which it was prepared`(
        format: SealFormat
    ) throws {
        var chain = try Chain(format, validators: 4)
        #expect(#expect(throws: SealFault.self) { try chain.seal(by: 3, [0, 1, 2], round: 2) }?.rule == .turn)
        let report = try chain.seal(by: 1, [0, 1, 2], round: 2)
        #expect(report.round == 2 && report.missed == [chain.keys[0].address])
    }

    @Test func `mix hash and nonce have the values that the format allows`() throws {
        var chain = try Chain(.istanbul, validators: 4)
        let digest = #expect(throws: SealFault.self) { try chain.seal(by: 0, [0, 1, 2]) { $0.prevRandao = .zero } }
        let vote = #expect(throws: SealFault.self) { try chain.seal(by: 0, [0, 1, 2]) { $0.nonce = 7 } }
        #expect(digest?.rule == .digest && vote?.rule == .vote)
    }

    @Test(arguments: [SealFormat.qbft, .ibft2, .istanbul]) func `a block needs two thirds, each once, and nobody else`(
        format: SealFormat
    ) throws {
        var chain = try Chain(format, validators: 4)
        func rule(_ sealers: [Int]) throws -> SealRule? {
            do { _ = try chain.seal(by: 0, sealers) } catch let fault as SealFault { return fault.rule }
            return nil
        }
        #expect(try rule([0, 1]) == .quorum)
        #expect(try rule([0, 1, 1]) == .seal)
        #expect(try rule([0, 1, 5]) == .seal)
        #expect(try rule([0, 1, 3]) == nil)
    }

    @Test(arguments: [SealFormat.qbft, .ibft2, .istanbul]) func `more than half of the validators let one in, or out`(
        format: SealFormat
    ) throws {
        var chain = try Chain(format, validators: 4)
        let newcomer = chain.keys[5].address
        for voter in 0..<3 {
            #expect(chain.watch.validators.count == 4)
            _ = try chain.seal(by: voter, [0, 1, 2], vote: ValidatorVote(on: newcomer, isForJoining: true))
        }
        #expect(chain.watch.validators.contains(newcomer))
        // The header has to say so.
        let old = Array(chain.keys[..<4].map(\.address))
        #expect(throws: SealFault.self) { try chain.seal(by: 3, [0, 1, 2, 3], validators: old) }
        let leaving = chain.keys[0].address
        for voter in [3, 5, 1] {
            _ = try chain.seal(
                by: voter, [1, 2, 3, 5], round: voter == 1 ? 1 : 0,
                vote: ValidatorVote(on: leaving, isForJoining: false))
        }
        #expect(!chain.watch.validators.contains(leaving))
        #expect(chain.watch.validators.count == 4)
    }

    @Test func `an epoch forgets the votes to join`() throws {
        var chain = try Chain(.qbft, validators: 4, epoch: 3)
        let vote = ValidatorVote(on: chain.keys[5].address, isForJoining: true)
        for voter in [0, 1, 2, 3] { _ = try chain.seal(by: voter, [0, 1, 2], vote: vote) }
        #expect(chain.watch.validators.count == 4)
    }

    @Test func `in Clique nobody signs twice in a row, and the difficulty says whose turn it was`() throws {
        var chain = try Chain(.clique, validators: 3)
        func seal(by signer: Int, difficulty: UInt256) throws -> SealReport {
            var header = Chain.header(number: chain.parent.header.number + 1, parent: chain.parent.hash)
            header.difficulty = difficulty
            header = try SealMaker.sealed(
                header, .clique, validators: [], vote: nil, round: 0, proposer: chain.keys[signer],
                sealers: [chain.keys[signer]])
            let sealed = try ForeignHeader(header, in: .clique)
            let report = try chain.watch.follow(SignedHeader(sealed))
            chain.parent = sealed
            return report
        }
        #expect(try seal(by: 1, difficulty: 2).missed.isEmpty)
        #expect(throws: SealFault.self) { try seal(by: 1, difficulty: 1) }
        #expect(throws: SealFault.self) { try seal(by: 0, difficulty: 2) }
        #expect(try seal(by: 0, difficulty: 1).missed == [chain.keys[2].address])
        #expect(throws: SealFault.self) { try seal(by: 4, difficulty: 1) }
    }
}
