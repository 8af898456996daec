import ChainAccess
import ChainClient
import Configuration
import FaultCatalog
import IncidentClient
import Incidents
import Lab
import Launcher
import Misconduct
import Primitives

extension Observations.Act {
    mutating func arm(_ scheduled: Injection, isFlexible: Bool) {
        arm(
            scheduled.fault.rawValue, id: scheduled.id, height: scheduled.height, round: scheduled.round,
            actor: scheduled.actor, isFlexible: isFlexible)
        isAtAnyHeight = scheduled.custom?.forgesHeights == true
        // A ranger needs no turn: it lies at once.
        if scheduled.fault.row.duration == .instant { effect = at }
    }
}

extension Observations {
    /// A proof can be read before the order of another command, and would then look like an accusation of an honest node.
    mutating func readRecordsOfAccused(among nodes: [NodeRecord], of network: any NetworkView) async {
        var failures: [String] = []
        for node in nodes where !unexplainedAccusations.isEmpty {
            let client: RPCClient = network.client(node, timeout: LabWatch.patience)
            defer { client.close() }
            do throws(ChainError) { tell(try await client.injectionRecords(of: node.address), of: node.address) } catch
            {
                failures.append("cannot read the injections of \(node.name): \(error)")
            }
        }
        if !unexplainedAccusations.isEmpty { for failure in failures { trouble(failure) } }
    }
}
