import Chain
import EVM
import EthJSON
import EthereumChain
import JSON
import Primitives

// What is known of the origin's own rules. A fork always runs Ethereum's.
extension PinnedBlock {
    private static let slotSeconds: UInt64 = 12
    /// One epoch. Slots may be empty, so the next block can be more than a slot away.
    private static let blockGapSecondsMax: UInt64 = 32 * slotSeconds
    private static let arbitrumChains: Set<UInt64> = [42_161, 42_170, 421_614]
    /// The first version of ArbOS with each of Ethereum's hardforks.
    private static let arbitrumUpgrades: [(version: UInt64, hardfork: Hardfork)] = [
        (1, .paris), (11, .shanghai), (20, .cancun), (40, .prague), (50, .osaka),
    ]
    /// OP Mainnet, Base, Unichain, World Chain, Zora, Mode and Ink, and the test networks of OP, Base and RISE.
    private static let optimismChains: Set<UInt64> = [
        10, 8_453, 130, 480, 7_777_777, 34_443, 57_073, 11_155_420, 84_532, 11_155_931,
    ]
    /// L1Block, which every OP Stack chain has.
    static let optimismContract: Address = Address([0x42] + Bytes(repeating: 0, count: 18) + [0x15])

    /// A test chain may have the id of a public one. Amsterdam's fields before that chain's activation show it.
    private var schedule: EthereumRules? {
        guard let rules = EthereumRules(publicChain: chainID) else { return nil }
        let isScheduled: Bool = rules.phase(at: pin.number, time: timestamp).fork >= .amsterdam
        return TimedHardfork(shownBy: fields)?.fork == Fork.amsterdam && !isScheduled ? nil : rules
    }

    /// The latest rules that this version has for the origin's next block. Nil if the chain's schedule is not known.
    var nextPhase: EthereumRules.Phase? {
        let time: UInt64 = replayed?["timestamp"]?.word?.asUInt64 ?? timestamp + Self.slotSeconds
        return schedule?.phase(at: pin.number + 1, time: time)
    }

    var isArbitrum: Bool { Self.arbitrumChains.contains(chainID) || fields["l1BlockNumber"] != nil }

    /// Nitro stores the version of ArbOS in bytes 16 to 23 of the mix hash. Nil for any other header.
    private var arbitrumHardfork: Hardfork? {
        guard isArbitrum, let mix = (replayed ?? fields)["mixHash"]?.word?.hash else { return nil }
        let version: UInt64 = mix.bytes[16..<24].reduce(0) { $0 << 8 | UInt64($1) }
        return Self.arbitrumUpgrades.last { $0.version <= version }?.hardfork
    }

    /// That of the origin's next block, or the nearest that we have. Nil if it is not known.
    ///
    /// Amsterdam changes the gas of most transactions, so a fork of the last Osaka block does not take it.
    var hardfork: Hardfork? {
        guard !isAmsterdam else { return .amsterdam }
        guard let fork = nextPhase?.fork else { return development.hardfork ?? arbitrumHardfork }
        return Fork.allCases.filter { $0 <= min(fork, .osaka) }.compactMap(Hardfork.init).last ?? .istanbul
    }

    /// Whether the replayed block, or else this one, has the rules of Amsterdam.
    private var isAmsterdam: Bool {
        if let reported = development.hardfork { return reported >= .amsterdam }
        let header: JSONValue = replayed ?? fields
        if TimedHardfork(shownBy: header)?.fork == .amsterdam { return true }
        guard let start = amsterdamTime, let time = header["timestamp"]?.word?.asUInt64 else { return false }
        return time >= start
    }

    /// Nil if the schedule lacks Amsterdam, and for a development node, which keeps its hardfork.
    private var amsterdamTime: UInt64? {
        isDevelopmentNode ? nil : schedule?.phases.first { $0.fork >= .amsterdam }?.activation
    }

    /// Set if the fork stays on Osaka although this may be the origin's last Osaka block.
    var secondsUntilAmsterdam: UInt64? {
        guard !isAmsterdam, let start = amsterdamTime, start > timestamp else { return nil }
        return start - timestamp <= Self.blockGapSecondsMax ? start - timestamp : nil
    }

    /// Why a fork cannot continue this block under the origin's rules. Nil if nothing is known against that.
    var unsupportedRules: UnknownRules? {
        if let name = development.unsupportedHardfork { return .hardfork(name) }
        // A header shows its hardfork on every chain.
        if let shown = TimedHardfork(shownBy: fields), Hardfork(rawValue: shown.name) == nil {
            return .hardfork(shown.name)
        }
        // Other chains have fields of their own. A later hardfork of Ethereum would also have all of Prague's.
        let mayBeLater: Bool = schedule != nil || fields["requestsHash"]?.word != nil
        let field: String? = mayBeLater ? EthereumHeader.unknownField(in: fields) : nil
        // A development node keeps its hardfork when its clock passes a later one of the chain whose id it has.
        let keepsRules: Bool = isDevelopmentNode && nextPhase?.fork ?? .osaka >= .istanbul
        guard schedule != nil, !keepsRules else { return field.map(UnknownRules.headerField) }
        return unsupportedRules(at: timestamp, unknownField: field)
    }

    /// Set if this is the last block before a hardfork that a fork cannot run.
    var nextUnsupportedRules: UnknownRules? {
        isDevelopmentNode ? nil : unsupportedRules(at: timestamp + Self.slotSeconds, unknownField: nil)
    }

    private func unsupportedRules(at time: UInt64, unknownField: String?) -> UnknownRules? {
        do throws(UnknownRules) {
            _ = try schedule?.knownPhase(at: pin.number + 1, time: time, unknownField: unknownField).hardfork()
            return nil
        } catch {
            return error
        }
    }

    /// Sentences about what differs from the origin.
    func differences(hasOptimismContract: Bool, hasAccountKeys: Bool) -> [String] {
        let client: String = clientVersion.lowercased()
        let found: [(Bool, String)] = [
            (
                hasOptimismContract || Self.optimismChains.contains(chainID),
                "OP Stack: no L1 fee is charged, there are no deposit transactions, and L1Block keeps its values."
            ),
            (
                isArbitrum,
                "Arbitrum: no L1 fee is charged, and its precompiled contracts are missing. Only in anvil's place is "
                    + "block.number the L1 height, and ArbSys.arbBlockNumber available."
            ),
            (
                namesKaia || (hasAccountKeys && resemblesKaia),
                "Kaia: Council and Rewards hide AddressBook (0x400) and Registry (0x401), and gas is Ethereum's."
            ),
            (
                client.hasPrefix("besu") || client.contains("quorum"),
                "Besu or GoQuorum: private state and permissions do not apply, and this council replaces the validators."
            ),
            (
                client.contains("firetower"),
                "Firetower: the origin's council\(hasAccountKeys ? " and votes" : ", votes and account keys") are not carried over."
            ),
            (
                fields["parentBeaconBlockRoot"]?.word.map { !$0.isZero && !client.contains("firetower") } ?? false,
                "Ethereum: blocks have no withdrawals, and old blobs are lost."
            ),
        ]
        return found.filter(\.0).map(\.1)
    }
}

extension TimedHardfork {
    /// The latest hardfork of which the header has a field.
    fileprivate init?(shownBy header: JSONValue) {
        guard let found = Self.all.last(where: { $0.headerFields.contains { header[$0]?.isNull == false } }) else {
            return nil
        }
        self = found
    }
}
