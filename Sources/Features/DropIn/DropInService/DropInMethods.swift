import Calls
import Chain
import Configuration
import Crypto
package import EthRPC
package import NodeHost
package import RPCServer
import StateFiles
import Validation

/// The cheat codes and snapshots of a node, and the blocks of its state file.
package func dropInExtension(in node: NodeContext, forks: (any ForkResetting)?, files: (any ChainFiles)?) throws
    -> NodeExtension
{
    var result: NodeExtension = .init(methods: { methods(of: node, $0, forks, files) })
    result.chainAdapter = try StateArchive.open(for: node.chain.genesis, network: node.settings.networkDirectory)?
        .chainAdapter(for: node.chain.genesis)
    result.healthChecks = { _ in node.loadNotes.healthChecks(chainID: node.chain.rules.chainID) }
    return result
}

/// What `follow` and `import` serve of a development chain.
package func dropInMethodsWithoutNode(_ context: RPCContext) -> [RPCMethod] {
    guard case .own(let spec) = context.profile.rules, spec.rules.isForDevelopment else { return [] }
    return basicCheatCodes(DevelopmentChain(context))
        + metadataCheatCodes(context, DevelopmentSession()) { spec.genesis.hash }
}

private func methods(
    of node: NodeContext, _ context: RPCContext, _ forks: (any ForkResetting)?, _ files: (any ChainFiles)?
) -> [RPCMethod] {
    let chain: DevelopmentChain = .init(context)
    let dumper: StateDumper = .init(
        chain, node: node.key.publicKey.address, traceTimeout: context.limits.traceReadTimeout,
        sidecar: node.storedSidecar)
    let loading: StateLoading = .init(
        replacer: ChainReplacer(node, chain, files: files), context: chain, dumper: dumper, eras: context.eras,
        network: context.network, forks: forks)
    let timeline: ChainTimeline = .init(loading)
    var table: [RPCMethod] = context.eras.map { snapshotCheatCodes(timeline, $0, chain.cheatCodes.overrides) } ?? []
    if let eras = context.eras ?? chain.cheatCodes.childRollbacks { table += treeSnapshotMethods(timeline, eras) }
    guard node.chain.rules.isForDevelopment, node.settings.servesCheatCodes else { return table }
    table +=
        basicCheatCodes(chain) + metadataCheatCodes(context, timeline.session, instance: timeline.instance.id) + [
            suspensionMethod(node)
        ]
    if chain.cheatCodes.overrides != nil { table += blockCheatCodes(chain) + stateDumpCheatCodes(chain, timeline) }
    if let pool = chain.cheatCodes.pool { table += poolCheatCodes(chain, pool) }
    if let eras = context.eras { table += rollbackCheatCodes(chain, timeline, eras) }
    return table
}

private func basicCheatCodes(_ chain: DevelopmentChain) -> [RPCMethod] {
    timeCheatCodes(chain) + miningCheatCodes(chain) + stateCheatCodes(chain) + tokenCheatCodes(chain)
        + impersonationCheatCodes(chain) + fixedSettingCheatCodes(chain)
}
