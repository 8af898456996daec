import ChainAccess
import ChainClient
import Configuration
import JSON
import PlasmaAgents
import Primitives
import ServiceHost

/// The operator's API and status.
struct OperatorRole: PlasmaRole {
    private var agent: PlasmaOperator
    private let allowsFaults: Bool

    private static let exitsListedMax = 100

    init(_ agent: PlasmaOperator, allowsFaults: Bool) { (self.agent, self.allowsFaults) = (agent, allowsFaults) }

    var isReady: Bool { !agent.hasLostStore }

    var work: PlasmaWork { (agent.isSending, false, nil) }

    mutating func step(on chain: ChainClient) async throws -> [String] { try await agent.step(on: chain) }

    mutating func answer(_ route: [String], _ body: JSONField, on chain: ChainClient) throws -> JSONValue? {
        switch route {
        case ["POST", "transfers"]:
            try body.object(["transfers"])
            let transfers = try body["transfers"].array(max: PlasmaLimits.transfersMax).map { try $0.transfer() }
            return ["responses": .array(transfers.map { .string(agent.submit($0).rawValue) })]
        case ["POST", "entries"]:
            try body.object(["wanted"])
            let entries: [CoinEntry?] = try body["wanted"].array(max: PlasmaLimits.entriesMax).map {
                try agent.entry(of: $0["coin"].coin(), in: $0["block"].unsigned())
            }
            return ["entries": .array(entries.map { $0.map { .string($0.bytes.hex) } ?? .null })]
        case ["POST", "faults"]: return try inject(body)
        default: return nil
        }
    }

    private mutating func inject(_ body: JSONField) throws -> JSONValue {
        try body.object(["fault", "transfer"])
        let fault: String = try body["fault"].string()
        guard fault != "none" else {
            agent.releaseBlocks()
            return ["faultsAllowed": .bool(allowsFaults)]
        }
        guard allowsFaults else {
            throw body["fault"].fault("\"none\", because this network does not allow fault injection")
        }
        guard ["include", "withhold"].contains(fault) else {
            throw body["fault"].fault("\"include\", \"withhold\" or \"none\"")
        }
        guard agent.hasReadChain, !agent.hasLostStore else { throw WalletRefusal.chainUnavailable }
        let (block, entry) = try agent.forge(body["transfer"].transfer(), withholding: fault == "withhold")
        return ["block": .integer(block), "entry": entry.map { .string($0.bytes.hex) } ?? .null]
    }

    var status: [String: JSONValue] {
        let exits: [JSONValue] = agent.exits.sorted { $0.key < $1.key }.prefix(Self.exitsListedMax).map {
            ["coin": .string($0.key.coinText), "claimant": .address($0.value)]
        }
        return [
            "blocks": .integer(agent.blockCount), "submitted": .integer(agent.submittedCount),
            "coins": .integer(agent.coinCount),
            "queued": .integer(agent.queuedCount), "transfers": .integer(agent.transferCount),
            "openExits": .integer(agent.exits.count), "exits": .array(exits), "deployed": .bool(agent.isDeployed),
        ]
    }

    var findings: [JSONValue] {
        guard agent.hasLostStore else {
            return ServiceKind.plasma.findings(blockedBy: agent.problems, account: agent.contract.operatorAccount)
        }
        return [
            .finding(
                "plasma.storeLost", "the chain has blocks that the operator lacks, so it accepts no transfers",
                "Exit all coins with `firetower plasma exit WALLET --all`.")
        ]
    }
}
