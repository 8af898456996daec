import FaultCatalog
import FaultProofs
import Launcher
import NodeAPI
import Primitives

/// Whether the faults that are known are those that a test expects.
struct FaultComparison {
    /// The faults of one chain, and the ids of those that need not be expected. Only a descendant has a name.
    /// `overrides` describes each validator's overrides that no client has requested.
    typealias Chain = (child: String?, flags: [FaultLab.Flag], excused: Set<Hash32>, overrides: [String])

    /// Faults without a proof.
    let missing: [String]
    /// Proofs that belong to none of the faults, each once.
    let surplus: [String]
    /// The expected faults in words.
    private let expected: [String]

    init(_ wanted: [ExpectedFault], _ chains: [Chain]) {
        let all: [FaultLab.Flag] = chains.flatMap(\.flags)
        let undone: Set<Hash32> = Set(all.filter(\.isUndone).map(\.id))
        let standing: [FaultLab.Flag] = all.filter { !undone.contains($0.id) }
        let overrides: [String] = chains.flatMap(\.overrides)
        expected = wanted.map {
            $0.name + ($0.isOverride || $0.isProven(by: standing) ? "" : " (undone by a rollback)")
        }
        missing = wanted.filter { $0.isOverride ? overrides.isEmpty : !$0.isProven(by: all) }.map(\.name)
        surplus =
            chains.flatMap { child, flags, excused, _ -> [String] in
                let allowed: [FaultLab.Flag] = flags.filter { flag in
                    excused.contains(flag.id) || wanted.contains { $0.explains(flag, among: flags) }
                }
                let ids: Set<Hash32> = Set(allowed.map(\.id))
                return flags.filter { flag in !ids.contains(flag.id) && !allowed.contains(where: flag.follows) }.map {
                    flag in
                    "\(flag.fault.kind.name) \(flag.fault.rule) at height \(flag.height)\(child.map { " of \($0)" } ?? "")"
                        + (undone.contains(flag.id) ? " (undone, but not injected)" : "")
                }
            }.distinct + (wanted.contains(where: \.isOverride) ? [] : overrides)
    }

    var isMet: Bool { missing.isEmpty && surplus.isEmpty }

    /// Whether waiting for more faults cannot change the verdict.
    var isFinal: Bool { missing.isEmpty || !surplus.isEmpty }

    var text: String {
        guard !isMet else {
            return "As expected: \(expected.isEmpty ? "no fault" : expected.joined(separator: ", "))."
        }
        let parts = [("missing", missing), ("not expected", surplus)].filter { !$0.1.isEmpty }
        return "Not as expected: " + parts.map { "\($0.0): \($0.1.joined(separator: ", "))" }.joined(separator: "; ")
            + "."
    }
}

/// A fault or a rule that `--expect` names.
struct ExpectedFault {
    let name: String
    let proofs: [FaultRow.ProofSort]

    /// The one fault without a proof that can be expected, because it changes the state.
    static let inventedOverride: ExpectedFault = .init(name: "invented-override", proofs: [])

    fileprivate var isOverride: Bool { name == Self.inventedOverride.name }
    private var isFork: Bool { FaultKind(rawValue: name) == .fork }

    /// Conflicting votes come with a fork, but do not prove one.
    fileprivate func isProven(by flags: [FaultLab.Flag]) -> Bool {
        flags.contains { fits($0) && (!isFork || $0.fault.kind == .fork) }
    }

    /// Whether the flag may come of this fault. A fork explains only the votes of its own era, from its height on.
    fileprivate func explains(_ flag: FaultLab.Flag, among flags: [FaultLab.Flag]) -> Bool {
        fits(flag)
            && (!isFork
                || flags.contains {
                    $0.fault.kind == .fork && $0.fault.era == flag.fault.era && $0.height <= flag.height
                })
    }

    private func fits(_ flag: FaultLab.Flag) -> Bool {
        proofs.contains { $0.fits(kind: flag.fault.kind.name, rule: flag.fault.rule) }
    }
}
