public import FaultCatalog

/// A fault of the catalogue that the lab provokes.
public struct CatalogueFault: Sendable, Hashable {
    /// Its name on the command line and in scenario files.
    public let name: String
    /// Its row in faults.md.
    public let id: String
    /// Every level at which the lab must show it.
    public let levels: [FaultLevel]

    init(_ name: String, _ id: String, _ levels: [FaultLevel]) {
        (self.name, self.id, self.levels) = (name, id, levels)
    }
}

/// The faults that the lab must show: all that can be injected, and those that it causes from outside the nodes.
public enum Catalogue {
    public static let faults: [CatalogueFault] =
        FaultKind.builtIn.map { CatalogueFault($0.rawValue, $0.row.id, $0.levels) } + [
            CatalogueFault("twin", "C17", [.conduct]),
            CatalogueFault("partition-majority", "N1", [.network]),
            CatalogueFault("partition-halves", "N2", [.network]),
            CatalogueFault("delay", "N4", [.network]),
            CatalogueFault("garbage-frames", "N8", [.network]),
            CatalogueFault("oversize-frame", "N9", [.network]),
            CatalogueFault("kill", "D1", [.process]),
            CatalogueFault("pause", "D2", [.process]),
            CatalogueFault("torn-vote-log", "D4", [.process]),
            CatalogueFault("kill-all", "D9", [.process]),
            CatalogueFault("rpc-flood", "R1", [.client]),
            CatalogueFault("huge-request", "R3", [.client]),
        ]

    public static func fault(named name: String) -> CatalogueFault? {
        faults.first { $0.name == name }
    }
}
