import Chain
import ChainAccess
import Incidents
import JSON
import NodeAPI
import Primitives
package import Providers

/// Which chain a node serves, and how far it is.
package struct NodeProbe: Sendable {
    let chainID: UInt64
    package let health: NodeHealth
    /// Nil if it was not asked. Zero if the node does not have block 0.
    var genesis: Hash32?

    /// Asks the nodes at the same time.
    package static func ask(_ nodes: [(client: RPCClient, forGenesis: Bool)]) async -> [Result<
        NodeProbe, ProviderError
    >] {
        let tasks: [Task<Result<NodeProbe, ProviderError>, Never>] = nodes.map { client, forGenesis in
            Task {
                do throws(ProviderError) { return .success(try await NodeProbe(client, forGenesis: forGenesis)) } catch
                {
                    return .failure(error)
                }
            }
        }
        var results: [Result<NodeProbe, ProviderError>] = []
        for task in tasks { results.append(await task.value) }
        return results
    }

    private init(_ client: RPCClient, forGenesis: Bool) async throws(ProviderError) {
        let (id, height, first) = (EthAPI.chainID(), EthAPI.blockNumber(), EthAPI.blockHash(at: 0))
        let (recovery, status) = (CouncilAPI.latestRecovery, CouncilAPI.status())
        let calls: [RawRequest] = [id.raw, height.raw, recovery.raw, status.raw] + (forGenesis ? [first.raw] : [])
        let answers: [RPCClient.Outcome] = await client.sendInBatches(calls)
        // Only Firetower has the third and fourth method, and a node may lack block 0, so those may be refused.
        for case (let index, .failure(let error)) in answers.enumerated()
        where index < 2 || error.refusal == nil || error.cause == .throttled {
            throw error
        }
        let results: [JSONValue] = answers.map { (try? $0.get()) ?? .null }
        do throws(RPCClientError) {
            chainID = try client.read(results[0], as: id)
            // During a recovery the calls may see different eras. Only the status says which one has the fault.
            let report: WatchReport? = results[3].isNull ? nil : try client.read(results[3], as: status)
            let faultEra: UInt64? = report?.stopped == nil ? nil : report?.era
            let era: UInt64 = try client.read(results[2], as: recovery)?.recovery.era ?? 0
            health = NodeHealth(
                era: faultEra ?? era, height: try client.read(results[1], as: height), hasProvenFault: faultEra != nil)
        } catch {
            throw ProviderError(error)
        }
        if forGenesis { genesis = (try? first.value(of: results[4])) ?? .zero }
    }
}
