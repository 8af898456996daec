package import Primitives

/// A hardfork in a chain's schedule that this version does not implement.
package struct UnknownHardfork: Hashable, Sendable, CustomStringConvertible {
    package enum Start: Hashable, Sendable {
        case height(Height)
        /// In Unix seconds.
        case time(UInt64)
    }

    package let name: String
    package let start: Start

    package init(_ name: String, from start: Start) {
        self.name = name
        self.start = start
    }

    package var description: String {
        switch start {
        case .height(let height): "the unsupported hardfork \(name.escapingControls()) begins at block \(height)"
        case .time(let time): "the unsupported hardfork \(name.escapingControls()) begins at the timestamp \(time)"
        }
    }

    fileprivate func isActive(at height: Height, time: UInt64) -> Bool {
        switch start {
        case .height(let first): first <= height
        case .time(let first): first <= time
        }
    }
}

/// Why this version does not know a block's rules. It says nothing against the block or the node that serves it.
package enum UnknownRules: Error, Hashable, Sendable, CustomStringConvertible {
    case hardfork(String)
    /// The header has the fields of a hardfork that the chain's schedule lacks.
    case unscheduledHardfork(String)
    /// The field's name in JSON, or its position in the encoding.
    case headerField(String)

    /// Decides for the schedules of Ethereum and Kaia alike. Nil if the block's rules are known.
    ///
    /// - Parameter unknownField: A field of the block's header that no supported hardfork has.
    package init?(at height: Height, time: UInt64, unknownField: String?, among hardforks: [UnknownHardfork]) {
        if let hardfork = hardforks.first(where: { $0.isActive(at: height, time: time) }) {
            self = .hardfork(hardfork.name)
        } else if let unknownField {
            self = .headerField(unknownField)
        } else {
            return nil
        }
    }

    package var description: String {
        switch self {
        case .hardfork(let name): "the chain runs the unsupported hardfork \(name.escapingControls())"
        case .unscheduledHardfork(let name):
            "the header has the fields of the hardfork \(name), but the genesis has no \(name)Time"
        case .headerField(let name):
            "the header has the unknown field \(name.escapingControls()), which may belong to a later hardfork"
        }
    }
}
