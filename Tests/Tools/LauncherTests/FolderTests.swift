import Configuration
import Fixtures
import Foundation
import Testing

@testable import Launcher

/// What users do to folders. The nodes here are shell scripts.
@Suite(.serialized)
struct `A network's folder` {
    private let folder: TemporaryFolder

    init() throws {
        folder = try TemporaryFolder()
    }

    private func up(_ path: String, program: String = "/bin/false") async throws -> TestnetError {
        var wishes = Up.Wishes()
        (wishes.council, wishes.rangers, wishes.basePort) = (1, 0, try Ports.freeBase(nodes: 1))
        let (up, wanted) = (Up(NetworkFolder(path), executable: program, deadline: .seconds(1)), wishes)
        return try await #require(throws: TestnetError.self) { try await up.run(wanted) { _ in } }
    }

    @Test(arguments: ["empty", "new", "new/in/new", "with space 'and' \"quotes\" $HOME", "link", "Finder's"])
    func `may be any that is new or empty`(name: String) async throws {
        for made in ["empty", "target", "Finder's"] { try System.makeDirectory("\(folder.path)/\(made)") }
        try folder.write("", to: "Finder's/.DS_Store")
        try FileManager.default.createSymbolicLink(atPath: "\(folder.path)/link", withDestinationPath: "target")
        let place = NetworkFolder("\(folder.path)/\(name)")
        // The program is none, but all was made for it.
        let error = try await up(place.path)
        guard case .died = error else {
            Issue.record("no network in \(name): \(error)")
            return
        }
        #expect(try LocalNetwork(place).record.nodes.map(\.name) == ["cn1"])
        try await place.reset()
        #expect(System.names(in: place.path) == (name == "Finder's" ? [".DS_Store", NetworkFolder.keptMarker] : []))
        // A link stays, and leads to an empty folder as before.
        #expect(System.exists(place.path) == ["link", "Finder's"].contains(name))
    }

    @Test
    func `is refused with the reason where it cannot be one`() async throws {
        let file = try folder.write("dear diary", to: "file")
        #expect(try await up(file).description.contains("Not a directory"))
        try FileManager.default.createSymbolicLink(atPath: "\(folder.path)/link", withDestinationPath: "nowhere")
        #expect(try await up("\(folder.path)/link").description.contains("link to nowhere, which does not exist"))
        #expect(try folder.text("file") == "dear diary")
    }

    @Test
    func `is removed though its record was cut off by a crash`() async throws {
        let place = NetworkFolder("\(folder.path)/net")
        _ = try await up(place.path)
        try folder.write("{\"firetower\": \"tes", to: "net/network.json")
        let error = try #require(throws: TestnetError.self) { try LocalNetwork(place) }
        #expect(error.description.contains("network.json") && error.description.contains("testnet reset --dir"))
        try await place.reset()
        #expect(!System.exists(place.path))
    }

    @Test
    func `says what was lost with a node's folder`() async throws {
        let place = NetworkFolder("\(folder.path)/net")
        _ = try await up(place.path)
        try FileManager.default.removeItem(atPath: place.directory(of: "cn1"))
        let again = Up(place, executable: "/bin/false")
        let error = try await #require(throws: TestnetError.self) { try await again.run(.init()) { _ in } }
        #expect(error.description.contains("cn1 is missing, including the private key of cn1"))
    }

    #if os(Linux)
        /// A program that looks like a node to the system.
        private func node() throws -> String {
            try folder.write("#!/bin/sh\nwhile :; do sleep 0.05; done\n", to: "program", mode: 0o755)
        }

        /// A network of one node that runs, without anybody who waits for it.
        private func running(_ path: String) throws -> (place: NetworkFolder, identity: ProcessIdentity) {
            let place = NetworkFolder(path)
            var wishes = Up.Wishes()
            (wishes.council, wishes.rangers) = (1, 0)
            _ = try Up(place, executable: "/bin/false").prepare(wishes) { _ in }
            return (place, try NodeProcess("cn1", in: place).start(executable: try node()))
        }

        @Test(arguments: ["net", "net/network.json", "net/cn1/pid", "net/cn1"])
        func `ends its nodes also when it was deleted under them`(deleted: String) async throws {
            let (place, identity) = try running("\(folder.path)/net")
            try await started(identity)
            try FileManager.default.removeItem(atPath: "\(folder.path)/\(deleted)")
            var lines: [String] = []
            try await place.reset { lines.append($0) }
            #expect(identity.state == .stopped, "\(lines)")
            #expect(!System.exists(place.path))
            // Now there is nothing any more.
            await #expect(throws: TestnetError.self) { try await place.reset() }
        }

        @Test
        func `can be made anew at the same place, for nodes of a deleted one are ended`() async throws {
            let (place, identity) = try running("\(folder.path)/net")
            try await started(identity)
            try FileManager.default.removeItem(atPath: place.path)
            guard case .died = try await up(place.path) else {
                Issue.record("no new network")
                return
            }
            #expect(identity.state == .stopped)
        }

        @Test
        func `does not end nodes of a network that was moved away, nor one that somebody runs by hand`() async throws {
            let (place, identity) = try running("\(folder.path)/net")
            try await started(identity)
            let moved = NetworkFolder("\(folder.path)/moved")
            try FileManager.default.moveItem(atPath: place.path, toPath: moved.path)
            let byHand = Process()
            byHand.executableURL = URL(filePath: "\(folder.path)/program")
            byHand.arguments = ["run", "--config", place.configPath(of: "cn1")]
            byHand.standardOutput = FileHandle.nullDevice
            try byHand.run()
            await #expect(throws: TestnetError.self) { try await place.reset() }
            #expect(identity.state == .running && byHand.isRunning)
            #expect(LaunchedNode(process: identity.id)?.directory == System.absolute(moved.path))
            byHand.terminate()
            try await moved.reset()
            #expect(identity.state == .stopped)
        }

        /// Until the script runs, the process is still a copy of this one.
        private func started(_ identity: ProcessIdentity) async throws {
            let end = ContinuousClock.now + .seconds(10)
            while LaunchedNode(process: identity.id) == nil {
                try #require(ContinuousClock.now < end, "the program did not start")
                try await Task.sleep(for: .milliseconds(5))
            }
        }
    #endif

    @Test(arguments: [
        (".testnet", "scripts/testnet down"), ("/tmp/net", "scripts/testnet down --dir /tmp/net"),
        ("my net", "scripts/testnet down --dir 'my net'"), ("it's", #"scripts/testnet down --dir 'it'\''s'"#),
        ("~/$HOME", "scripts/testnet down --dir '~/$HOME'"),
    ])
    func `is named in commands as a shell reads it`(path: String, command: String) {
        #expect(Invocation.testnet("down", in: path) == command)
    }

    @Test
    func `stands in the commands that nodes advise without knowing it`() {
        let text = "Save it (`firetower faults save`), and `firetower verify-fault` checks it."
        let pastable =
            "Save it (`scripts/testnet faults save --dir net`), and `scripts/testnet verify-fault` checks it."
        #expect(Invocation.pastable(text, in: .init(directory: "net")) == pastable)
        #expect(Invocation.pastable("`firetower heal`", in: .init(directory: ".testnet")) == "`scripts/testnet heal`")
        #expect(Invocation.pastable("Nothing to do.", in: .init(directory: "net")) == "Nothing to do.")
    }

    @Test
    func `is known by its place though it is gone`() throws {
        let real = System.absolute(folder.path)
        try System.makeDirectory("\(folder.path)/a")
        try FileManager.default.createSymbolicLink(atPath: "\(folder.path)/link", withDestinationPath: "a/gone")
        for (path, place) in [
            ("a/gone/cn1", "/a/gone/cn1"), ("gone/./x/..//y", "/gone/y"), ("link", "/a/gone"), ("link/b", "/a/gone/b"),
            ("a/../gone", "/gone"),
        ] {
            #expect(System.absolute("\(folder.path)/\(path)") == real + place)
        }
        #expect(System.absolute("no such/x") == System.absolute(".") + "/no such/x")
    }
}
