import Chain
import JSON
import Primitives

// What is known of the origin's own rules. A fork always runs Ethereum's.
extension PinnedBlock {
    /// The Unix times at which Shanghai, Cancun, Prague and Osaka began on mainnet, Sepolia, Holesky and Hoodi.
    private static let schedules: [UInt64: [UInt64]] = [
        1: [1_681_338_455, 1_710_338_135, 1_746_612_311, 1_764_798_551],
        11_155_111: [1_677_557_088, 1_706_655_072, 1_741_159_776, 1_760_427_360],
        17_000: [1_696_000_704, 1_707_305_664, 1_740_434_112, 1_759_308_480],
        560_048: [0, 0, 1_742_999_832, 1_761_677_592],
    ]
    /// The heights at which Istanbul, Berlin, London and Paris began. The younger chains had them all from the start.
    private static let earlyHeights: [UInt64: [Height]] = [
        1: [9_069_000, 12_244_000, 12_965_000, 15_537_394], 11_155_111: [0, 0, 0, 1_450_409],
    ]
    static let slotSeconds: UInt64 = 12
    private static let arbitrumChains: Set<UInt64> = [42_161, 42_170, 421_614]
    /// OP Mainnet, Base, Unichain, World Chain, Zora, Mode and Ink, and the test networks of OP, Base and RISE.
    private static let optimismChains: Set<UInt64> = [
        10, 8_453, 130, 480, 7_777_777, 34_443, 57_073, 11_155_420, 84_532, 11_155_931,
    ]
    /// L1Block, which every OP Stack chain has.
    static let optimismContract: Address = Address([0x42] + Bytes(repeating: 0, count: 18) + [0x15])

    /// How many of our hardforks have begun by the next block. Nil if the chain's schedule is not known.
    private var hardforksBegun: Int? {
        guard let byTime = Self.schedules[chainID]?.count(where: { $0 <= timestamp + Self.slotSeconds }) else {
            return nil
        }
        let heights: [Height] = Self.earlyHeights[chainID] ?? [0, 0, 0, 0]
        return byTime > 0 ? heights.count + byTime : heights.count { $0 <= pin.number + 1 }
    }

    /// That of the origin's next block, or the nearest that we have. Nil if it is not known.
    var hardfork: Hardfork? { hardforksBegun.map { Hardfork.allCases[max($0, 1) - 1] } }

    /// Why a fork cannot run the rules of the origin's next block. Nil if nothing is known against that.
    var unsupportedRules: String? {
        if let name = development.unsupportedHardfork { return "the origin runs the unsupported hardfork \(name)" }
        if hardforksBegun == 0 { return "block \(pin.number) is before Istanbul, the earliest supported hardfork" }
        // EIP-7928 and EIP-7843
        guard ["blockAccessListHash", "slotNumber"].contains(where: { fields[$0]?.isNull == false }) else { return nil }
        return "block \(pin.number) is past Osaka, the latest supported hardfork"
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
                Self.arbitrumChains.contains(chainID) || fields["l1BlockNumber"] != nil,
                "Arbitrum: its precompiled contracts are missing. Only in anvil's place is block.number the L1 "
                    + "height, and ArbSys.arbBlockNumber available."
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
