import Calls
import Chain
import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// What Klaytn's users know by other names: klay_* and kaia_* for each eth_*, and the council.
///
/// - Parameter table: The rows that get names of Klaytn.
func klaytnMethods(_ context: RPCContext, besides table: [RPCMethod]) -> [RPCMethod] {
    var rows = istanbulMethods(context) + governanceMethods(context)
    rows += klaytnRewardMethods(context, of: "governance").filter { !$0.name.hasSuffix("_getRewards") }
    let burntFees: BurntFeeTotals = .init(context)
    for family in ["klay", "kaia"] {
        rows += councilMethods(context, of: family) + klaytnBlockMethods(context, of: family)
        rows += klaytnRewardMethods(context, of: family) + klaytnFeeMethods(context, of: family)
        rows += klaytnChainConfigMethods(context, of: family) + klaytnNodeMethods(context, of: family)
        rows.append(klaytnSupplyMethod(context, of: family, fees: burntFees))
        rows += klaytnAccountMethods(context, of: family) + ethSubscriptionMethods(context, of: family)
        if context.profile.hasKlaytnTransactions {
            rows += klaytnSendingMethods(context, of: family) + klaytnTransactionMethods(context, of: family)
            rows += klaytnKeyMethods(context, of: family)
        }
        let own = Set(rows.map(\.name))
        rows += table.filter { $0.name.hasPrefix("eth_") }
            .map { $0.alias(family + $0.name.dropFirst("eth".count)) }
            .filter { !own.contains($0.name) }
        if let send = rows.row("\(family)_sendTransaction") {
            rows += klaytnPoolMethods(context, of: family, send: send)
        }
    }
    rows += kaiaNetMethods(context) + personalMethods(context, reusing: rows)
    let dialect: KlaytnDialect = .init(context)
    return rows.map { $0.refusingMissingBlocks(context).speaking(dialect) }
}

/// *_getCouncil and the like: who may seal, and who is drawn to. A node that does not know answers null.
private func councilMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    let block: [Parameter] = [.optional("block", .block)]
    return [
        RPCMethod(
            KaiaMethod.klay_getCouncil.inNamespace(family), "Returns the addresses of the council at a block.", block,
            result: "array of addresses or null",
            .asking { arguments, writer throws(RPCError) in
                let sealers = try await context.sealers(arguments)
                writer.addressesOrNull(sealers?.council.members.map(\.address))
            }),
        RPCMethod(
            KaiaMethod.klay_getCouncilSize.inNamespace(family), "Returns the number of validators in the council.",
            block,
            result: "number or null",
            .asking { arguments, writer throws(RPCError) in
                let sealers = try await context.sealers(arguments)
                if let sealers { writer.number(sealers.council.members.count) } else { writer.null() }
            }),
        RPCMethod(
            KaiaMethod.klay_getCommittee.inNamespace(family),
            "Returns the addresses of the committee that is drawn from the council for a block.",
            block, result: "array of addresses or null",
            .asking { arguments, writer throws(RPCError) in
                let sealers = try await context.sealers(arguments)
                writer.addressesOrNull(sealers?.committee.members.map(\.address))
            }),
        RPCMethod(
            KaiaMethod.klay_getCommitteeSize.inNamespace(family),
            "Returns the number of validators in the committee of a block.", block,
            result: "number or null",
            .asking { arguments, writer throws(RPCError) in
                let sealers = try await context.sealers(arguments)
                if let sealers { writer.number(sealers.committee.members.count) } else { writer.null() }
            }),
        RPCMethod(
            KaiaMethod.klay_nodeAddress.inNamespace(family), "Returns the address of this node's key.",
            result: "address or null",
            .immediate { _, writer in
                if let identity = context.identity { writer.hex(identity.address) } else { writer.null() }
            }),
        RPCMethod(
            KaiaMethod.klay_rewardbase.inNamespace(family),
            "Returns the account that receives this node's block rewards.", result: "address",
            .asking { _, writer throws(RPCError) in
                guard let seat = await context.seat() else {
                    throw .server("rewardbase is not set: this node is not a validator")
                }
                writer.hex(seat.rewardAddress)
            }),
    ]
}

/// istanbul_*, as Klaytn calls its consensus.
private func istanbulMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            NetworkMethod.istanbul_getValidators, "Returns the addresses of the council at a block.",
            [.optional("block", .block)], result: "array of addresses or null",
            .asking { arguments, writer throws(RPCError) in
                let sealers = try await context.sealers(arguments)
                writer.addressesOrNull(sealers?.council.members.map(\.address))
            }),
        RPCMethod(
            NetworkMethod.istanbul_getValidatorsAtHash,
            "Returns the addresses of the council at a block, by block hash.",
            [.required("hash", .hash)], result: "array of addresses or null",
            .asking { arguments, writer throws(RPCError) in
                guard let height = try context.height(of: .hash(arguments.hash(0))) else {
                    throw .server("unknown block")
                }
                writer.addressesOrNull(await context.node.sealers(at: height)?.council.members.map(\.address))
            }),
        RPCMethod(
            NetworkMethod.istanbul_getDemotedValidators,
            "Returns the validators demoted for insufficient stake. Always empty: validators are never demoted.",
            [.optional("block", .block)], result: "array of addresses",
            .immediate { _, writer in writer.addresses([]) }),
        RPCMethod(
            NetworkMethod.istanbul_getDemotedValidatorsAtHash, "Same as istanbul_getDemotedValidators, by block hash.",
            [.required("hash", .hash)],
            result: "array of addresses", .immediate { _, writer in writer.addresses([]) }),
        RPCMethod(
            NetworkMethod.istanbul_getTimeout, "Returns the timeout of the first consensus round, in milliseconds.",
            result: "number or null",
            .immediate { _, writer in
                if let rhythm = context.rhythm {
                    writer.number(Int(rhythm.roundTimeout / .milliseconds(1)))
                } else {
                    writer.null()
                }
            }),
    ]
}

/// What Klaytn asks about accounts that Ethereum does not.
private func klaytnAccountMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    let parameters: [Parameter] = [.required("address", .address), .optional("block", .blockOrHash)]
    return [
        RPCMethod(
            KaiaMethod.klay_accountCreated.inNamespace(family), "Returns whether an account exists in the state.",
            parameters,
            result: "true or false",
            .reading { arguments, writer throws(RPCError) in
                let height = try context.stateHeight(arguments.blockOrHash(1))
                writer.bool(try context.account(arguments.address(0), at: height) != nil)
            }),
        RPCMethod(
            KaiaMethod.klay_isContractAccount.inNamespace(family), "Returns whether an account has code.", parameters,
            result: "true or false",
            .reading { arguments, writer throws(RPCError) in
                let height = try context.stateHeight(arguments.blockOrHash(1))
                writer.bool(try context.account(arguments.address(0), at: height)?.hasCode == true)
            }),
    ]
}

extension RPCContext {
    /// Who seals the height of argument 0; the head's by default.
    fileprivate func sealers(_ arguments: Arguments) async throws(RPCError) -> Sealers? {
        switch try arguments.block(0) {
        case .pending: return await node.sealers(at: chain.headHeight + 1)
        case let reference:
            guard let height = try height(of: reference) else { throw .server("unknown block") }
            // Nobody sealed genesis; its council is that of the first block.
            return await node.sealers(at: max(height, 1))
        }
    }
}

extension JSONWriter {
    fileprivate mutating func addressesOrNull(_ addresses: [Address]?) {
        if let addresses { self.addresses(addresses) } else { null() }
    }
}
