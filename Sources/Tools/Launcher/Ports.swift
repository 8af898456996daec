internal import Configuration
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
    private static let blockSize: Int = 20
    /// The base ports that `freeBase` chooses from. The gaps between them are for the WebSocket and peer ports.
    private static let bands: [Range<Int>] = stride(from: 14_000, to: 30_000, by: listenOffset + webSocketOffset).map {
        $0..<$0 + webSocketOffset
    }

    /// A base port for `nodes` nodes at whose ports nobody listens, below those that the system gives to outgoing
    /// connections. Nobody else is given any of these ports while this process runs.
    package static func freeBase(nodes: Int) throws(TestnetError) -> Int {
        // In random order, so that launchers that start together do not compete for the same ports.
        for base in candidates(nodes: nodes).shuffled() {
            let blocks: StrideTo<Int> = stride(from: base, to: base + max(1, nodes), by: blockSize)
            if Ports(base: base).areFree(nodes: nodes), blocks.allSatisfy(System.claim(port:)) { return base }
        }
        throw .operation("cannot start a network", reason: "cannot find \((3 * nodes).counted("free port"))")
    }

    static func candidates(nodes: Int) -> [Int] {
        bands.flatMap { stride(from: $0.lowerBound, through: $0.upperBound - max(1, nodes), by: blockSize) }
    }
}
