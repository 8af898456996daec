import Primitives

/// Combinations that `exactChange` tries before it gives up.
private let attemptsMax = 100_000
/// Different amounts that it combines, which bounds its recursion.
private let amountsMax = 512

/// The indices of amounts that add up to `total`. It prefers large ones.
func exactChange(_ total: UInt256, from amounts: [UInt256]) -> [Int]? {
    let groups: [[Int]] = Dictionary(grouping: amounts.indices.filter { amounts[$0] <= total }) { amounts[$0] }
        .sorted { $0.key > $1.key }.prefix(amountsMax).map(\.value)
    var attempts = 0
    func search(_ rest: UInt256, from position: Int) -> [Int]? {
        guard !rest.isZero else { return [] }
        guard position < groups.count else { return nil }
        let (group, amount) = (groups[position], amounts[groups[position][0]])
        let most: UInt64 = min((rest / amount).asUInt64 ?? .max, UInt64(group.count))
        for count in (0...most).reversed() where attempts < attemptsMax {
            attempts += 1
            if let found = search(rest - amount * UInt256(count), from: position + 1) {
                return group.prefix(Int(count)) + found
            }
        }
        return nil
    }
    return search(total, from: 0)
}
