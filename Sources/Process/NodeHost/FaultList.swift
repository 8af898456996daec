import FaultProofs
import Primitives

/// The faults that clients can read. Dropping one leaves a gap, so that a client can resume at a position.
struct FaultList: Sendable {
    /// In ascending order of position.
    private(set) var entries: [(position: Int, record: FaultRecord)] = []
    /// The position of the next fault.
    private(set) var total: Int = 0
    private(set) var dropped: Int = 0

    mutating func append(_ record: FaultRecord) {
        entries.append((total, record))
        total += 1
    }

    mutating func drop(_ id: Hash32) {
        entries.removeAll { $0.record.id == id }
        dropped += 1
    }
}
