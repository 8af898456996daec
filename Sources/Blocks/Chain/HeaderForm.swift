package import Primitives

/// Which fields a header has. Each form is named after the first hardfork that has it, and adds fields at the end.
package enum HeaderForm: UInt8, Comparable, Sendable {
    case istanbul = 15
    /// Adds `baseFeePerGas`.
    case london = 16
    /// Adds `withdrawalsRoot`.
    case shanghai = 17
    /// Adds `blobGasUsed`, `excessBlobGas` and `parentBeaconBlockRoot`.
    case cancun = 20
    /// Adds `requestsHash`.
    case prague = 21
    /// Adds `blockAccessListHash` and `slotNumber`.
    case amsterdam = 23

    package init(_ hardfork: Hardfork) {
        self =
            switch hardfork {
            case .istanbul, .berlin: .istanbul
            case .london, .paris: .london
            case .shanghai: .shanghai
            case .cancun: .cancun
            case .prague, .osaka: .prague
            case .amsterdam: .amsterdam
            }
    }

    private static let acceptance: TaskLocal<Bool> = TaskLocal(wrappedValue: true)

    /// False if every header that is decoded must have Prague's form.
    package static var decodesAll: Bool { acceptance.get() }

    /// Sets `decodesAll` for `body`. It covers the headers inside proofs and other values too.
    package static func decoding<Value>(all: Bool, _ body: () -> Value) -> Value {
        all == decodesAll ? body() : acceptance.withValue(all, operation: body)
    }

    package var fieldCount: Int { Int(rawValue) }

    package static func < (left: HeaderForm, right: HeaderForm) -> Bool { left.rawValue < right.rawValue }
}

extension FeatureEntry {
    /// The amendment with which headers have exactly the fields of their hardfork, and native contracts read any such form.
    package static let exactHeaders: FeatureEntry = FeatureEntry(name: "exactHeaders")
}

extension Hardfork {
    /// Whether a chain needs the `exactHeaders` amendment for its headers to have the fields of this hardfork.
    package var needsExactHeaders: Bool { self < .prague }
}

extension ChainRules {
    /// Whether the headers have the fields of the chain's hardfork. Otherwise they have Prague's.
    package var hasExactHeaders: Bool {
        !hardfork.needsExactHeaders || feature(named: FeatureEntry.exactHeaders.name) != nil
    }

    /// Otherwise a header of another form than Prague's is malformed input for the chain's native contracts.
    package var contractsReadAllHeaderForms: Bool {
        headerForm != .prague || feature(named: FeatureEntry.exactHeaders.name) != nil
    }

    package var headerForm: HeaderForm { hasExactHeaders ? HeaderForm(hardfork) : .prague }

    /// The difficulty of a header. Before Paris, the opcode of PREVRANDAO is DIFFICULTY, and the header has its result.
    package func difficulty(prevRandao: Hash32) -> UInt256 {
        hardfork < .paris && hasExactHeaders ? UInt256(prevRandao) : 0
    }
}

extension Header {
    /// The header of a block that has executed nothing yet, with the fields and the difficulty that `rules` prescribe.
    package func conforming(to rules: ChainRules) -> Header {
        var header: Header = self
        header.form = rules.headerForm
        header.difficulty = rules.difficulty(prevRandao: prevRandao)
        header.blockAccessListHash = rules.emptyAccessListHash
        header.slotNumber = rules.slotNumber(at: number)
        return header
    }
}
