package import Chain
package import EVM
package import Primitives

/// One of Ethereum's hardforks that begin at a time.
package struct TimedHardfork: Sendable {
    /// In a genesis, "Time" follows it.
    package let name: String
    /// Nil if this version cannot execute it.
    package let fork: Fork?
    /// Nil if it keeps the schedule of the hardfork before it.
    package let blobs: BlobSchedule?
    /// The fields that it adds to the header, named as in JSON.
    package let headerFields: [String]

    /// In order. A hardfork becomes known to every reader of a schedule when its row names a `Fork`.
    package static let all: [TimedHardfork] = [
        .init("shanghai", .shanghai, blobs: BlobSchedule.none, adding: ["withdrawalsRoot"]),
        .init("cancun", .cancun, blobs: .cancun, adding: ["blobGasUsed", "excessBlobGas", "parentBeaconBlockRoot"]),
        .init("prague", .prague, blobs: .prague, adding: ["requestsHash"]),
        .init("osaka", .osaka, blobs: .prague),
        .init("bpo1", .osaka, blobs: .firstBlobFork),
        .init("bpo2", .osaka, blobs: .secondBlobFork),
        .init("amsterdam", .amsterdam, blobs: nil, adding: ["blockAccessListHash", "slotNumber"]),
        .init("bpo3", .osaka, blobs: .secondBlobFork),
        .init("bpo4", .osaka, blobs: .secondBlobFork),
        .init("bpo5", .osaka, blobs: .secondBlobFork),
    ]

    private init(_ name: String, _ fork: Fork?, blobs: BlobSchedule?, adding headerFields: [String] = []) {
        self.name = name
        self.fork = fork
        self.blobs = blobs
        self.headerFields = headerFields
    }

    /// When a chain activates a hardfork.
    package struct Activation: Sendable {
        fileprivate let hardfork: TimedHardfork
        /// In Unix seconds, and 0 if the hardfork is active in the genesis.
        fileprivate let time: UInt64
        fileprivate let blobs: BlobSchedule?

        /// - Parameter blobs: Replaces the hardfork's own schedule.
        package init(_ hardfork: TimedHardfork, at time: UInt64, blobs: BlobSchedule? = nil) {
            self.hardfork = hardfork
            self.time = time
            self.blobs = blobs ?? hardfork.blobs
        }
    }
}

extension EthereumRules {
    /// The schedule of a genesis or of a public chain. A hardfork implies all earlier ones.
    ///
    /// - Parameter activations: In the order of `TimedHardfork.all`.
    package init(chainID: UInt64, earlyForks: [EarlyFork], activations: [TimedHardfork.Activation]) {
        let known: [TimedHardfork.Activation] = activations.filter { $0.hardfork.fork != nil }
        var phases: [Phase] = []
        for time in known.map(\.time).sorted() where time != phases.last?.activation {
            let active: [TimedHardfork.Activation] = known.filter { $0.time <= time }
            guard let fork = active.compactMap(\.hardfork.fork).max(),
                fork != phases.last?.fork || active.last?.time == time
            else { continue }
            phases.append(Phase(activation: time, fork: fork, blobs: active.compactMap(\.blobs).last ?? .prague))
        }
        // A chain without such hardforks has no block at this time.
        if phases.isEmpty { phases = [Phase(activation: .max, fork: .shanghai, blobs: .none)] }
        self.init(chainID: chainID, phases: phases, earlyForks: earlyForks)
        unknownHardforks = activations.filter { $0.hardfork.fork == nil }.map {
            UnknownHardfork($0.hardfork.name, from: .time($0.time))
        }
    }

    /// The rules of a block, unless they are unknown. Call this before judging or continuing another network's block.
    ///
    /// - Parameters:
    ///   - isMerged: Whether the block is past the merge, if the schedule does not say so.
    ///   - unknownField: A field of the block's header that no supported hardfork has.
    package func knownPhase(
        at height: Height, time: UInt64, isMerged: Bool = false, unknownField: String? = nil
    ) throws(UnknownRules) -> Phase {
        if let unknown = UnknownRules(at: height, time: time, unknownField: unknownField, among: unknownHardforks) {
            throw unknown
        }
        return phase(at: height, time: time, isMerged: isMerged)
    }

    /// Why the rules of the block with this header are unknown. Nil if they are known.
    package func unknownRules(of header: EthereumHeader, unknownField: String? = nil) -> UnknownRules? {
        let unknown: UnknownRules? = UnknownRules(
            at: header.number, time: header.timestamp, unknownField: unknownField, among: unknownHardforks)
        // The genesis may have been written before the network chose a time for that hardfork.
        let isUnscheduled: Bool = header.blockAccessListHash != nil && !phases.contains { $0.fork >= .amsterdam }
        return unknown ?? (isUnscheduled ? .unscheduledHardfork(Fork.amsterdam.rawValue.lowercased()) : nil)
    }

    /// The same for an encoded block, whose body may not be readable. Nil also if its known header fields are not.
    package func unknownRules(ofBlock encoding: RLPDecoder) -> (height: Height, reason: UnknownRules)? {
        let (header, hasMore): (EthereumHeader, Bool)
        do throws(RLPError) {
            (header, hasMore) = try EthereumHeader.knownPart(ofBlock: encoding)
        } catch {
            // The caller reports that when it decodes the block.
            return nil
        }
        let field: String? = hasMore ? "number \(EthereumHeader.knownFields.count + 1)" : nil
        return unknownRules(of: header, unknownField: field).map { (header.number, $0) }
    }
}

extension Hardfork {
    /// Nil if our own chains cannot run `fork`.
    package init?(_ fork: Fork) { self.init(rawValue: fork.rawValue.lowercased()) }
}

extension EthereumRules.Phase {
    /// The hardfork with which one of our own chains runs these rules.
    package func hardfork() throws(UnknownRules) -> Hardfork {
        guard let hardfork = Hardfork(fork) else { throw .hardfork(fork.rawValue.lowercased()) }
        return hardfork
    }
}

extension EthereumHeader {
    /// The fields of the latest supported hardfork, named as in JSON.
    package static let knownFields: [String] =
        [
            "parentHash", "sha3Uncles", "miner", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom",
            "difficulty", "number", "gasLimit", "gasUsed", "timestamp", "extraData", "mixHash", "nonce",
            "baseFeePerGas",
        ] + TimedHardfork.all.filter { $0.fork != nil }.flatMap(\.headerFields)

    fileprivate static func knownPart(ofBlock encoding: RLPDecoder) throws(RLPError) -> (EthereumHeader, hasMore: Bool)
    {
        var decoder: RLPDecoder = encoding
        var block: RLPDecoder = try decoder.list()
        var header: RLPDecoder = try block.list()
        var fields: [Bytes] = []
        while !header.isAtEnd, fields.count < knownFields.count { fields.append(try header.rawItem()) }
        var encoder: RLPEncoder = .init()
        encoder.list { list in for field in fields { list.appendRaw(field) } }
        return (try EthereumHeader(rlp: encoder.bytes), !header.isAtEnd)
    }
}
