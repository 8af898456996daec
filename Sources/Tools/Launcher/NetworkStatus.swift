internal import Chain
internal import ChainAccess
package import ChainClient
internal import Configuration
internal import Crypto
package import Health
package import Incidents
package import JSON
package import NodeAPI
internal import Primitives
internal import Ranger

/// One node's row in `status` and `watch`. Each detail is nil if the node did not respond, or does not have it.
package struct NodeStatus: Sendable {
    package let node: NodeRecord
    let surveyed: Survey.Node
    var logPath: String?
    var processID: Int32?
    var head: RPCBlock<Hash32>?
    /// The seals of the head.
    var certificate: CommitCertificate?
    /// The rounds of the next height. Rangers are not asked for them.
    var rounds: HeightSummary?
    /// Validators are not asked for it.
    var ranger: RangerReport?

    var height: Height? { head?.summary.height }
    var peers: Int? { surveyed.status?.peers.count }
}

/// A diagnosis, with the details that `status` and `watch` show beside it.
package struct NetworkStatus: Sendable {
    package let diagnosis: Diagnosis
    /// In the network's order.
    package let nodes: [NodeStatus]
    package let conduct: CouncilConduct

    /// A word or two beside other nodes. The diagnosis says what has happened, and what to do.
    func state(of status: NodeStatus) -> String {
        let state: String = diagnosis.state(of: status.surveyed)
        return state == "running" && isConvicted(status.node) ? "convicted" : state
    }

    func isConvicted(_ node: NodeRecord) -> Bool { conduct(of: node)?.proven != nil }

    private func conduct(of node: NodeRecord) -> ValidatorConduct? {
        conduct.validators.first { $0.score.validator == node.address }
    }

    private func name(_ address: Address) -> String? { nodes.first { $0.node.address == address }?.node.name }

    /// A validator that is down or cut off has a finding that explains its silence.
    package var conductChecks: [HealthCheck] {
        var accounts: [ValidatorConduct] = conduct.validators
        for index in accounts.indices {
            guard let status = nodes.first(where: { $0.node.address == accounts[index].score.validator }),
                diagnosis.isImpaired(status.surveyed)
            else { continue }
            accounts[index].score.observed.removeAll { $0.kind == .silence || $0.kind == .failedTurns }
        }
        return HealthCheck.conduct(of: accounts) { name($0) ?? $0.hex }
    }

    /// What is injected, followed by what the nodes have observed of the validators.
    package var conductLines: [String] {
        diagnosis.disturbanceLines
            + conductChecks.flatMap(\.findings).map { "\($0.subject): \($0.message).".printable(atMost: 600) }
    }

    /// The rows of a table of nodes. In a large network, nodes of one role share a row if their state and head agree.
    var rows: [[NodeStatus]] {
        guard nodes.count > NetworkSize.smallMax else { return nodes.map { [$0] } }
        let keys: [String] = nodes.map { "\($0.node.role) \(state(of: $0)) \($0.head?.summary.hash.hex ?? "")" }
        return keys.distinct.map { key in zip(nodes, keys).filter { $1 == key }.map(\.0) }
    }

    /// For `status --json`. Every key is always there, and what is not known is null.
    package func json(of status: NodeStatus) -> JSONValue {
        func number(_ value: (some BinaryInteger)?) -> JSONValue {
            value.map { .integer(Int64(clamping: $0)) } ?? .null
        }
        func text(_ value: String?) -> JSONValue { value.map { .string($0) } ?? .null }
        let (node, watch, ranger): (NodeRecord, WatchReport?, RangerReport?) = (
            status.node, status.surveyed.status, status.ranger
        )
        let state: String = diagnosis.state(of: status.surveyed)
        // Scripts compare these values, so they keep their released spelling.
        let condition: String = state == "not in council" ? "no seat" : state.replacing("halted at", with: "stopped at")
        let fields: JSONValue = [
            "name": .string(node.name), "role": .string(node.role.rawValue),
            "address": .string(node.address.checksummed),
            "pid": number(status.processID),
            "state": .string(diagnosis.reach(of: status.surveyed) == .absent ? state : "running"),
            "error": text(status.surveyed.failure), "height": number(status.height),
            "round": number(status.certificate?.round),
            "hash": text(status.head?.summary.hash.hex), "peers": number(status.peers), "rpcUrl": .string(node.url),
            "wsUrl": text(node.webSocketURL), "log": text(status.logPath),
            "stoppedAt": number(watch?.stopped?.lastGoodHeight), "stopReason": text(watch?.stopped?.reason),
            "stopFault": text(watch?.stopped?.fault?.hex), "halted": text(watch?.haltedBecause),
            "keyClashes": .texts(watch?.condition.keyClashes.map(\.address) ?? []), "condition": .string(condition),
            "headTime": number(status.head?.summary.timestamp),
            "links": watch.map { .texts($0.peers.map { name($0) ?? $0.checksummed }) } ?? .null,
            "silentThrough": number(watch?.silentThrough),
            "hasSeat": diagnosis.isInCouncil(status.surveyed).map { .bool($0) } ?? .null,
            "conduct": conduct(of: node)?.json ?? .null,
        ]
        guard node.role == .ranger else { return fields }
        return fields.setting([
            "validatedHeight": number(ranger?.validatedHeight), "followedHeight": number(ranger?.followedHeight),
            "faults": number(ranger?.faultCount), "rejectedReports": number(ranger?.rejectedReports),
            "droppedFaults": number(ranger?.droppedFaults),
        ])
    }
}

extension NetworkStatus {
    package init(of network: any NetworkView) async {
        await self.init(of: network, asking: network.refreshedSurveyor())
    }

    package init(of network: any NetworkView, asking surveyor: Surveyor) async {
        let (head, certificate) = (EthAPI.block(.latest), CouncilAPI.certificate(.latest))
        let (ranger, rounds) = (RangerAPI.status(), CouncilAPI.roundSummary(nil))
        let hasRangers: Bool = !network.reachable(network.record.rangers).isEmpty
        let (survey, responses): (Survey, [Surveyor.Response?]) = await surveyor.ask(.full) { node in
            [head.raw, certificate.raw, node.isRanger ? ranger.raw : rounds.raw]
                + (node.isRanger || !hasRangers ? [RangerAPI.conduct().raw] : [])
        }
        diagnosis = Diagnosis(survey, clockTime: System.clockTime)
        conduct = CouncilConduct(responses, in: diagnosis)
        nodes = network.record.nodes.enumerated().map { index, node in
            let response: Surveyor.Response? = responses[index]
            let process: NodeProcess? = network.launched?.process(node)
            return NodeStatus(
                node: node, surveyed: survey.nodes[index], logPath: network.local?.folder.logPath(of: node.name),
                processID: process?.state == .stopped ? nil : process?.identity?.id,
                head: response?.value(of: head) ?? nil, certificate: response?.value(of: certificate)??.certificate,
                rounds: response?.value(of: rounds) ?? nil, ranger: response?.value(of: ranger))
        }
    }
}

extension [NodeStatus] {
    /// A cell of a shared row: the number that all have, or else the range.
    func cell<Number: BinaryInteger>(_ number: (NodeStatus) -> Number?) -> String {
        let numbers: [Number] = compactMap(number)
        guard let low = numbers.min(), let high = numbers.max() else { return "-" }
        return low == high ? "\(low)" : "\(low)-\(high)"
    }
}
