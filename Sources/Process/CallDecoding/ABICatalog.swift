import EVM
package import Primitives

/// Finds the ABI entry of a call, a log or revert data by its selector or first topic.
///
/// The ABI of the contract at the address comes first, then the added ABIs in their order, then the standard entries.
/// The first entry that decodes the data is used.
package struct ABICatalog {
    private struct Key: Hashable {
        let kind: ABIEntry.Kind
        let identifier: Bytes
        /// Nil for entries that any contract may have.
        let contract: Address?
    }

    private var entries: [Key: [ABIEntry]] = [:]
    private var names: [Address: String] = [:]
    private var compiled: [CompiledContract] = []
    private let standard = Dictionary(grouping: StandardABI.entries) {
        Key(kind: $0.kind, identifier: $0.identifier, contract: nil)
    }

    package init() {}

    /// - Parameter contract: The only contract that has this ABI, if that is known.
    package mutating func add(_ document: ABIDocument, of contract: (name: String, address: Address)? = nil) {
        if let contract { names[contract.address] = contract.name }
        compiled += document.contracts
        for entry in document.entries {
            let key = Key(kind: entry.kind, identifier: entry.identifier, contract: contract?.address)
            if entries[key]?.contains(entry) != true { entries[key, default: []].append(entry) }
        }
    }

    package var hasArtifacts: Bool { !compiled.isEmpty }

    /// Names the contract after the artifact with this code, unless several names fit.
    package mutating func identify(_ contract: Address, by code: Bytes) {
        let found: Set<String> = Set(compiled.filter { $0.matches(code) }.map(\.name))
        if found.count == 1, names[contract] == nil { names[contract] = found.first }
    }

    func name(of contract: Address) -> String? { names[contract] }

    /// Decodes call data as a function, or revert data as an error.
    func decode(_ data: Bytes, as kind: ABIEntry.Kind, of contract: Address?) -> DecodedEntry? {
        candidates(kind, Bytes(data.prefix(4)), contract).compactMap { $0.decode(data) }.first
    }

    func decode(_ log: LogRecord) -> DecodedEntry? {
        candidates(.event, log.topics.first?.bytes ?? [], log.address)
            .compactMap { $0.decode(topics: log.topics, data: log.data) }.first
    }

    private func candidates(_ kind: ABIEntry.Kind, _ identifier: Bytes, _ contract: Address?) -> [ABIEntry] {
        let general = Key(kind: kind, identifier: identifier, contract: nil)
        let own = contract.flatMap { entries[Key(kind: kind, identifier: identifier, contract: $0)] } ?? []
        return own + entries[general, default: []] + standard[general, default: []]
    }
}
