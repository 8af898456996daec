import Coordination
import Incidents
import Primitives

extension Survey.Node {
    /// Whether one of the two reports an injected fault that makes their link useless. Their connection may still be open.
    func isCut(from other: Survey.Node) -> Bool { cuts(other) || other.cuts(self) }

    private func cuts(_ other: Survey.Node) -> Bool {
        status?.disturbances.contains { fault in
            fault.peer == other.address
                && countsAsCut(
                    isCut: fault.kind == .partition, delay: .milliseconds(fault.kind == .delay ? fault.amount ?? 0 : 0),
                    lossPercent: fault.kind == .loss ? UInt64(clamping: fault.amount ?? 0) : 0)
        } == true
    }
}
