import Chain
import Configuration
import Platform
import Primitives
import Replays
import Storage

/// Moves an unfinished replay from `replay.rlp`, where releases up to 0.5.0 kept it, into the chain's file.
///
/// After the era's id, the file has an RLP list: the contracts, and for each block the id of its last override, its
/// envelopes and their senders.
///
/// - Parameter overrides: The pending ones, in the order of their ids.
func migrateReplayFile(in directory: String, era: Hash32, overrides: [Override], to store: ChainStore) throws {
    let path: String = directory + "/replay.rlp"
    guard FileManager.default.fileExists(atPath: path) else { return }
    if let bytes = try contentOfEraFile(at: path, era: era) {
        let entries: [ReplayEntry]
        do { entries = try replayEntries(in: bytes, overrides: overrides[...]) } catch {
            throw ConfigurationError.senseless(
                file: path, reason: "\(error). Delete the file to include the kept transactions in any order")
        }
        try store.replaceReplay(by: entries.filter { try store.view.place(ofTransaction: $0.key) == nil })
    }
    try SettingsFile.remove(path)
}

private func replayEntries(in bytes: Bytes, overrides: ArraySlice<Override>) throws -> [ReplayEntry] {
    var decoder: RLPDecoder = .init(bytes)
    var list: RLPDecoder = try decoder.list()
    let contracts: Set<Address> = Set(try list.array(of: Address.self, max: bytes.count))
    var later: ArraySlice<Override> = overrides
    var entries: [ReplayEntry] = []
    while !list.isAtEnd {
        let group: UInt64 = entries.last.map { $0.group + 1 } ?? 0
        let lastOverride: UInt64 = try list.uint64()
        let due: ArraySlice<Override> = later.prefix { $0.id <= lastOverride }
        later.removeFirst(due.count)
        entries += due.filter { !$0.isMining }.map { ReplayEntry($0, group: group) }
        for envelope in try list.array(of: Bytes.self, max: bytes.count) {
            let transaction: Transaction = try .init(envelope: envelope)
            let needsCode: Bool = transaction.to.map(contracts.contains) == true
            entries.append(ReplayEntry(transaction, group: group, traits: needsCode ? .needsCode : []))
        }
        try list.skip()
    }
    return entries
}
