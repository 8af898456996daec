import Chain
import Crypto
import EthRPC
import FaultProofs
import Fixtures
import Foundation
import Logging
import Misconduct
import Primitives
import SampleChain
import Storage
import SystemContracts
import Testing
import Validation

@testable import NodeHost

extension Processes {
    /// What a node makes of its disk before it takes part.
    struct `A node that starts again` {
        private let folder: TemporaryFolder

        init() throws {
            folder = try TemporaryFolder()
        }

        private static func open(_ genesis: Genesis, in folder: String) throws -> ChainStore {
            try ChainStore.open(path: "\(folder)/chain.sqlite", genesis: genesis)
        }

        /// Blocks whose state was not written, as after a crash.
        private func crash(blocks: Int) throws -> SampleChain {
            var chain = try SampleChain()
            let store = try Self.open(chain.genesis, in: folder.path)
            for _ in 0..<blocks { try store.append(chain.grow([chain.transfer(from: 0)])) }
            return chain
        }

        private static func replay(_ store: ChainStore, _ genesis: Genesis, in folder: String) -> Replay {
            Replay(store: store, chain: genesis.spec, log: Logger(label: "test"), directory: folder)
        }

        @Test
        func `keeps what it has executed again when it is told to end meanwhile`() async throws {
            let chain = try crash(blocks: 4)
            for height in Height(1)...3 {
                let run = Task { [path = folder.path] in
                    while !Task.isCancelled { await Task.yield() }
                    let store = try Self.open(chain.genesis, in: path)
                    #expect(store.stateHeight == height - 1)
                    #expect(throws: CancellationError.self) {
                        try Self.replay(store, chain.genesis, in: path).run()
                    }
                }
                run.cancel()
                try await run.value
            }
            let store = try Self.open(chain.genesis, in: folder.path)
            try Self.replay(store, chain.genesis, in: folder.path).run()
            #expect(store.stateHeight == 4 && store.ledger.stateRoot == chain.head.header.stateRoot)
        }

        @Test
        func `says how far it is while it executes blocks again, and only then`() throws {
            let chain = try crash(blocks: 2)
            let progress = "\(folder.path)/progress"
            try Data("executing block 7 of 9 again\n".utf8).write(to: URL(filePath: progress))
            let store = try Self.open(chain.genesis, in: folder.path)
            let replay = Self.replay(store, chain.genesis, in: folder.path)
            replay.progress.write("executing block 1 of 2 again")
            #expect(try folder.text("progress") == "executing block 1 of 2 again\n")
            try replay.run()
            #expect(!FileManager.default.fileExists(atPath: progress))
        }

        @Test
        func `knows the fault that it stopped for, however many came after it`() throws {
            var chain = try SampleChain()
            let store = try Self.open(chain.genesis, in: folder.path)
            try store.append(chain.grow())
            let wrong = try Sabotage.wrongStateRoot.build(chain.request(), reading: chain.ledger, on: chain.spec)
            let stop = try #require(
                proveInvalid(
                    wrong.block, by: .sealed(chain.certificate(of: wrong.block)), after: chain.ancestry,
                    reading: chain.ledger, on: chain.spec))
            let contradictions = try (UInt64(0)..<4).map { round in
                let votes = [Hash32(1, 2, 3, 4), Hash32(5, 6, 7, 8)].map {
                    SignedVote(
                        .commit(height: 1, round: round, block: $0), by: chain.nodeKeys[0],
                        chain: chain.genesis.identity)
                }
                return try #require(proveContradiction(votes[0], votes[1]))
            }
            for (index, proof) in ([stop] + contradictions).enumerated() {
                let fault = try verify(proof, on: chain.spec, scheme: P256())
                let record = FaultRecord(proof, showing: fault, firstSeenMilliseconds: UInt64(index))
                _ = try store.store(StoredFault(record), proof: record.proof)
            }
            let known = try KnownFaults(
                store.view, head: 1, chain: chain.spec, councils: ProvenCouncils(chain.genesis), newestMax: 2)
            #expect(known.records.map(\.id) == [stop.id] + contradictions.suffix(2).map(\.id))
            #expect(known.records.map(\.fault.isSealed) == [true, false, false])
        }
    }
}
