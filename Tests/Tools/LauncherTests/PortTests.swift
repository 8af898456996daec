import Configuration
import Fixtures
import NIOCore
import NIOPosix
import Primitives
import Testing

@testable import Launcher
@testable import Platform

/// Ports that others have, and what a user is told of them.
@Suite(.serialized)
struct `A network's ports` {
    private static let hasIPv6 = System.bindFailure(host: "::1", port: 0) == nil

    private func listen(_ host: String, _ port: Int) async throws -> any Channel {
        try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1).bind(host: host, port: port).get()
    }

    private func wishes(_ basePort: Int, rangers: Int = 1) -> Up.Wishes {
        var wishes = Up.Wishes()
        (wishes.council, wishes.rangers, wishes.basePort) = (1, rangers, basePort)
        return wishes
    }

    @Test(arguments: [0, 1_000, 2_001], ["127.0.0.1", "::1"])
    func `are all looked at before anything is written, and others do instead`(offset: Int, host: String) async throws {
        guard host == "127.0.0.1" || Self.hasIPv6 else { return }
        let folder = try TemporaryFolder()
        let place = NetworkFolder("\(folder.path)/net")
        let base = try Ports.freeBase(nodes: 2)
        let stranger = try await listen(host, base + offset)
        let up = Up(place, executable: "/bin/false")
        let error = try await #require(throws: TestnetError.self) { try await up.run(wishes(base)) { _ in } }
        let endpoint = Endpoint(host: host, port: base + offset)
        #expect(error.description.contains("\(endpoint)"))
        #expect(error.description.contains("Use another --base-port"))
        #expect(!System.exists(place.path))
        // As advised. The program is none, but the ports are had.
        let other = try await #require(throws: TestnetError.self) {
            try await up.run(wishes(try Ports.freeBase(nodes: 2))) { _ in }
        }
        guard case .died = other else {
            Issue.record("\(other)")
            return
        }
        try await stranger.close()
    }

    @Test
    func `are given to one launcher only, also before anybody listens there`() throws {
        let base = try Ports.freeBase(nodes: 1)
        #expect(Ports(base: base).areFree(nodes: 1) && !System.claim(port: base))
    }

    @Test
    func `of two networks never overlap, whichever bases they are given`() {
        let ports = Ports.candidates(nodes: 20, in: Ports.rangeDefault).flatMap {
            (0..<20).flatMap(Ports(base: $0).all)
        }
        #expect(ports.count >= 200 * 60 && Set(ports.map(\.port)).count == ports.count)
    }

    @Test
    func `stay within the range of the environment, with the router's`() throws {
        let bases = Ports.candidates(nodes: 20, in: try Ports.range("5000-8500"))
        let ports = bases.flatMap { [$0 - 1] + (0..<20).flatMap(Ports(base: $0).all).map(\.port) }
        #expect(ports.min() == 5_019 && ports.max() == 7_999)
    }

    @Test(arguments: ["14000", "14000-16998", "17000-14000", "1-9000", "63000-70000", "-14000-17000", "a-b"])
    func `are not chosen from a malformed range`(setting: String) {
        #expect(throws: TestnetError.self) { try Ports.range(setting) }
    }

    @Test(.timeLimit(.minutes(1)))
    func `are released when the network is deleted`() async throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let place = NetworkFolder("\(folder.path)/net")
        // No other test is given a port in the middle of a block.
        let base = try Ports.freeBase(nodes: 20) + 10
        try #require(System.claim(port: base))
        _ = try Up(place, executable: "/bin/false").prepare(wishes(base)) { _ in }
        try await place.reset()
        // A process that another test is starting holds a copy of the socket until it executes its program.
        while !System.claim(port: base) { try await Task.sleep(for: .milliseconds(5)) }
    }

    @Test
    func `of a large network are all claimed`() throws {
        #expect(!System.claim(port: try Ports.freeBase(nodes: 21) + 20))
    }

    #if os(Linux)
        /// A port that can be bound without `SO_REUSEADDR`. One that is free for a node may still be in TIME_WAIT.
        private func unusedPort() throws -> Int {
            // `freeBase` returns no port twice and throws when it has none left.
            var port = try Ports.freeBase(nodes: 1)
            while !PortHolder.sockets(port: port).isEmpty { port = try Ports.freeBase(nodes: 1) }
            return port
        }

        @Test
        func `are said to be whose they are`() async throws {
            let base = try Ports.freeBase(nodes: 1)
            let stranger = try await listen("127.0.0.1", base)
            let conflict = PortConflict(Ports(base: base).rpc(0))
            guard case .taken(let holder?) = conflict else {
                Issue.record("\(String(describing: conflict))")
                return
            }
            #expect(holder.process == Int32(System.processID) && holder.node == nil)
            try await stranger.close()
        }

        @Test(arguments: [[10_002, 9_998], [9_998, 10_002], [3, 9_998, 10_002]] as [[Int32]])
        func `are those of a server, not of the processes that it started`(holders: [Int32]) {
            let parents: [Int32: Int32] = [9_998: 1, 10_002: 9_998, 3: 10_002]
            #expect(PortHolder.eldest(of: holders) { parents[$0] } == 9_998)
        }

        /// Whoever connects from a port and closes first leaves it to the system for a minute.
        /// A process that was killed keeps its ports for a moment, when nobody can be seen who has them any more.
        @Test
        func `are waited for while whoever had them is ending`() async throws {
            let endpoint = Ports(base: try unusedPort()).rpc(0)
            // Bound and not listening: in no list of the system.
            let ending = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
            var address = sockaddr_in()
            address.sin_family = sa_family_t(AF_INET)
            address.sin_port = in_port_t(endpoint.port).bigEndian
            address.sin_addr.s_addr = in_addr_t(0x7F00_0001).bigEndian
            let size = socklen_t(MemoryLayout<sockaddr_in>.size)
            let code = unsafe withUnsafePointer(to: &address) { pointer in
                unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe bind(ending, $0, size) }
            }
            try #require(code == 0)
            #expect(PortConflict(endpoint) == .taken(by: nil))
            // Not in a task, because other tests can occupy all threads of the pool for seconds.
            let end = MultiThreadedEventLoopGroup.singleton.next().scheduleTask(in: .milliseconds(300)) {
                close(ending)
            }
            try await PortClaim.check([PortClaim(node: "cn1", endpoint: endpoint)], canMove: true) { _ in }
            #expect(try await end.futureResult.get() == 0)
        }

        @Test(arguments: [true, false])
        func `are not taken by a connection that was closed`(isReusable: Bool) async throws {
            let base = try unusedPort()
            let server = try await StubServer.start { _ in .ok("") }
            let client = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .channelOption(.socketOption(.so_reuseaddr), value: isReusable ? 1 : 0)
                .bind(to: try SocketAddress(ipAddress: "127.0.0.1", port: base))
                .connect(host: "127.0.0.1", port: server.endpoint.port).get()
            // A connection that nobody had accepted would be reset, and leaves nothing.
            while server.connections == 0 { try await Task.sleep(for: .milliseconds(5)) }
            try await client.close()
            // Once the other end has closed as well, nobody has the port, but not before.
            try await server.stop()
            let end = ContinuousClock.now + .seconds(20)
            var conflict = PortConflict(Ports(base: base).rpc(0))
            while case .taken = conflict, ContinuousClock.now < end {
                try await Task.sleep(for: .milliseconds(20))
                conflict = PortConflict(Ports(base: base).rpc(0))
            }
            #expect(conflict == (isReusable ? nil : .closing))
        }
    #endif

    @Test
    func `are read from the system's list by number, whoever listens apart from what has ended`() {
        let table = """
              sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
               0: 0100007F:2161 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1 0 100 0
               1: 0100007F:2161 0100007F:8B4F 06 00000000:00000000 03:0000174D 00000000     0        0 0 3 0
               2: 0100007F:2162 0100007F:8B4F 01 00000000:00000000 03:0000174D 00000000     0        0 4712 3 0
            """
        func sockets(_ port: Int) -> [ListedSocket] {
            ProcFileSystem.sockets(port: port, in: table.split(separator: "\n")) { $0 == "4712" ? [7] : [] }
        }
        #expect(sockets(8545).map(\.isListening) == [true, false] && sockets(8545).map(\.isClosing) == [false, true])
        #expect(sockets(8546).map(\.holders) == [[7]])
        #expect(sockets(8547).isEmpty)
    }

    @Test
    func `are warned of where the system may give them to anybody`() throws {
        let outgoing = ThisMachine.outgoingPorts
        try #require(outgoing.lowerBound > 4_000)
        let highest = outgoing.lowerBound - 2_000 - 6
        #expect(Ports(base: highest).warning(nodes: 6) == nil)
        let warning = try #require(Ports(base: highest + 1).warning(nodes: 6))
        #expect(warning.contains("\(outgoing.lowerBound)") && warning.contains("--base-port of at most \(highest)"))
    }
}
