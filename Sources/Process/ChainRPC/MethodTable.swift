import Calls
import Chain
import DebugRPC
package import EthRPC
package import RPCServer
import Validation

/// The one table: what the server dispatches by and what it documents.
private func methodTable(_ context: RPCContext, testnet: (any TestnetService)?) -> [RPCMethod] {
    var table = netMethods(context) + ethChainMethods(context) + ethBlockMethods(context)
    table += ethTransactionMethods(context) + ethStateMethods(context) + ethFeeMethods(context)
    table += ethCallMethods(context) + ethSimulationMethods(context)
    table += ethLogMethods(context) + ethFilterMethods(context) + ethBlobMethods(context)
    table += ethAccountMethods(context) + ethRawTransactionMethods(context) + ethSyncSendMethods(context)
    table += ethSealingMethods(context) + ethConfigMethods(context) + debugRawMethods(context)
    table += txpoolMethods(context) + subscriptionMethods(context)
    table += debugTraceMethods(context) + debugStorageMethods(context) + debugBlockMethods(context)
    table += parityTraceMethods(context) + otterscanMethods(context)
    // Nobody of ours seals or watches another chain.
    if case .own = context.profile.rules {
        table += councilMethods(context) + rangerMethods(context) + watchMethods(context)
        table += healthMethods(context) + [balancesMethod(context)]
        table += klaytnMethods(context, besides: table)
    } else if context.checksOthers {
        table += verdictMethods(context)
    }
    // These come after Klaytn's methods, which have no such forms.
    table += accessListMethods(context)
    if case .ethereum(let rules) = context.profile.rules { table += testingMethods(context, under: rules) }
    if let testnet { table += testnetMethods(context, testnet) }
    if let eras = context.eras { table += eraMethods(context, eras) }
    table += context.featureMethods
    if case .own(let chain) = context.profile.rules, chain.rules.isForDevelopment {
        table += developmentMethods(context)
        table += conditionalSendMethods(reusing: table)
    }
    if case .own = context.profile.rules { table += kaiaDebugMethods(context, besides: table) }
    if let network = context.network { table += networkMethods(network, commanding: testnet != nil) }
    if case .own = context.profile.rules { table += table.missingAliases }
    table = context.adapted(table)
    return table + discoveryMethods(documenting: table, as: Vocabulary.api(version: context.clientVersion))
}

private func unsupportedMethods(_ context: RPCContext) -> [UnsupportedMethods] {
    guard case .own(let chain) = context.profile.rules else { return [] }
    return (chain.rules.isForDevelopment ? unsupportedCheatCodes : []) + unsupportedKaiaMethods
}

extension Dispatcher {
    /// Dispatches to all methods that exist for the chain of `context`.
    package convenience init(_ context: RPCContext, testnet: (any TestnetService)?) {
        self.init(
            methodTable(context, testnet: testnet).map(\.takingKaiaIntegers), limits: context.limits,
            dialect: context.requestDialect,
            unsupported: unsupportedMethods(context), remoteState: context.origin, rollbacks: context.consistentReads)
    }
}
