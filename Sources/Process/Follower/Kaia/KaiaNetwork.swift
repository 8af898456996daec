package import EthereumChain
import NodeAPI
package import Primitives

/// What an audit needs from the genesis file of a Klaytn or Kaia network.
package struct KaiaGenesis: Sendable {
    package let chainID: UInt64
    let parameters: KaiaParameters
    package let schedule: KaiaSchedule
    /// Nil if the file has only a configuration.
    let extraData: Bytes?
    private let timestamp: UInt64

    package init(
        chainID: UInt64, parameters: KaiaParameters, schedule: KaiaSchedule, extraData: Bytes?, timestamp: UInt64
    ) {
        self.chainID = chainID
        self.parameters = parameters
        self.schedule = schedule
        self.extraData = extraData
        self.timestamp = timestamp
    }

    /// Starts at a node's block 0. Its hash cannot be computed from the file, because Kaia's accounts are not Ethereum's.
    func watch(from first: KaiaHeader) throws(Doubt) -> KaiaWatch {
        let announced: KaiaParameters = KaiaParameters(announcedIn: first) ?? parameters
        var differing: String? = KaiaParameters.Name.allCases.first { name in
            parameters.values[name].map { $0 != announced.values[name] ?? $0 } ?? false
        }?.rawValue
        if let extraData, extraData != first[.extraData] { differing = "extraData" }
        if extraData != nil, UInt256(timestamp) != first.value(.timestamp) { differing = "timestamp" }
        if let differing {
            throw Doubt(
                at: 0, "its \(differing) differs from the genesis file", cause: "the genesis is that of another network"
            )
        }
        return KaiaWatch(self, after: first, council: first.listed, parameters: announced)
    }
}

/// A Klaytn or Kaia network, with the block after which its audit starts.
public struct KaiaNetwork: Sendable {
    let start: KaiaWatch
    /// What was taken from a node to start, in sentences.
    package let trusted: [String]
    /// About the nodes that altered the starting block.
    private(set) var findings: [Discrepancy] = []

    package var genesis: KaiaGenesis { start.genesis }

    /// Fetches the starting block, on which all nodes that answer must agree.
    ///
    /// - Parameter hash: The hash of block `height`, if the user knows it.
    package init(
        _ genesis: KaiaGenesis, after height: Height, hash: Hash32?, from nodes: [RemoteNode], patience: Duration
    ) async throws(Doubt) {
        var starts: [KaiaStart] = []
        var failures: [String: String] = [:]
        var expected: Hash32? = hash
        // A node is waited for only if no other one answers at once.
        for attempts in [nodes, nodes.map { $0.retrying(within: patience) }] where starts.isEmpty {
            for node in attempts {
                do {
                    let header: KaiaHeader = try await node.kaiaHeader(at: height)
                    if let expected, expected != header.hash {
                        throw Doubt(otherStart: header.hash, at: height, of: node.name, expected: expected)
                    }
                    expected = header.hash
                    starts.append(try await KaiaStart(header, of: genesis, from: node))
                    failures[node.name] = nil
                } catch let doubt as Doubt {
                    throw doubt
                } catch {
                    failures[node.name] = "\(node.name): \(error)"
                    guard let failure = error as? RemoteFailure, failure.kind == .malformed else { continue }
                    findings.append(Discrepancy(failure, by: node.name, at: height))
                }
            }
        }
        let ignored: String = failures.values.sorted().joined(separator: "; ")
        guard !starts.isEmpty else {
            throw Doubt(at: height, "no node returned this Klaytn or Kaia block and its council", cause: ignored)
        }
        start = try KaiaStart.watch(genesis, from: starts)
        let origin: String = starts.map(\.node).joined(separator: ", ")
        if height == 0, genesis.extraData != nil {
            trusted = [
                "the accounts of block 0: only its validators, time and parameters were compared with the genesis"
            ]
        } else {
            // Since the Permissionless hardfork, the block itself lists its committee.
            let isListed: Bool = genesis.schedule.isActive(.permissionless, at: height)
            trusted = [
                "block \(height) and its history: its hash comes from \(hash == nil ? origin : "--from")",
                "\(isListed ? "" : "the council and ")the parameters at block \(height): they come from \(origin)"
                    + (ignored.isEmpty ? "" : ", and not from \(ignored)"),
            ]
        }
    }
}

extension Doubt {
    init(otherStart found: Hash32, at height: Height, of node: String, expected: Hash32) {
        self.init(
            at: height, "its hash at \(node) is \(found), not \(expected)",
            cause: "the node belongs to another network, or the histories differ before the audit starts")
    }
}
