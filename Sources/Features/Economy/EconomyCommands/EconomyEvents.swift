import Chain
import ChainAccess
import EconomyContracts
import Primitives

extension ChainView {
    /// The events of one of the economy's contracts from block `first` on, oldest first.
    func economyEvents(
        of contract: Address = SystemAddress.rangers, from first: Height
    ) async throws(ChainError) -> [(height: Height, event: EconomyEvent)] {
        let head = try await height()
        guard first <= head else { return [] }
        return try await allLogs(matching: LogQuery(contract: contract, topics: []), in: first...head).compactMap {
            log in EconomyEvent(from: log.address, topics: log.topics, data: log.data).map { (log.height, $0) }
        }
    }
}
