package import Chain
package import Crypto
import NativeCalls
package import Primitives
import ShardContracts
import SystemContracts
package import Validation

/// The cast of every run: keys, wallets and a genesis that depend on nothing but their number.
package enum SimulatedNetwork {
    package static let chainID: UInt64 = 1_001
    package static let walletCount = 4
    /// Keys and transfers of the first machines and nonces are made once a process; the others each time.
    private static let keptKeys: Memo<Int, NodePublicKey> = .init(generationMax: 128)
    private static let keptWallets: [AccountKey] = (0..<walletCount).map(makeWallet)
    private static let keptOrigins: Memo<Int, Origin> = .init(generationMax: 16)
    private static let keptTransfers: [[Transaction]] = (0..<walletCount).map { wallet in
        (0..<32).map { makeTransfer(from: wallet, nonce: $0) }
    }

    static func nodeKey(_ index: Int) -> NodePublicKey {
        keptKeys.value(for: index) { nodeSecret(index).publicKey }
    }

    static func nodeSecret(_ index: Int) -> NodeKey { secret("node \(index)") { try NodeKey($0) } }

    package static func wallet(_ index: Int) -> AccountKey {
        index < keptWallets.count ? keptWallets[index] : makeWallet(index)
    }

    private static func makeWallet(_ index: Int) -> AccountKey {
        secret("wallet \(index)") { try AccountKey($0) }
    }

    /// What every run with a council of one size starts from.
    package struct Origin: Sendable {
        private(set) var spec: ChainSpec
        private(set) var rota: Rota
        package let block: Block
        package let ledger: MemoryLedger
        /// The sum of the balances in `ledger`.
        package let supply: UInt256
        /// Whether votes and slashing change the council, as on a real network. Otherwise `rota` decides.
        let hasElectedCouncil: Bool

        package init(council count: Int, hasEconomy: Bool = false) {
            self.init(
                SimulatedNetwork.genesis(
                    council: count, wallets: SimulatedNetwork.keptWallets, hasEconomy: hasEconomy))
        }

        package init(_ genesis: Genesis, hasElectedCouncil: Bool = false) {
            guard let spec = try? genesis.spec(features: [.shards], verifying: SimulatedScheme()) else {
                preconditionFailure("a simulated chain has no other features")
            }
            self.spec = spec
            self.hasElectedCouncil = hasElectedCouncil
            if !hasElectedCouncil { self.spec.succession = nil }
            rota = Rota(genesis)
            block = genesis.block()
            ledger = MemoryLedger(genesis)
            supply = ledger.supply
        }

        /// The same start, with a council that changes.
        func changing(_ handovers: [Handover]) -> Origin {
            guard !handovers.isEmpty else { return self }
            var origin = self
            origin.rota = Rota(spec.genesis, handovers)
            origin.spec = spec.ruled(by: origin.rota)
            return origin
        }

        /// The same start, with committees of at most this size.
        func withCommittees(of size: Int) -> Origin {
            var rules: ChainRules = spec.genesis.rules
            rules.committeeSizeMax = size
            let accounts: [GenesisAccount] = spec.genesis.accounts.filter { $0.address != SimulatedNetwork.counter }
            return Origin(SimulatedNetwork.genesis(members: spec.genesis.council.members, rules, accounts))
        }

        /// The council of `height`, for a node with this disk.
        package func council(at height: Height, on disk: SimulatedMachine.Disk) -> Council {
            let recovery = rota.isSteady ? disk.eras.recovery(at: height) : nil
            if hasElectedCouncil, height > 0 {
                let blocks = disk.blocks.prefix(disk.blocks.count(through: height - 1))
                    .dropFirst(disk.blocks.count(through: recovery?.height ?? 0))
                for block in blocks.reversed() {
                    if let elected = block.block.extension.nextCouncil { return elected }
                }
            }
            return recovery?.council ?? rota.council(at: height)
        }

        /// Who agrees on `height`, unless the scenario has a `committeeSizeMax`.
        func committee(at height: Height) -> Committee { rota.council(at: height).whole }
    }

    package static func origin(council count: Int, hasEconomy: Bool = false) -> Origin {
        if hasEconomy { return Origin(council: count, hasEconomy: true) }
        return keptOrigins.value(for: count) { Origin(council: count) }
    }

    /// One with the first rules of all, so that there are later ones to take up.
    static func earliestOrigin(council count: Int) -> Origin {
        var rules = rules(hasEconomy: false)
        rules.hasKlaytnTransactions = false
        return Origin(
            genesis(
                council: count, rules, keptWallets.map { GenesisAccount(address: $0.address, balance: klay(1_000)) }))
    }

    /// The first digest of a chain that is a valid secret; in practice the first of all.
    private static func secret<Key>(_ name: String, _ make: (Hash32) throws -> Key) -> Key {
        var candidate = keccak256(Bytes(name.utf8))
        while true {
            if let key = try? make(candidate) { return key }
            candidate = keccak256(candidate)
        }
    }

    package static func member(_ index: Int) -> CouncilMember {
        CouncilMember(publicKey: nodeKey(index), rewardAddress: address("reward \(index)"))
    }

    /// Of the machine with this number, where there is an economy.
    package static func rangerAccount(_ index: Int) -> AccountKey { secret("ranger \(index)") { try AccountKey($0) } }
    static let thief = secret("thief") { try AccountKey($0) }
    /// So many machines may be rangers with an account.
    private static let accountsMax = 32

    private static func rules(hasEconomy: Bool) -> ChainRules {
        var rules = ChainRules(
            chainID: chainID, pocFund: address("poc"), kirFund: address("kir"), hasKlaytnTransactions: true)
        guard hasEconomy else { return rules }
        rules.pocFund = SystemAddress.contributions
        (rules.hasCouncilVotes, rules.hasParameterVotes, rules.economy) = (true, true, EconomyRules())
        return rules
    }

    package static func genesis(council count: Int, wallets: [AccountKey], hasEconomy: Bool = false) -> Genesis {
        let players = hasEconomy ? (0..<accountsMax).map(rangerAccount) + [thief] : []
        return genesis(
            council: count, rules(hasEconomy: hasEconomy),
            (wallets + players).map { GenesisAccount(address: $0.address, balance: klay(1_000)) })
    }

    /// - Parameter accounts: Beside `counter`.
    package static func genesis(council count: Int, _ rules: ChainRules, _ accounts: [GenesisAccount]) -> Genesis {
        genesis(members: (0..<count).map(member), rules, accounts)
    }

    package static func genesis(members: [CouncilMember], _ rules: ChainRules, _ accounts: [GenesisAccount]) -> Genesis
    {
        guard let council = try? Council(members),
            let genesis = try? Genesis(
                rules: rules, council: council, timestampMilliseconds: World.epoch - 1_000,
                baseFeePerGas: rules.hasFixedBaseFee ? 0 : 1_000_000_000,
                accounts: accounts + [GenesisAccount(address: counter, nonce: 1, code: counterCode)])
        else { preconditionFailure("the cast of a simulation makes a valid genesis") }
        return genesis
    }

    /// Counts its calls in slot 0 and, for each caller, in the slot of its address; a call with data is reverted.
    package static let counter = address("counter")
    // CALLDATASIZE PUSH1 20 JUMPI PUSH0 SLOAD PUSH1 1 ADD DUP1 PUSH0 SSTORE
    // DUP1 CALLER SSTORE PUSH0 MSTORE STOP STOP STOP JUMPDEST PUSH0 PUSH0 REVERT
    package static let counterCode: Bytes = [
        0x36, 0x60, 20, 0x57, 0x5f, 0x54, 0x60, 1, 0x01, 0x80, 0x5f, 0x55,
        0x80, 0x33, 0x55, 0x5f, 0x52, 0x00, 0x00, 0x00, 0x5b, 0x5f, 0x5f, 0xfd,
    ]

    /// The transaction that a wallet sends with `nonce`: mostly a little money to the next wallet, at times a call.
    package static func transfer(from wallet: Int, nonce: UInt64) -> Transaction {
        nonce < 32 ? keptTransfers[wallet][Int(nonce)] : makeTransfer(from: wallet, nonce: nonce)
    }

    private static func makeTransfer(from wallet: Int, nonce: UInt64) -> Transaction {
        let isCall = nonce % 3 == 1
        let content = Transaction.Content(
            chainID: chainID, nonce: nonce, maxPriorityFeePerGas: 1_000_000_000, maxFeePerGas: 100_000_000_000,
            gasLimit: 100_000, to: isCall ? counter : self.wallet((wallet + 1) % walletCount).address,
            value: isCall ? 0 : klay(1), data: nonce % 9 == 4 ? [1] : [])
        return .signed(content, by: self.wallet(wallet))
    }

    /// The same in Klaytn's types, with the first wallet as fee payer; at times an update of the key instead.
    ///
    /// Each key lets the first one sign: clients hand a transaction to any node, however far behind that is.
    package static func sponsored(_ content: Transaction.Content, by sender: AccountKey) -> Transaction {
        let (nonce, payer) = (content.nonce, wallet(0))
        let isCall = content.to == counter || !content.data.isEmpty
        let purpose: KlaytnType.Purpose =
            nonce % 6 == 2 ? .accountUpdate : isCall ? .smartContractExecution : .valueTransfer
        let keys = [sender, payer].map { KlaytnKey.Weighted(weight: nonce + 1, key: $0.signer.key) }
        let fields = KlaytnTransaction(
            KlaytnType(purpose, nonce.isMultiple(of: 2) ? .byFeePayer : .shared), chainID: content.chainID ?? chainID,
            nonce: nonce, gasPrice: content.maxFeePerGas, gasLimit: content.gasLimit, from: sender.address,
            to: content.to, value: content.value, input: content.data, key: .multisig(threshold: 1, keys), feeRatio: 30,
            feePayer: payer.address)
        guard let transaction = try? Transaction(fields.signed(by: [sender], paidBy: [payer])) else {
            preconditionFailure("what both parties have signed is a transaction")
        }
        return transaction
    }

    package static func address(_ name: String) -> Address {
        Address(lastBytesOf: keccak256(Bytes(name.utf8)))
    }

    package static func klay(_ amount: UInt64) -> UInt256 {
        UInt256(amount) * 1_000_000_000_000_000_000
    }
}
