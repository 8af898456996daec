import Chain
import Configuration
import EVM
import EthereumChain
import Follower
import JSON
import Primitives

/// The keys by which a client activates Ethereum's forks.
struct ForkKeys {
    /// In the order of the forks.
    var byHeight: [(name: String, fork: Fork)] = [
        ("homesteadBlock", .homestead), ("eip150Block", .tangerineWhistle), ("eip158Block", .spuriousDragon),
        ("byzantiumBlock", .byzantium), ("constantinopleBlock", .constantinople), ("petersburgBlock", .petersburg),
        ("istanbulBlock", .istanbul), ("berlinBlock", .berlin), ("londonBlock", .london),
    ]
    /// The client ignores the keys of later forks. Nil if it has them all.
    var latest: Fork?

    /// The keys that all clients have, for `GenesisKeys`.
    static let shared =
        """
        chainId homesteadBlock daoForkBlock daoForkSupport eip150Block eip150Hash eip155Block eip158Block byzantiumBlock
        constantinopleBlock petersburgBlock istanbulBlock muirGlacierBlock berlinBlock londonBlock arrowGlacierBlock
        grayGlacierBlock mergeNetsplitBlock terminalTotalDifficulty terminalTotalDifficultyPassed depositContractAddress
        blobSchedule ethash clique \(TimedHardfork.all.map { $0.name + "Time" }.joined(separator: " "))

        """

    /// The time at which the first fork by time activates, as the file has it.
    static func firstTime(in config: JSONReader) throws(JSONMismatch) -> UInt64? {
        try TimedHardfork.all.map { fork throws(JSONMismatch) in try config.optional(fork.name + "Time", .uint64) }
            .compactMap(\.self).min()
    }

    /// The chain without seals. A fork implies all earlier ones.
    func configuration(of genesis: GenesisFields) throws(JSONMismatch) -> ChainConfiguration {
        let config = genesis.config
        let chainID: UInt64 =
            if let id = genesis.defaultChainID, !config.has("chainId") { id } else {
                try config.required("chainId", .uint64)
            }
        var early: [EthereumRules.EarlyFork] = []
        for (name, fork) in byHeight where fork <= latest ?? fork {
            guard let height = try config.optional(name, .uint64) else { continue }
            // A fork at the height of the one before takes its place.
            early.removeAll { $0.activation >= height }
            early.append(EthereumRules.EarlyFork(activation: height, fork: fork))
        }
        let homestead: Height = early.first?.activation ?? .max
        if homestead > 0 { early.insert(EthereumRules.EarlyFork(activation: 0, fork: .homestead), at: 0) }
        var rules: EthereumRules = .init(chainID: chainID, earlyForks: early, activations: try activations(of: genesis))
        rules.unknownHardforks += try GenesisKeys.unknownHardforks(in: config).map {
            UnknownHardfork($0.name, from: .time(genesis.activation(at: $0.time)))
        }
        var caveats: [RuleCaveat] = []
        if homestead > 1, rules.phases[0].activation > 0 {
            let reason = "the chain begins under Frontier rules, which Firetower executes as Homestead"
            caveats.append(RuleCaveat(.heights(1...homestead - 1), reason))
        }
        if let height = config.value("daoForkBlock")?.word?.asUInt64, height > 0 {
            caveats.append(RuleCaveat(.heights(height...height), "Firetower does not apply the DAO fork"))
        }
        if let address = try config.optional("depositContractAddress", .hexAddress) { rules.depositContract = address }
        func starts(endingIn suffix: String, after start: UInt64) -> [UInt64] {
            let members = config.members.filter { $0.name.lowercased().hasSuffix(suffix) }
            return Set(members.compactMap { $0.value.word?.asUInt64 }.filter { $0 > start }).sorted()
        }
        rules.forkHeights = starts(endingIn: "block", after: 0)
        rules.forkTimes = starts(endingIn: "time", after: genesis.timestamp)
        return ChainConfiguration(rules: rules, caveats: caveats)
    }

    private func activations(of genesis: GenesisFields) throws(JSONMismatch) -> [TimedHardfork.Activation] {
        let schedules = try genesis.config.object("blobSchedule")
        var activations: [TimedHardfork.Activation] = []
        for hardfork in TimedHardfork.all {
            if let fork = hardfork.fork, let latest, fork > latest { continue }
            let name: String = hardfork.name
            guard let time = try genesis.config.optional(name + "Time", .uint64) else { continue }
            var chosen: BlobSchedule?
            if let schedules, let schedule = try schedules.object(name) {
                let known: BlobSchedule = hardfork.blobs ?? .secondBlobFork
                let blobs: BlobSchedule = .init(
                    target: try schedule.optional("target", .uint64) ?? known.target,
                    max: try schedule.optional("max", .uint64) ?? known.max,
                    baseFeeUpdateFraction: try schedule.optional("baseFeeUpdateFraction", .uint64)
                        ?? known.baseFeeUpdateFraction)
                guard blobs.max > 0, blobs.max <= 1_000, blobs.target <= blobs.max, blobs.baseFeeUpdateFraction > 0
                else {
                    throw schedules.invalid(
                        name, "expected a max from 1 to 1,000, a target up to max, and a baseFeeUpdateFraction above 0")
                }
                chosen = blobs
            }
            activations.append(TimedHardfork.Activation(hardfork, at: genesis.activation(at: time), blobs: chosen))
        }
        return activations
    }
}

extension GenesisFields {
    /// A hardfork that begins by the time of block 0 applies to every block.
    fileprivate func activation(at time: UInt64) -> UInt64 { time <= timestamp ? 0 : time }
}
