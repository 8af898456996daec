import FaultCatalog
import NodeAPI
import Primitives

/// The latest notices of this process, oldest first.
struct NoticeList: Sendable {
    private static let countMax: Int = 1_024

    private var reports: [NoticeReport] = []

    /// At the limit, the most frequent kind makes room, so that a flood of one kind hides no other.
    mutating func add(_ sign: FaultSign, at time: UInt64) {
        let number: UInt64 = max((reports.last?.number ?? 0) + 1, time)
        if reports.count == Self.countMax {
            let counts: [NoticeKind: Int] = Dictionary(reports.map { ($0.notice, 1) }, uniquingKeysWith: +)
            let most: Int? = counts.values.max()
            reports.remove(at: reports.firstIndex { counts[$0.notice] == most } ?? 0)
        }
        reports.append(NoticeReport(sign, number: number, time: time))
    }

    func reports(after number: UInt64) -> [NoticeReport] { reports.filter { $0.number > number } }
}
