@_exported public import ABI
public import Chain
public import Crypto
import EVM
import Primitives
public import Validation

/// The native contracts of the chain. A new one is a file with its `SystemContract`, an address in `SystemAddress`
/// and a line here.
public enum SystemContracts {
    /// What the EVM calls at their addresses, on the chain that starts with `genesis`.
    static func contracts(of genesis: Genesis, verifying scheme: any SignatureScheme = P256()) -> NativeContracts {
        let rules = genesis.rules
        var natives = contracts(under: rules)
        if rules.canHaveChildren {
            natives = natives.with(
                DeployedContract(ChainRegistry(rules, verifying: scheme)), at: SystemAddress.chainRegistry)
        }
        if rules.hasNeighbours {
            natives = natives.with(DeployedContract(Mailbox(rules, verifying: scheme)), at: SystemAddress.mailbox)
        }
        if let economy = rules.economy {
            let rangers = Rangers(genesis, economy, verifying: scheme)
            natives = natives.with(DeployedContract(Staking(rules, economy)), at: SystemAddress.staking)
                .with(DeployedContract(rangers), at: SystemAddress.rangers)
                .with(DeployedContract(Contributions(rangers)), at: SystemAddress.contributions)
        }
        return natives
    }

    /// Those that need no more than the rules.
    ///
    /// - Precondition: The rules are those of a genesis.
    static func contracts(under rules: ChainRules) -> NativeContracts {
        let rewards = DeployedContract(Rewards(rules))
        var natives = NativeContracts([rewards.interface.address: rewards])
        if rules.hasCouncilVotes {
            natives = natives.with(DeployedContract(CouncilVotes(rules)), at: SystemAddress.council)
        }
        if rules.isForDevelopment {
            natives = natives.with(DeployedContract(Development()), at: SystemAddress.development)
        }
        if rules.hasCourt { natives = natives.with(DeployedContract(Court(fund: rules.pocFund)), at: Court.address) }
        if rules.hasKlaytnTransactions {
            natives = natives.with(DeployedContract(AccountKeys()), at: SystemAddress.accountKeys)
            for precompile in KlaytnPrecompile.allCases { natives = natives.with(precompile, at: precompile.address) }
        }
        return natives
    }

    /// What clients are told of them, in ascending order of address.
    public static func interfaces(of genesis: Genesis) -> [ContractInterface] {
        let natives = contracts(of: genesis)
        return natives.addresses.compactMap { (natives[$0] as? any DescribedContract)?.interface }
    }
}

extension Genesis {
    /// What the chain is that starts here: this is the one place where it is put together.
    public var spec: ChainSpec { spec(verifying: P256()) }

    /// - Parameter scheme: What the signatures of nodes are made with; simulated networks have a quicker one.
    public func spec(verifying scheme: any SignatureScheme) -> ChainSpec {
        var spec = ChainSpec(
            self, natives: SystemContracts.contracts(of: self, verifying: scheme),
            succession: rules.hasCouncilVotes ? CouncilVotes.succession(under: rules) : nil,
            closing: SystemContracts.closing(under: rules))
        if rules.isForDevelopment { spec.timekeeper = Development.timekeeper }
        return spec
    }
}

extension SystemContracts {
    /// What the chain calls at the end of each block: it divides what the block has made, and at the end of an epoch pays
    /// those who have contributed.
    fileprivate static func closing(under rules: ChainRules) -> ChainSpec.ClosingCalls {
        guard let economy = rules.economy else {
            return { block, _ in [Rewards.distribution(to: block.beneficiary)] }
        }
        return { block, destroyed in
            [Rewards.settlement(for: block.beneficiary, destroyed: destroyed)]
                + (economy.ends(with: block.number) ? Contributions.payday : [])
        }
    }
}
