import Primitives

/// A header and its next descendants. A node can remove seals, but a seal on a descendant also confirms the header.
struct KaiaBranch {
    let headers: [KaiaHeader]

    static let descendantsMax: Height = 16

    /// Takes those of `later` that continue the chain.
    init(_ first: KaiaHeader, _ later: [KaiaHeader]) {
        headers = later.reduce(into: [first]) { chain, header in
            if Self.precedes(chain[chain.count - 1], header) { chain.append(header) }
        }
    }

    init(_ first: KaiaHeader, from node: RemoteNode) async {
        self.init(first, await node.kaiaHeaders(first.number + 1...first.number + Self.descendantsMax))
    }

    static func precedes(_ parent: KaiaHeader, _ child: KaiaHeader) -> Bool {
        child.parentHash == parent.hash && child.number == parent.number + 1
    }

    /// The members that sealed at least one of the headers.
    func signers(among members: Set<Address>) -> Set<Address> { Set(headers.flatMap { $0.committers(among: members) }) }

    /// The members that sealed both branches at one height. Others may only have switched between them.
    func doubleSigners(with rival: KaiaBranch, among members: Set<Address>) -> Set<Address> {
        Set(zip(headers, rival.headers).flatMap { $0.committers(among: $1.committers(among: members)) })
    }
}
