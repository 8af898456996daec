import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import Validation

/// The parameters and hard forks of the chain, in the formats of Kaia's `params.ChainConfig` and `params.Rules`.
func klaytnChainConfigMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    func method(
        _ name: KaiaMethod, _ summary: String,
        _ result: @escaping @Sendable (EthereumHeader) throws(RPCError) -> JSONValue
    ) -> RPCMethod {
        RPCMethod(
            name.inNamespace(family), "\(summary) Defaults to the latest block.", [.optional("block", .block)],
            result: "object",
            .reading { arguments, writer throws(RPCError) in
                guard let header = try context.block(arguments.block(0))?.header else { throw .server("unknown block") }
                writer.value(try result(header))
            })
    }
    return [
        method(
            .klay_getChainConfig, "Returns the chain parameters at a block in Kaia's ChainConfig format.",
            context.chainConfig),
        method(.klay_forkStatus, "Returns which of Kaia's hard forks apply to a block.", context.forkStatus),
    ]
}

/// Kaia's hard forks, each with the EVM version that it needs. Those that a chain has apply from its genesis.
private let kaiaForks: KeyValuePairs<String, Fork> = [
    "istanbul": .istanbul, "london": .london, "ethTxType": .london, "magma": .london, "kore": .paris,
    "shanghai": .shanghai, "cancun": .cancun, "kaia": .cancun, "prague": .prague, "osaka": .osaka,
]

extension RPCContext {
    /// The result of `getParams`: the parameters that can be voted on, and the fixed ones of `getChainConfig`.
    func klaytnParameters(at height: Height) throws(RPCError) -> JSONValue {
        guard let header = try block(.height(height))?.header else { throw .server("unknown block") }
        let config: JSONValue = try chainConfig(at: header)
        let governance: JSONValue? = config["governance"]
        var values: [String: JSONValue] = [ChainParameter.minimumStake.name: "0"]
        let sections: [(prefix: String, object: JSONValue?, names: [String])] = [
            ("governance", config, ["unitPrice", "deriveShaImpl"]),
            ("governance", governance, ["governingNode", "govParamContract"]),
            ("istanbul", config["istanbul"], ["epoch"]),
            ("kip71", governance?["kip71"], ["gastarget", "maxblockgasusedforbasefee"]),
            ("kip71", governance?["kip71"], ["lowerboundbasefee", "upperboundbasefee"]),
            ("reward", governance?["reward"], ["stakingUpdateInterval", "proposerUpdateInterval"]),
        ]
        // Without KIP-82, the proposer gets the council's whole share.
        values[ChainParameter.proposerPart.name] = "100/0"
        for member in try parameters(at: height) { values[member.name] = member.value }
        for (prefix, object, names) in sections {
            for name in names { values["\(prefix).\(name.lowercased())"] = object?[name] }
        }
        return .object(values)
    }

    fileprivate func forkStatus(at header: EthereumHeader) throws(RPCError) -> JSONValue {
        let version: Fork = try profile(at: header.number).fork(of: header)
        // Validators reveal no BLS randomness, and no treasury is rebalanced.
        var status: [String: JSONValue] = [
            "ChainID": .integer(profile.chainID), "IsRandao": .bool(false), "IsKIP103": .bool(false),
        ]
        for (name, fork) in kaiaForks {
            status["Is\(name.prefix(1).uppercased())\(name.dropFirst())"] = .bool(fork <= version)
        }
        return .object(status)
    }

    fileprivate func chainConfig(at header: EthereumHeader) throws(RPCError) -> JSONValue {
        guard case .own(let spec) = profile.rules else { throw .server("this chain has no council") }
        let parameters = JSONObject(try parameters(at: header.number))
        let bounds = try baseFeeBounds(at: header.number)
        let kip71: JSONValue = [
            "lowerboundbasefee": .number("\(bounds.lowerBound)"), "upperboundbasefee": .number("\(bounds.upperBound)"),
            "gastarget": .number("\(header.gasLimit / spec.rules.elasticity)"),
            "maxblockgasusedforbasefee": .number("\(header.gasLimit)"),
            "basefeedenominator": .number("\(spec.rules.baseFeeChangeDenominator)"),
        ]
        let governance: JSONValue = [
            "governingNode": .string(Address.zero.hex), "governanceMode": "ballot",
            "govParamContract": .string(Address.zero.hex), "reward": rewardConfig(parameters), "kip71": kip71,
        ]
        // Votes need no epoch here, and proposers take turns (policy 0).
        let istanbul: JSONValue = [
            "epoch": .integer(1), "policy": .integer(0), "sub": parameters[ChainParameter.committeeSize.name] ?? .null,
        ]
        var members: [(String, JSONValue)] = [("chainId", .number("\(profile.chainID)"))]
        let version: Fork = try profile(at: header.number).fork(of: header)
        for (name, fork) in kaiaForks where fork <= version { members.append(("\(name)CompatibleBlock", .integer(0))) }
        for rebalance in ["kip103", "kip160"] {
            members.append(("\(rebalance)ContractAddress", .string(Address.zero.hex)))
        }
        members += [
            ("istanbul", istanbul), ("unitPrice", .number("\(spec.genesis.baseFeePerGas)")),
            // Kaia's number for transaction and receipt roots that are Merkle Patricia tries.
            ("deriveShaImpl", .integer(0)), ("governance", governance),
        ]
        return .object(JSONObject(members.map { JSONObject.Member($0, $1) }))
    }
}

/// - Parameter parameters: As `klay_getParams` returns them. It has amounts as strings, and this format as numbers.
private func rewardConfig(_ parameters: JSONObject) -> JSONValue {
    func amount(_ parameter: ChainParameter) -> JSONValue { .number(parameters[parameter.name]?.string ?? "0") }
    var members: [(String, JSONValue)] = [
        ("mintingAmount", amount(.blockReward)), ("ratio", parameters[ChainParameter.rewardSplit.name] ?? .null),
        ("useGiniCoeff", .bool(false)), ("deferredTxFee", .bool(true)), ("stakingUpdateInterval", .integer(1)),
        ("proposerUpdateInterval", .integer(1)), ("minimumStake", amount(.minimumStake)),
    ]
    if let ratio = parameters[ChainParameter.proposerPart.name] { members.append(("kip82ratio", ratio)) }
    return .object(JSONObject(members.map { JSONObject.Member($0, $1) }))
}
