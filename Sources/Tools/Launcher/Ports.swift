package import Configuration
internal import Platform
package import Primitives

/// The ports of the k-th node, k from 0, the council first (a contract with scripts).
package struct Ports {
    let base: Int
    var host: String

    package init(base: Int, host: String = Self.host) { (self.base, self.host) = (base, host) }

    static let host = "127.0.0.1"
    /// From the port of JSON-RPC over HTTP to that over WebSocket.
    static let webSocketOffset = 1_000
    /// From the port of JSON-RPC over HTTP to that of other nodes.
    static let listenOffset = 2_000

    /// JSON-RPC over HTTP.
    package func rpc(_ k: Int) -> Endpoint { Endpoint(host: host, port: base + k) }
    /// JSON-RPC over WebSocket.
    package func webSocket(_ k: Int) -> Endpoint { Endpoint(host: host, port: base + Self.webSocketOffset + k) }
    /// Other nodes.
    package func listen(_ k: Int) -> Endpoint { Endpoint(host: host, port: base + Self.listenOffset + k) }

    func all(_ k: Int) -> [Endpoint] { [rpc(k), webSocket(k), listen(k)] }

    /// Whether a network of `nodes` could have all its ports now, and nobody else has them on `::1`.
    func areFree(nodes: Int) -> Bool {
        (0..<nodes).allSatisfy { all($0).allSatisfy { PortConflict($0) == nil } }
    }

    /// What to know of these ports where they are among those that the system gives to outgoing connections: a start
    /// may then fail by chance.
    func warning(nodes: Int) -> String? {
        let outgoing = ThisMachine.outgoingPorts
        let ranges = [0, Self.webSocketOffset, Self.listenOffset].map { base + $0...base + $0 + max(nodes, 1) - 1 }
        guard let shared = ranges.first(where: { $0.overlaps(outgoing) }) else { return nil }
        let highest = outgoing.lowerBound - Self.listenOffset - nodes
        let advice = highest >= 1_024 ? "; to avoid this, use a --base-port of at most \(highest)" : ""
        return
            "note: ports \(shared.lowerBound) to \(shared.upperBound) overlap the ephemeral port range "
            + "(\(outgoing.lowerBound) to \(outgoing.upperBound)), so an outgoing connection of any program may "
            + "occupy one\(advice)"
    }
}

extension Endpoint {
    /// The same port at all addresses of the machine, of the same family where `host` is an address.
    var everywhere: Endpoint { Endpoint(host: host.contains(":") ? "::" : "0.0.0.0", port: port) }
}

extension Ports {
    /// Ports are given out in blocks of this many, so that `add` finds the next ones free.
    static let blockSize: Int = 20
    /// A band has 1,000 base ports, followed by their WebSocket and peer ports.
    private static let bandSize: Int = listenOffset + webSocketOffset
    private static let rangeVariable: String = "FIRETOWER_PORTS"
    static let rangeDefault: ClosedRange<Int> = 14_000...31_999

    /// The ports that `freeBase` chooses from, given the value of the environment variable.
    static func range(_ setting: String?) throws(TestnetError) -> ClosedRange<Int> {
        guard let setting, !setting.isEmpty else { return rangeDefault }
        let ends: [Int?] = setting.split(separator: "-", omittingEmptySubsequences: false)
            .map { UInt16($0.filter { !$0.isWhitespace }).map(Int.init) }
        guard ends.count == 2, let first = ends[0], let last = ends[1], first >= 1_024, last - first + 1 >= bandSize
        else {
            let expected: String = "at least \(bandSize.grouped) ports between 1024 and 65535, such as 14000-16999"
            throw .operation(rangeVariable, reason: "expected \(expected), found \(setting.debugDescription)")
        }
        return first...last
    }

    /// A base port for `nodes` nodes at whose ports nobody listens, below those that the system gives to outgoing
    /// connections. Nobody else is given any of these ports until this process exits or releases them.
    package static func freeBase(nodes: Int, avoiding taken: Set<Int> = []) throws(TestnetError) -> Int {
        let allowed: ClosedRange<Int> = try range(ProcessInfo.processInfo.environment[rangeVariable])
        // In random order, so that launchers that start together do not compete for the same ports.
        for base in candidates(nodes: nodes, in: allowed).shuffled() {
            let blocks: StrideTo<Int> = stride(from: base, to: base + max(1, nodes), by: blockSize)
            if taken.isDisjoint(with: Ports(base: base).reserved(nodes: nodes)),
                Ports(base: base - 1).areFree(nodes: nodes + 1), blocks.allSatisfy(System.claim(port:))
            {
                return base
            }
        }
        throw .operation(
            "cannot start a network",
            reason:
                "cannot find \((3 * nodes).counted("free port")) from \(allowed.lowerBound) to \(allowed.upperBound)")
    }

    /// The ports of so many nodes, and those that `add` takes next.
    func reserved(nodes: Int) -> [Int] {
        (0..<(max(1, nodes) + Self.blockSize - 1) / Self.blockSize * Self.blockSize).flatMap(all).map(\.port)
    }

    /// The first block is left out, because a shard router listens one port below its network.
    static func candidates(nodes: Int, in range: ClosedRange<Int>) -> [Int] {
        stride(from: range.lowerBound, through: range.upperBound + 1 - bandSize, by: bandSize)
            .flatMap { stride(from: $0, through: $0 + webSocketOffset - max(1, nodes), by: blockSize) }
            .filter { $0 != range.lowerBound }
    }

    /// Lets `freeBase` give out the ports of a network again, once that is deleted.
    package static func release(base: Int, nodes: Int) {
        for block in stride(from: base, to: base + max(1, nodes), by: blockSize) { System.release(port: block) }
    }
}

extension NetworkFolder {
    /// Ports for a chain in this folder that no other chain of its tree has, whether or not that is running.
    ///
    /// - Parameter planned: This folder's chain, if the ports are for a child that is written before it.
    package func freeBasePort(nodes: Int, besides planned: TestnetManifest? = nil) throws(TestnetError) -> Int {
        // A chain whose record is damaged cannot start.
        let records: [NetworkRecord] = ([top] + top.descendants.map(\.folder)).compactMap { try? $0.record() }
        let chains: [(base: Int, nodes: Int)] =
            records.map { ($0.basePort, $0.nodes.count) }
            + (planned.map { [($0.basePort, $0.council + $0.rangers)] } ?? [])
        return try Ports.freeBase(
            nodes: nodes,
            avoiding: Set(chains.flatMap { Ports(base: $0.base).reserved(nodes: $0.nodes) + [$0.base - 1] }))
    }
}
