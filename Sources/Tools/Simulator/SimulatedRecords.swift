import OffChain
package import Primitives
import Synchronization

/// The disk of a simulated off-chain node.
package final class SimulatedRecords: DurableRecords {
    private let values = Mutex<[Bytes: Bytes]>([:])

    package init() {}

    var all: [Bytes: Bytes] { values.withLock { $0 } }

    package func record(_ key: Bytes) -> Bytes? { values.withLock { $0[key] } }

    package func records(startingWith prefix: Bytes) -> [Bytes] {
        all.filter { $0.key.starts(with: prefix) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value)
    }

    package func commit(_ writes: [(key: Bytes, value: Bytes?)]) {
        values.withLock { values in for (key, value) in writes { values[key] = value } }
    }
}
