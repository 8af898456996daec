package import Chain
import EthereumChain
package import JSON
package import Primitives
package import RPCServer

/// A log's place in the chain.
package struct LogPlace: Comparable, Sendable {
    let height: Height
    /// Counts through the block.
    let logIndex: Int

    package init(height: Height, logIndex: Int = 0) {
        (self.height, self.logIndex) = (height, logIndex)
    }

    package static func < (left: LogPlace, right: LogPlace) -> Bool {
        (left.height, left.logIndex) < (right.height, right.logIndex)
    }
}

/// A log with everything that its JSON says, so that it can still be written after its block is discarded.
package struct PlacedLog: Sendable {
    package let log: Log
    let transaction: Hash32
    let inclusion: Inclusion
    let transactionIndex: Int
    let logIndex: Int

    var place: LogPlace { LogPlace(height: inclusion.height, logIndex: logIndex) }
}

extension LoadedBlock {
    /// The logs of this block that `isWanted` accepts, in order.
    package func logs(where isWanted: (Log) -> Bool) throws(RPCError) -> [PlacedLog] {
        IndexedLog.places(in: try receipts().map(\.logs), where: isWanted).map {
            PlacedLog(IndexedLog($0, transaction: block.transactions[$0.position].hash), in: inclusion)
        }
    }
}

extension PlacedLog {
    init(_ found: IndexedLog, in inclusion: Inclusion) {
        self.init(
            log: found.place.log, transaction: found.transaction, inclusion: inclusion,
            transactionIndex: found.place.position, logIndex: found.place.logIndex)
    }
}

extension JSONWriter {
    package mutating func log(_ placed: PlacedLog, isRemoved: Bool = false) {
        log(
            placed.log, of: placed.transaction, in: placed.inclusion, at: placed.transactionIndex,
            logIndex: placed.logIndex, isRemoved: isRemoved)
    }
}
