package import JSON

/// The methods that inspect and control the network and its features. They have no subject: a fork's origin knows
/// nothing about them, and the gateway's `lag` does not apply.
package enum NetworkMethod: String, CatalogMethod {
    case channel_nodes
    case council_certificate, council_children, council_contracts, council_decision, council_followParent
    case council_genesis, council_health, council_heightRecords, council_history, council_links, council_members
    case council_nodeHealth, council_notices, council_parent, council_position, council_proposer, council_publicKey
    case council_relay, council_roster, council_roundSummary, council_scores, council_sealedBlock, council_status
    case council_skipEmptyBlocks, council_storedFaults, council_subscribe, council_unsubscribe, council_waitForChange
    case council_branch, council_conduct, council_heightTimes, council_replacedFaults, council_stateChanges
    case council_recentHealth, council_replayStatus, council_replayedTransactions
    case council_announceChallenger
    case debug_setHead
    case economy_contributions, economy_status
    case fork_fixNextBlock, fork_status
    case gateway_feeSpike, gateway_log, gateway_position, gateway_reorg, gateway_setFaults, gateway_status
    case governance_myVotes, governance_votes
    case istanbul_candidates, istanbul_getDemotedValidators, istanbul_getDemotedValidatorsAtHash, istanbul_getTimeout
    case istanbul_getValidators, istanbul_getValidatorsAtHash
    case plasma_history, plasma_nodes
    case ranger_conduct, ranger_explainFault, ranger_findings, ranger_getBadBlocks, ranger_getFault, ranger_getFaults
    case ranger_getForgery, ranger_status, ranger_submitFault, ranger_subscribe, ranger_unsubscribe, ranger_verdict
    case shard_followRoot, shard_locate, shard_nodes, shard_slotCount, shard_status
    case subbridge_getAnchoring, subbridge_getAnchoringPeriod, subbridge_getChildOperatorAddr
    case subbridge_getLatestAnchoredBlockNumber, subbridge_getParentOperatorAddr
    case testing_buildBlockV1
    case testnet_buildBlock, testnet_callOff, testnet_cheatCodes, testnet_clockSkew, testnet_command, testnet_conflicts,
        testnet_drill
    case testnet_dryRun, testnet_dumpState, testnet_explain, testnet_flushState, testnet_goOn,
        testnet_inject
    case testnet_injectionRecords, testnet_injectionStatus, testnet_injections, testnet_listFaults, testnet_network
    case testnet_proposeBlock, testnet_repeatCheatCodes, testnet_setClockSkew, testnet_setLinks, testnet_timings
    case testnet_selectTransactions
    case testnet_snapshotContent, testnet_storeLinks, testnet_suspendForReplacement, testnet_wait, testnet_waitForEvent
    case testnet_savepoint, testnet_treeRevert, testnet_treeSnapshot

    package var declaredTraits: MethodTraits {
        switch self {
        case .council_certificate, .council_children, .council_contracts, .council_decision, .council_genesis,
            .council_health, .council_heightRecords, .council_history, .council_links, .council_members,
            .council_nodeHealth, .council_notices, .council_parent, .council_position, .council_proposer,
            .council_publicKey, .council_roster, .council_roundSummary, .council_scores, .council_sealedBlock,
            .council_skipEmptyBlocks, .council_status, .council_storedFaults, .council_subscribe, .council_unsubscribe,
            .council_waitForChange, .council_branch, .council_conduct, .council_heightTimes, .council_replacedFaults,
            .council_stateChanges, .council_recentHealth, .council_replayStatus, .council_replayedTransactions:
            .init(.read)
        // The calls that it carries have effects of their own, which the relay and the gateway check.
        case .council_relay: .init(.read, flags: [.notRelayed])
        case .governance_myVotes, .governance_votes, .istanbul_candidates, .istanbul_getDemotedValidators,
            .istanbul_getDemotedValidatorsAtHash, .istanbul_getTimeout, .istanbul_getValidators,
            .istanbul_getValidatorsAtHash:
            .init(.read)
        case .ranger_conduct, .ranger_explainFault, .ranger_findings, .ranger_getBadBlocks, .ranger_getFault,
            .ranger_getFaults, .ranger_getForgery, .ranger_status, .ranger_subscribe, .ranger_unsubscribe,
            .ranger_verdict:
            .init(.read)
        case .ranger_submitFault: .init(.submit)
        case .testnet_clockSkew, .testnet_conflicts, .testnet_dryRun, .testnet_explain, .testnet_injectionRecords,
            .testnet_injectionStatus,
            .testnet_injections, .testnet_listFaults, .testnet_network, .testnet_snapshotContent, .testnet_timings,
            .testnet_selectTransactions, .testnet_wait,
            .testnet_waitForEvent:
            .init(.read)
        case .debug_setHead, .testing_buildBlockV1, .testnet_buildBlock, .testnet_callOff, .testnet_cheatCodes,
            .testnet_drill, .testnet_dumpState, .testnet_flushState, .testnet_goOn,
            .testnet_inject,
            .testnet_repeatCheatCodes, .testnet_setClockSkew, .testnet_setLinks, .testnet_storeLinks,
            .testnet_suspendForReplacement:
            .init(.control)
        case .testnet_savepoint, .testnet_treeRevert, .testnet_treeSnapshot: .init(.control)
        case .testnet_command, .testnet_proposeBlock: .init(.control, flags: [.notRelayed])
        // Features.
        case .council_announceChallenger: .init(.control)
        case .channel_nodes, .economy_contributions, .economy_status, .fork_status, .gateway_log, .gateway_position,
            .gateway_status, .plasma_history, .plasma_nodes, .shard_followRoot, .shard_locate, .shard_nodes,
            .shard_slotCount, .shard_status, .subbridge_getAnchoring, .subbridge_getAnchoringPeriod,
            .subbridge_getChildOperatorAddr, .subbridge_getLatestAnchoredBlockNumber, .subbridge_getParentOperatorAddr:
            .init(.read)
        case .council_followParent, .fork_fixNextBlock, .gateway_feeSpike, .gateway_reorg, .gateway_setFaults:
            .init(.control)
        }
    }
}
