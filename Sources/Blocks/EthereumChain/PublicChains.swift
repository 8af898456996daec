import EVM
import Primitives

extension EthereumRules {
    /// The Unix times at which the hardforks of mainnet, Sepolia, Holesky and Hoodi begin.
    private static let publicTimes: [UInt64: [String: UInt64]] = [
        1: [
            "shanghai": 1_681_338_455, "cancun": 1_710_338_135, "prague": 1_746_612_311, "osaka": 1_764_798_551,
            "bpo1": 1_765_290_071, "bpo2": 1_767_747_671, "amsterdam": 1_800_974_423,
        ],
        11_155_111: [
            "shanghai": 1_677_557_088, "cancun": 1_706_655_072, "prague": 1_741_159_776, "osaka": 1_760_427_360,
            "bpo1": 1_761_017_184, "bpo2": 1_761_607_008, "amsterdam": 1_791_294_816,
        ],
        17_000: [
            "shanghai": 1_696_000_704, "cancun": 1_707_305_664, "prague": 1_740_434_112, "osaka": 1_759_308_480,
            "bpo1": 1_759_800_000, "bpo2": 1_760_389_824,
        ],
        560_048: [
            "shanghai": 0, "cancun": 0, "prague": 1_742_999_832, "osaka": 1_761_677_592, "bpo1": 1_762_365_720,
            "bpo2": 1_762_955_544, "amsterdam": 1_797_361_944,
        ],
    ]
    /// The other chains began with Paris. Mainnet's Frontier blocks count as Homestead, as they do in a genesis.
    private static let publicHeights: [UInt64: KeyValuePairs<Height, Fork>] = [
        1: [
            0: .homestead, 2_463_000: .tangerineWhistle, 2_675_000: .spuriousDragon, 4_370_000: .byzantium,
            7_280_000: .petersburg, 9_069_000: .istanbul, 12_244_000: .berlin, 12_965_000: .london, 15_537_394: .paris,
        ],
        11_155_111: [0: .london, 1_450_409: .paris],
    ]

    /// The schedule of one of Ethereum's public chains. Nil for any other id.
    package init?(publicChain chainID: UInt64) {
        guard let times = Self.publicTimes[chainID] else { return nil }
        let heights: KeyValuePairs<Height, Fork> = Self.publicHeights[chainID] ?? [0: .paris]
        self.init(
            chainID: chainID, earlyForks: heights.map { EarlyFork(activation: $0.key, fork: $0.value) },
            activations: TimedHardfork.all.compactMap { hardfork in
                times[hardfork.name].map { TimedHardfork.Activation(hardfork, at: $0) }
            })
    }
}
