import Chain
import Configuration
import Foundation
import JSON
import Launcher
import Primitives
import Testing

extension Processes {
    /// `inject --wait` and `faults --expect`: the exit code is the answer.
    @Suite(.serialized, .timeLimit(.minutes(3)))
    struct `An answer for a test` {
        private func run(_ network: TestNetwork, _ arguments: String...) async throws -> NodeProgram.Run {
            let job = try NodeProgram.Job(arguments + ["--dir", network.folder.path])
            return try await job.end(within: .seconds(60))
        }

        @Test
        func `says who noticed, when and by which proof, and which faults are known`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                let none = try await run(network, "faults", "--expect", "none")
                #expect(
                    none.status == 0 && none.output.hasSuffix("As expected: no fault.\n"), "\(none.testDescription)")

                let first = try await run(network, "inject", "double-commit", "--wait", "10s", "--json")
                let answer = try first.json()
                #expect(first.status == 0 && answer["noticed"] == .bool(true), "\(first.testDescription)")
                let names = try #require(answer["detectedBy"]?.array).compactMap { $0["node"]?.string }
                #expect(names.sorted() == ["rn1", "rn2"] && answer["missing"]?.array == [])
                #expect(answer["proofs"]?.array?.first?["kind"] == "PAIR")
                #expect(answer["convicted"]?.array?.count == 1 && answer["wrongAccusations"]?.array == [])

                // Two at once, one of them without a proof, in words.
                async let silence = run(network, "inject", "silent-validator", "--height", "+6", "--wait", "10s")
                async let proposal = run(
                    network, "inject", "wrong-transactions-root", "--height", "+8", "--wait", "10s")
                for (run, words) in [
                    (try await silence, "There is no fault proof"),
                    (try await proposal, "BODY transactionsRoot"),
                ] {
                    #expect(run.status == 0 && run.output.contains("Detected by rn"), "\(run.testDescription)")
                    #expect(run.output.contains(words), "\(run.testDescription)")
                }

                for (expected, status, words) in [
                    (["double-commit", "wrong-transactions-root"], Int32(0), "As expected"),
                    (["double-commit"], 1, "not expected: BODY transactionsRoot"), (["none"], 1, "not expected: PAIR"),
                    (["double-commit", "wrong-transactions-root", "overspend"], 1, "missing: overspend."),
                ] {
                    let job = try NodeProgram.Job(
                        ["faults", "--expect"] + expected + ["--dir", network.folder.path])
                    let run = try await job.end(within: NodeProgram.runDeadline)
                    #expect(run.status == status && run.output.contains(words), "\(run.testDescription)")
                }
                let later = try await run(network, "faults", "--expect", "none", "--since", "1000000")
                #expect(later.status == 0, "\(later.testDescription)")

                // All who sealed a wrong block, not only who proposed it. The chain is spoilt then.
                let last = try await run(network, "inject", "wrong-state-root", "--wait", "10s", "--json")
                let culprits = try last.json()["convicted"]?.array
                #expect(last.status == 0 && culprits?.count == 3, "\(last.testDescription)")
            }
        }

        @Test
        func `does not count a fault that a rollback has undone, but one that was recovered from`() async throws {
            try await TestNetwork.run(rangers: 1, blockTime: .realTime) { network in
                func check(_ cases: [(arguments: [String], status: Int32)]) async throws {
                    for (arguments, status) in cases {
                        let run = try await NodeProgram.run(
                            ["faults", "--dir", network.folder.path, "--expect"] + arguments)
                        #expect(run.status == status, "\(arguments): \(run.testDescription)")
                    }
                }
                let snapshot = try await network.call(network.node("cn1"), "evm_snapshot")
                try #require(try await run(network, "inject", "double-commit", "--wait", "10s").succeeded)
                try #require(try await network.call(network.node("cn1"), "evm_revert", snapshot) == true)
                try await check([(["none"], 0), (["double-commit"], 0)])
                try #require(try await run(network, "inject", "wrong-state-root", "--wait", "10s").succeeded)
                try #require(try await run(network, "recover", "--keep-validators").succeeded)
                try await check([(["none"], 1), (["wrong-state-root"], 0)])
            }
        }

        @Test
        func `counts validators whether the rangers are partitioned or dead, unless a ranger is required`() async throws
        {
            try await TestNetwork.run(blockTime: .realTime) { network in
                try #require(try await run(network, "partition", "cn1,cn2,cn3,cn4", "/", "rn1,rn2").succeeded)
                for killed in [[], ["rn1", "rn2"]] {
                    for ranger in killed { try #require(try await run(network, "kill", ranger).succeeded) }
                    for (requirement, status) in [("any", Int32(0)), ("ranger", 1)] {
                        let run = try await run(
                            network, "inject", "double-commit", "--wait", "3s", "--require", requirement, "--json")
                        let answer = try run.json()
                        #expect(run.status == status, "\(run.testDescription)")
                        #expect(answer["missing"]?.array == ["rn1", "rn2"] && answer["convicted"]?.array?.count == 1)
                    }
                }
            }
        }

        @Test
        func `is unknown where the fault is called off, or the network ends first`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                // Each order repeats the one before, whose cancellation must not be taken for its result.
                let far = ["inject", "double-commit", "--height", "200", "--wait", "10s"]
                func order() async throws -> NodeProgram.Job {
                    let job = try NodeProgram.Job(far + ["--dir", network.folder.path])
                    // The command prints this line once every node has the injection.
                    try await until("the fault is scheduled") { try job.output().contains("double-commit at block") }
                    return job
                }
                let calledOff = try await order()
                #expect(try await run(network, "inject", "--cancel").output == "cancelled 1 fault\n")
                let no = try await calledOff.end(within: .seconds(20))
                #expect(no.status == 2 && no.output.contains("the injection was cancelled"), "\(no.testDescription)")

                let interrupted = try await order()
                kill(interrupted.process.processIdentifier, SIGINT)
                let end = try await interrupted.end(within: .seconds(20))
                #expect(end.status == 130 && end.output.contains("inject --cancel"), "\(end.testDescription)")
                #expect(try await run(network, "inject", "--cancel").output == "cancelled 1 fault\n")

                let stopped = try await order()
                _ = try await network.network.down()
                let never = try await stopped.end(within: .seconds(20))
                #expect(never.status == 2 && never.output.contains("did not occur"), "\(never.testDescription)")
            }
        }

        @Test
        func `comes also where blocks overtake the order`() async throws {
            try await TestNetwork.run(blockTime: .zero) { network in
                let load = try NodeProgram.Job(
                    [
                        "load", "--tps", "100", "--senders", "20", "--duration", "5s", "--dir",
                        network.folder.path,
                    ])
                try await network.advance(20)
                for _ in 1...3 {
                    let answer = try await run(network, "inject", "double-commit", "--wait", "10s")
                    #expect(answer.status == 0, "\(answer.testDescription)")
                }
                let loaded = try await load.end(within: NodeProgram.runDeadline)
                #expect(loaded.succeeded, "\(loaded.testDescription)")
            }
        }

        @Test
        func `is yes although the next block is already proposed`() async throws {
            try await TestNetwork.run(rangers: 1, blockTime: .milliseconds(10)) { network in
                // With slow links, some block is being voted on nearly all the time.
                try #require(try await run(network, "delay", "all", "60ms").succeeded)
                for fault in ["wrong-transactions-root", "equivocating-proposer", "wrong-state-root"] {
                    let answer = try await run(network, "inject", fault, "--height", "+1", "--wait", "10s")
                    #expect(answer.status == 0, "\(answer.testDescription)")
                }
            }
        }

        @Test
        func `is neither yes nor no where it cannot be asked for`() async throws {
            try await TestNetwork.run { network in
                for (arguments, status, words) in [
                    (["inject", "double-comit", "--wait", "5s"], Int32(2), "did you mean double-commit?"),
                    (["inject", "double-commit", "--node", "cn9", "--wait", "5s"], 2, "no node cn9"),
                    (["inject", "double-commit", "--node", "cn9"], 1, "no node cn9"),
                    (["inject", "double-commit", "--wait", "0"], 64, "--wait: expected more than 0"),
                    (["inject", "double-commit", "--require", "ranger"], 64, "--require needs --wait"),
                    (["faults", "--expect", "nothing"], 64, "--expect: expected `none` or fault names"),
                    (["faults", "--expect", "silent-validator"], 64, "produces no fault proof"),
                    (["faults", "--expect", "none", "--wait", "1s"], 64, "--wait requires"),
                ] {
                    let job = try NodeProgram.Job(arguments + ["--dir", network.folder.path])
                    let run = try await job.end(within: NodeProgram.runDeadline)
                    #expect(run.status == status && run.errors.contains(words), "\(run.testDescription)")
                }
                for name in ["cn1", "cn2"] { try await network.network.setPaused(true, network.node(name)) }
                let paused = try await run(network, "inject", "double-commit", "--wait", "5s")
                #expect(paused.status == 2 && paused.errors.contains("Paused: cn1, cn2"), "\(paused.testDescription)")
                for name in ["cn1", "cn2"] { try await network.network.setPaused(false, network.node(name)) }
                _ = try await network.network.down()
                for arguments in [["inject", "fork", "--wait", "5s"], ["faults", "--expect", "none"]] {
                    let job = try NodeProgram.Job(arguments + ["--dir", network.folder.path])
                    let run = try await job.end(within: NodeProgram.runDeadline)
                    #expect(run.status == 2 && run.errors.contains("running"), "\(run.testDescription)")
                }
            }
        }

        @Test
        func `has the fault occur although the links are too slow for the first round`() async throws {
            try await TestNetwork.run(rangers: 1, blockTime: .realTime) { network in
                try #require(try await run(network, "delay", "all", "400ms").succeeded)
                let sealed = try await run(network, "inject", "wrong-state-root", "--wait", "20s", "--json")
                let convicted = try sealed.json()["convicted"]?.array
                #expect(sealed.status == 0 && convicted?.count == 3, "\(sealed.testDescription)")
            }
        }

        @Test
        func `stays true while a validator is down`() async throws {
            try await TestNetwork.run(rangers: 1, blockTime: .realTime) { network in
                let committee = try network.network.genesis().council.committee(at: 1, parent: .zero, sizeMax: 4)
                let names = (0..<4).map {
                    network.record.name(of: committee.proposer(height: $0, round: 0).address.hex)
                }
                try #require(try await run(network, "kill", names[1]).succeeded)

                let head = try #require(try await network.call(network.node(names[0]), "eth_blockNumber").unsigned)
                let itsTurn = head / 4 * 4 + 17
                let vote = try await run(network, "inject", "double-commit", "--height", "\(itsTurn)", "--wait", "20s")
                #expect(vote.status == 0, "\(vote.testDescription)")

                // It would be next in turn for the colluding quorum.
                let block = try await run(
                    network, "inject", "wrong-state-root", "--node", names[0], "--wait", "20s", "--json")
                let answer = try block.json()
                #expect(block.status == 0 && answer["convicted"]?.array?.count == 3, "\(block.testDescription)")
                #expect(answer["wrongAccusations"]?.array == [], "\(block.testDescription)")
            }
        }

        @Test
        func `comes from validators where no ranger runs, who cannot say that there are no faults`() async throws {
            try await TestNetwork.run(rangers: 0, blockTime: .realTime) { network in
                let refused = try await run(network, "inject", "wrong-state-root", "--level", "P", "--wait", "10s")
                #expect(refused.status == 0, "\(refused.testDescription)")
                #expect(refused.output.contains("EXEC stateRoot"), "\(refused.testDescription)")
                let nobody = try await run(network, "inject", "too-few-seals", "--wait", "5s")
                #expect(
                    nobody.status == 2 && nobody.errors.contains("no node would detect"), "\(nobody.testDescription)")
                let required = try await run(network, "inject", "double-commit", "--wait", "5s", "--require", "ranger")
                #expect(required.status == 2, "\(required.testDescription)")
                let unknown = try await run(network, "faults", "--expect", "none")
                #expect(
                    unknown.status == 2 && unknown.errors.contains("no ranger is running"), "\(unknown.testDescription)"
                )
            }
        }
    }
}
