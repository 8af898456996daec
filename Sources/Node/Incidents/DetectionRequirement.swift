/// Which nodes must detect an injected fault for `inject --wait` to succeed.
public enum DetectionRequirement: String, Sendable, CaseIterable {
    /// One honest node, whether it is a validator or a ranger.
    case any
    /// One honest ranger.
    case ranger
    /// All honest rangers of the network, including those that are not running. There must be at least one.
    case everyRanger = "every-ranger"

    func isMet(by detectors: [String], rangers: [String]) -> Bool {
        switch self {
        case .any: !detectors.isEmpty
        case .ranger: rangers.contains(where: detectors.contains)
        case .everyRanger: !rangers.isEmpty && rangers.allSatisfy(detectors.contains)
        }
    }
}
