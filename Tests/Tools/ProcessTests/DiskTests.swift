import Configuration
import Foundation
import JSON
import NIOCore
import NIOPosix
import Primitives
import Testing

@testable import Launcher

extension Processes {
    /// Whatever happens to a disk and to a start, as people meet it.
    @Suite(.serialized, .timeLimit(.minutes(2)))
    struct `A node and its disk` {
        @Test
        func `waits while another program holds its database, says so, and goes on`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0, blockTime: .realTime) { network in
                let node = try network.node("cn1")
                try await network.advance()
                let browser = try WriterLock(network.folder.directory(of: "cn1") + "/data/chain.sqlite")
                var halted: String?
                try await until("\(node.name) says what it waits for") {
                    halted = try await network.call(node, "council_status")["halted"]?.string
                    return halted != nil
                }
                #expect(halted?.hasPrefix("waiting: another program") == true, "\(halted ?? "")")
                let height = try await network.head(of: node)
                try await Task.sleep(for: TestNetwork.blockTime * 2)
                #expect(try await network.head(of: node) == height)
                browser.release()
                try await network.reach(height + 2)
                #expect(try await network.call(node, "council_status")["halted"]?.isNull == true)
            }
        }

        /// With SWIFTNIO_STRICT whoever gives work to a thread that has ended crashes the process.
        @Test
        func `ends in order, however soon it is told to`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0) { network in
                let node = try network.node("cn1")
                #expect(try await network.network.stop(node) == .stopped)
                // Some of their questions are always being answered.
                let clients = (0..<4).map { _ in
                    Task {
                        while !Task.isCancelled {
                            _ = try? await network.call(
                                node, "eth_getTransactionCount", .string(node.address.hex), "pending")
                            try? await Task.sleep(for: .milliseconds(1))
                        }
                    }
                }
                defer { for client in clients { client.cancel() } }
                for turn in 0..<10 {
                    let job = try Self.start(network)
                    try await until("cn1 answers") { (try? await network.head(of: node)) != nil }
                    try await Task.sleep(for: .milliseconds(turn * 30))
                    job.process.terminate()
                    let end = try await job.end(within: .seconds(10))
                    #expect(end.succeeded && !end.text.contains("ERROR"), "\(end.testDescription)")
                }
            }
        }

        @Test(arguments: [true, false])
        func `says which port is taken, and nothing else`(isForClients: Bool) async throws {
            try await TestNetwork.run(council: 1, rangers: 0) { network in
                let node = try network.node("cn1")
                #expect(try await network.network.stop(node) == .stopped)
                let taken = isForClients ? node.rpc : node.listen
                let listener = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
                    .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                    .bind(host: taken.host, port: taken.port).get()
                let end = try await Self.start(network).end(within: .seconds(10))
                #expect(end.status == 1 && end.errors.contains("cannot start: "), "\(end.testDescription)")
                #expect(end.errors.contains("\(taken.port)") && !end.errors.contains("ERROR"), "\(end.testDescription)")
                try await listener.close()
            }
        }

        private static func start(_ network: TestNetwork) throws -> NodeProgram.Job {
            var environment = ProcessInfo.processInfo.environment
            environment["SWIFTNIO_STRICT"] = "1"
            return try NodeProgram.Job(
                ["run", "--config", network.folder.configPath(of: "cn1")], environment: environment)
        }
    }
}

/// What another program has that is about to write to an SQLite file: a lock on one byte of the file beside it.
private struct WriterLock {
    private let file: FileHandle

    /// Where SQLite's documentation of the write-ahead log's index puts the lock of the writer.
    private static let offset: off_t = 120

    init(_ database: String) throws {
        file = try FileHandle(forUpdating: URL(filePath: database + "-shm"))
        var lock = flock()
        (lock.l_type, lock.l_whence, lock.l_start, lock.l_len) = (Int16(F_WRLCK), Int16(SEEK_SET), Self.offset, 1)
        // Waits for a block that is being written.
        let code = unsafe fcntl(file.fileDescriptor, F_SETLKW, &lock)
        try #require(code == 0, "the database cannot be locked: error \(errno)")
    }

    func release() { try? file.close() }
}
