import Calls
import Chain
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import Validation

/// `getChainConfig`: the parameters of the chain in the shape of Kaia's `params.ChainConfig`.
func klaytnChainConfigMethod(_ context: RPCContext, of family: String) -> RPCMethod {
    RPCMethod(
        "\(family)_getChainConfig",
        "Returns the chain parameters at a block in Kaia's ChainConfig format. Defaults to the latest block.",
        [.optional("block", .block)], result: "object",
        .reading { arguments, writer throws(RPCError) in
            guard let header = try context.block(arguments.block(0))?.header else { throw .server("unknown block") }
            writer.value(try context.chainConfig(at: header))
        })
}

/// Kaia's hard forks up to the EVM version of this chain. All apply from the genesis.
private let kaiaForks = [
    "istanbul", "london", "ethTxType", "magma", "kore", "shanghai", "cancun", "kaia", "prague", "osaka",
]

extension RPCContext {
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
        for fork in kaiaForks { members.append(("\(fork)CompatibleBlock", .integer(0))) }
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
