import FaultProofs
import Storage

extension StoredFault {
    /// A fault's row on disk.
    init(_ record: FaultRecord) {
        let fault = record.fault
        self.init(
            id: record.id, kind: fault.kind.name, rule: fault.rule, height: fault.height, round: fault.round,
            block: fault.block, guilty: fault.guilty, expected: fault.expected, found: fault.found,
            origin: "verified here", firstSeenMilliseconds: record.firstSeenMilliseconds)
    }
}
