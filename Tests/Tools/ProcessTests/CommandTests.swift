import Configuration
import Fixtures
import Foundation
import Primitives
import Testing

@testable import Launcher

extension Processes {
    /// Errors that users will make. Each says what is wrong, and the exit code is honest.
    @Suite(.serialized, .timeLimit(.minutes(2)))
    struct `The program node` {
        @Test
        func `names the configuration file that is missing`() async throws {
            let run = try await NodeProgram.run("run", "--config", "missing.json")
            #expect(!run.succeeded)
            #expect(run.text.contains("missing.json"), "\(run.testDescription)")
        }

        @Test(arguments: [
            (["--validators", "0"], "--validators: expected 1 to 100, found 0"),
            (["--block-time", "soon"], "soon"),
            (["--base-port", "80"], "--base-port: expected"),
            (["--sharks", "3"], "--sharks"),
        ])
        func `refuses a bad option by its name`(options: [String], words: String) async throws {
            let folder = try TemporaryFolder()
            let job = try NodeProgram.Job(["up", "--dir", "\(folder.path)/net"] + options)
            let run = try await job.end(within: NodeProgram.runDeadline)
            #expect(!run.succeeded)
            #expect(run.errors.contains(words), "\(run.testDescription)")
            #expect(!FileManager.default.fileExists(atPath: "\(folder.path)/net"))
        }

        @Test(arguments: [
            (["help"], "USAGE: node "), (["help", "up"], "USAGE: node up "),
            (["faults", "help", "show"], "USAGE: node faults show "),
        ])
        func `has help wherever somebody asks for it`(arguments: [String], words: String) async throws {
            let job = try NodeProgram.Job(arguments)
            let run = try await job.end(within: NodeProgram.runDeadline)
            #expect(run.succeeded && run.output.contains(words), "\(run.testDescription)")
        }

        @Test(arguments: [
            (["stauts"], "did you mean `node status`?"), (["faults", "shwo"], "did you mean `node faults show`?"),
            (["snapshot", "zebra"], "the commands are save, "),
        ])
        func `suggests the nearest command for a misspelt one`(arguments: [String], words: String) async throws {
            let job = try NodeProgram.Job(arguments)
            let run = try await job.end(within: NodeProgram.runDeadline)
            #expect(run.status == 64 && run.errors.contains(words), "\(run.testDescription)")
        }

        @Test(arguments: [
            (["help"], "USAGE: firetower "), (["up", "--help"], "USAGE: firetower up "),
            (["stauts"], "did you mean `firetower status`?"), (["down"], "/firetower up`, or pass --dir"),
            (["inject", "none"], "/firetower inject --list` lists all faults"),
        ])
        func `is called firetower where it was installed as that`(arguments: [String], words: String) async throws {
            let folder = try TemporaryFolder()
            let program = "\(folder.path)/firetower"
            try FileManager.default.createSymbolicLink(atPath: program, withDestinationPath: try NodeProgram.path())
            let job = try NodeProgram.Job(arguments, in: folder.path, program: program)
            let run = try await job.end(within: NodeProgram.runDeadline)
            #expect(run.text.contains(words), "\(run.testDescription)")
        }

        @Test
        func `prints examples for whoever has no checkout, and suggests the nearest`() async throws {
            let folder = try TemporaryFolder()
            let example = try await NodeProgram.run("example", "council-of-seven")
            let manifest = "\(folder.path)/manifest.json"
            try SettingsFile.write(Bytes(example.output.utf8), to: manifest)
            let prepared = try await NodeProgram.run(
                "prepare", "--dir", "\(folder.path)/net", "--manifest", manifest)
            #expect(prepared.succeeded && prepared.output.contains("cn7"), "\(prepared.testDescription)")
            let wrong = try await NodeProgram.run("example", "overspent")
            #expect(!wrong.succeeded && wrong.errors.contains("did you mean overspend?"), "\(wrong.testDescription)")
        }

        @Test
        func `lists the faults that can be injected without a network, and suggests the nearest`() async throws {
            let folder = try TemporaryFolder()
            let nowhere = "\(folder.path)/net"
            let list = try await NodeProgram.run("inject", "--list", "--dir", nowhere)
            #expect(list.succeeded && list.output.contains("wrong-reward"), "\(list.testDescription)")
            let wrong = try await NodeProgram.run("inject", "wrong-rewards", "--dir", nowhere)
            #expect(
                wrong.status == 1 && wrong.errors.contains("did you mean wrong-reward?"), "\(wrong.testDescription)")
        }

        @Test
        func `says which option of a manifest is wrong`() async throws {
            let folder = try TemporaryFolder()
            let manifest = "\(folder.path)/manifest.json"
            try SettingsFile.write(Bytes(#"{"council": "four"}"#.utf8), to: manifest)
            let run = try await NodeProgram.run(
                "prepare", "--dir", "\(folder.path)/net", "--manifest", manifest)
            #expect(!run.succeeded)
            #expect(run.errors.contains("manifest.json") && run.errors.contains("council"), "\(run.testDescription)")
        }

        @Test
        func `lists the nodes there are when asked for another`() async throws {
            let folder = try TemporaryFolder()
            let directory = "\(folder.path)/net"
            let prepared = try await NodeProgram.run("prepare", "--dir", directory)
            #expect(prepared.succeeded, "\(prepared.testDescription)")
            for command in ["stop", "start", "kill", "pause", "resume", "restart", "logs"] {
                let run = try await NodeProgram.run(command, "cn9", "--dir", directory)
                #expect(!run.succeeded)
                let words = "no node cn9: this network has cn1, cn2, cn3, cn4, rn1, rn2"
                #expect(run.errors.contains(words), "\(run.testDescription)")
            }
        }

        @Test
        func `does not open the chain file of another genesis`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0) { network in
                _ = try await network.network.down()
                let other = NetworkFolder(network.folder.path + "-other")
                let prepared = try await NodeProgram.run("prepare", "--dir", other.path)
                try #require(prepared.succeeded, "\(prepared.testDescription)")
                try FileManager.default.copyItem(
                    atPath: network.folder.directory(of: "cn1") + "/data", toPath: other.directory(of: "cn1") + "/data")
                let run = try await NodeProgram.run("run", "--config", other.configPath(of: "cn1"))
                #expect(!run.succeeded)
                let theirs = try LocalNetwork(other).record.genesisHash
                for words in ["chain.sqlite", network.record.genesisHash.hex, theirs.hex] {
                    #expect(run.errors.contains(words), "no \(words) in \(run.testDescription)")
                }
            }
        }

        @Test
        func `simulates a seed the same way in two processes`() async throws {
            let first = try await NodeProgram.run("simulate", "--seed", "7")
            let second = try await NodeProgram.run("simulate", "--seed", "7")
            #expect(first.succeeded, "\(first.testDescription)")
            #expect(first.output == second.output && first.status == second.status)
            #expect(first.output.contains("digest"))
            let another = try await NodeProgram.run("simulate", "--seed", "8")
            #expect(another.output.split(separator: "digest").last != first.output.split(separator: "digest").last)
        }
    }
}
