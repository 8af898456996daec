public import Chain
import EVM
public import EthereumChain
import Primitives
public import Seals
import Validation

/// An Ethereum network: its genesis, its forks, and how its validators seal.
public struct EthereumNetwork: Sendable {
    public let genesis: EthereumBlock
    /// After the genesis, or after a later block, from which on blocks are executed.
    public var accounts: [GenesisAccount]
    public let rules: EthereumRules
    /// Nil where nobody seals: then what the blocks lead to is checked, and who made them is taken on trust.
    public let seals: SealSettings?
    /// The client profile that `rules` and `seals` come from, as `--client` takes it.
    public var profile: String?
    /// What other clients and versions make of the same genesis.
    public var alternatives: [RuleVariant] = []
    public var caveats: [RuleCaveat] = []
    /// Whether a node has reported the chain id of the genesis.
    public var isChainIDConfirmed = true

    public init(genesis: EthereumBlock, accounts: [GenesisAccount], rules: EthereumRules, seals: SealSettings?) {
        (self.genesis, self.accounts) = (genesis, accounts)
        (self.rules, self.seals) = (rules, seals)
    }
}

// MARK: Other explanations of a mismatch

extension EthereumNetwork {
    /// What may explain that `block` breaks `rule`: unknown rules, or else the first caveat that covers it.
    func caveat(about block: EthereumBlock, breaking rule: String) -> String? {
        rules.unknownRules(of: block.header)?.description ?? caveats.first { $0.covers(block, breaking: rule) }?.reason
    }

    /// The rules to try before `block` is called wrong: other profiles, other forks, no reward from the start,
    /// and the chain id that its transactions were signed for.
    func variants(for block: EthereumBlock) -> [RuleVariant] {
        let header = block.header
        var variants = alternatives
        let configured = rules.phase(of: header).fork
        // An earlier fork is an explanation only for a header that does not have the fields of the configured one.
        for fork in Fork.allCases where fork > configured || (fork < configured && !header.hasFields(of: configured)) {
            variants.append(
                RuleVariant(
                    cause:
                        "the block is valid under \(fork.rawValue), but the genesis has \(configured.rawValue) at this "
                        + "block; use the genesis that the nodes run with today",
                    rules: rules.running(fork), seals: seals))
        }
        if header.number == 1, var unpaid = rules.permissioned?[header], !unpaid.blockReward.isZero {
            var rules = rules
            unpaid.blockReward = 0
            rules.permissioned = Schedule(unpaid)
            variants.append(
                RuleVariant(
                    cause: "the chain does not pay the block reward that the genesis has", rules: rules, seals: seals))
        }
        if !isChainIDConfirmed,
            let other = block.transactions.compactMap(\.chainID).first(where: { $0 != rules.chainID })
        {
            var rules = rules
            rules.chainID = other
            variants.append(
                RuleVariant(
                    cause: "the block is valid on chain id \(other), and the genesis has \(self.rules.chainID)",
                    rules: rules, seals: seals))
        }
        return variants.filter {
            header.hasFields(of: $0.rules.phase(of: header).fork)
                && $0.seals?.format[header.number] == seals?.format[header.number]
        }
    }

    /// Why a header that cannot be read in the format of the genesis may be valid nevertheless.
    ///
    /// - Parameter hash: The hash that the node reports for it, if any.
    func formatMismatch(of header: EthereumHeader, named hash: Hash32?) -> String? {
        let expected = seals?.format[header.number]
        if seals?.endsAtMerge == true, header.difficulty.isZero,
            header.extraData.count <= EthereumRules.extraDataBytesMax
        {
            return "the network has moved to proof of stake, and Firetower does not follow it past that point"
        }
        let found = SealFormat.allCases.first { format in
            guard format != expected, let other = try? ForeignHeader(header, in: format) else { return false }
            return header.prevRandao == format.digest && (hash ?? other.hash) == other.hash
        }
        return found.map {
            "the block is in the seal format of \($0.name), but the genesis configures \(expected?.name ?? "none") for "
                + "it; check the consensus section and the transitions of the genesis"
        }
    }

    /// Set if the genesis block itself has unknown rules, or is not in the seal format that the genesis configures.
    public var genesisDoubt: Doubt? {
        if let unknown = rules.unknownRules(of: genesis.header) {
            return Doubt(at: 0, "an audit cannot check it", cause: unknown.description)
        }
        guard let seals else { return nil }
        do throws(RLPError) {
            _ = try seals.read(genesis.header)
            return nil
        } catch {
            return Doubt(
                at: 0, "the extraData of the genesis is not valid for \(seals.format[0].name) (\(error))",
                cause: formatMismatch(of: genesis.header, named: nil)
                    ?? "the genesis names the wrong consensus protocol, or its extraData is incomplete")
        }
    }
}

extension RuleVariant {
    /// Whether executing `block` under these rules gives what its header says.
    func reproduces<Ledger: LedgerReader>(
        _ block: EthereumBlock, by proposer: Address?, reading ledger: Ledger
    ) throws(Ledger.Failure) -> Bool {
        let result: EthereumBlockResult
        do throws(EthereumFailure<Ledger.Failure>) {
            result = try execute(block, by: proposer, reading: ledger, under: rules)
        } catch {
            if case .unreadable(let failure) = error { throw failure }
            return false
        }
        return (try? result.check(block.header)) != nil
    }
}

extension EthereumHeader {
    /// Whether a block of `fork` can have these optional fields. Besu may omit those after the base fee.
    fileprivate func hasFields(of fork: Fork) -> Bool {
        (baseFeePerGas != nil) == (fork >= .london) && (withdrawalsRoot == nil || fork >= .shanghai)
            && (excessBlobGas == nil || fork >= .cancun) && (requestsHash == nil || fork >= .prague)
            && (blockAccessListHash != nil) == (fork >= .amsterdam)
    }
}
