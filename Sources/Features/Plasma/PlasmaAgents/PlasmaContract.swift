package import ABI
import Chain
package import ChainAccess
import Crypto
package import OffChain
package import Primitives

package enum PlasmaLimits {
    /// Transfers that wait for a block, and so also those in one block.
    package static let transfersMax = 32_768
    /// Entries in one request to the operator, and in one offer.
    package static let entriesMax = 4_096
    /// Coins in a wallet that have not left it.
    package static let coinsMax = 16_384
    // These are the contract's.
    package static let coinsPerDepositMax = 128
    static let rootsPerCallMax = 256
    static let entriesPerCallMax = 300
    /// It leaves room in a transaction of 128 KiB.
    static let historyBytesPerCallMax = 130_000
}

/// The functions and events of contracts/PlasmaCash.vy.
package enum PlasmaABI {
    package typealias Evidence = ABIMethod<(CoinID, UInt64, Bytes), Void>

    static let coins = ABIMethod<CoinID, (UInt256, Address, UInt64, UInt64)>.view(
        "coins", "coin", returns: "amount", "owner", "since", "through")
    static let exits = ABIMethod<CoinID, (Address, UInt64, UInt64, Address, UInt64, UInt256, Address, UInt64, Address)>
        .view(
            "exits", "coin",
            returns: "claimant", "block", "parent", "parentOwner", "last", "deadline", "challenger", "challengedBlock",
            "challengedOwner")
    package static let roots = ABIMethod<UInt256, Hash32>.view("roots", "number", returns: "root")
    static let deposit = ABIMethod<(UInt64, UInt64, UInt64), Void>.payable("deposit", "salt", "start", "count")
    package static let submitBlocks = ABIMethod<(UInt64, [Hash32]), Void>.nonpayable("submitBlocks", "first", "hashes")
    static let startExit = ABIMethod<(CoinID, UInt64, UInt64, Bytes), Void>.payable(
        "startExit", "coin", "parent", "received", "entries")
    package static let prove = Evidence.nonpayable("prove", "coin", "first", "entries")
    package static let challengeAfter = Evidence.nonpayable("challengeAfter", "coin", "spent", "entry")
    package static let challengeBetween = Evidence.nonpayable("challengeBetween", "coin", "spent", "entry")
    package static let challengeBefore = Evidence.payable("challengeBefore", "coin", "received", "entry")
    package static let respond = Evidence.nonpayable("respond", "coin", "spent", "entry")
    package static let finishExit = ABIMethod<CoinID, Void>.nonpayable("finishExit", "coin")

    static let deposited = ContractEvent<CoinID, Address, UInt256, UInt64>(
        "Deposited", .indexed("coin"), .indexed("owner"), .plain("amount"), .plain("start"))
    static let submitted = ContractEvent<UInt64, Hash32>("BlockSubmitted", .indexed("number"), .plain("root"))
    static let checkpointed = ContractEvent<CoinID>("Checkpointed", .indexed("coin"))
    static let started = ContractEvent<CoinID, Address>("ExitStarted", .indexed("coin"), .indexed("claimant"))
    static let challenged = ContractEvent<CoinID, Address>("ExitChallenged", .indexed("coin"), .indexed("challenger"))
    static let dismissed = ContractEvent<CoinID, Address>(
        "ChallengeDismissed", .indexed("coin"), .indexed("challenger"))
    static let revealed = ContractEvent<CoinID, UInt64, Bytes>(
        "EntryRevealed", .indexed("coin"), .plain("block"), .plain("entry"))
    static let refuted = ContractEvent<CoinID, Address, Address>(
        "ExitRefuted", .indexed("coin"), .indexed("claimant"), .plain("challenger"))
    static let paid = ContractEvent<CoinID, Address>("ExitPaid", .indexed("coin"), .indexed("claimant"))
}

/// An event of the contract.
package enum PlasmaLog: Sendable {
    case submitted(block: UInt64, root: Hash32)
    case deposited(CoinID, owner: Address, amount: UInt256, start: UInt64)
    case checkpointed(CoinID)
    case started(CoinID, claimant: Address)
    case challenged(CoinID, challenger: Address)
    case dismissed(CoinID, challenger: Address)
    case revealed(CoinID, block: UInt64, entry: Bytes)
    case refuted(CoinID, claimant: Address, challenger: Address)
    case paid(CoinID, claimant: Address)

    package init(_ log: ChainLog) throws(ChainError) {
        do throws(ABIError) {
            if let decoded = try Self.decode(log.topics, log.data) {
                self = decoded
                return
            }
        } catch {
            throw .malformed("cannot decode an event of the Plasma contract: \(error)")
        }
        throw .malformed("the Plasma contract has logged an unknown event")
    }

    private static func decode(_ topics: [Hash32], _ data: Bytes) throws(ABIError) -> PlasmaLog? {
        if let (block, root) = try PlasmaABI.submitted.decode(topics: topics, data: data) {
            .submitted(block: block, root: root)
        } else if let (coin, owner, amount, start) = try PlasmaABI.deposited.decode(topics: topics, data: data) {
            .deposited(coin, owner: owner, amount: amount, start: start)
        } else if let coin = try PlasmaABI.checkpointed.decode(topics: topics, data: data) {
            .checkpointed(coin)
        } else if let (coin, claimant) = try PlasmaABI.started.decode(topics: topics, data: data) {
            .started(coin, claimant: claimant)
        } else if let (coin, challenger) = try PlasmaABI.challenged.decode(topics: topics, data: data) {
            .challenged(coin, challenger: challenger)
        } else if let (coin, challenger) = try PlasmaABI.dismissed.decode(topics: topics, data: data) {
            .dismissed(coin, challenger: challenger)
        } else if let (coin, block, entry) = try PlasmaABI.revealed.decode(topics: topics, data: data) {
            .revealed(coin, block: block, entry: entry)
        } else if let (coin, claimant, challenger) = try PlasmaABI.refuted.decode(topics: topics, data: data) {
            .refuted(coin, claimant: claimant, challenger: challenger)
        } else if let (coin, claimant) = try PlasmaABI.paid.decode(topics: topics, data: data) {
            .paid(coin, claimant: claimant)
        } else {
            nil
        }
    }

    package var coin: CoinID? {
        switch self {
        case .submitted: nil
        case .deposited(let coin, _, _, _), .checkpointed(let coin), .started(let coin, _), .challenged(let coin, _),
            .dismissed(let coin, _), .revealed(let coin, _, _), .refuted(let coin, _, _), .paid(let coin, _):
            coin
        }
    }
}

/// What the contract stores about a coin.
package struct CoinState: Hashable, Sendable {
    package struct Exit: Hashable, Sendable {
        package let claim: CoinHolding
        /// The block that gave the coin to the previous owner, according to the claimant.
        package let parent: UInt64
        /// Later blocks do not count.
        package let last: UInt64
        package let deadline: ChainInstant
        package let challenger: Address?
    }

    package let amount: UInt256
    /// The owner after block `through`.
    package let checkpoint: CoinHolding
    package let through: UInt64
    package let exit: Exit?

    /// Whether the coin was deposited, and has not been paid out.
    package var isLive: Bool { checkpoint.owner != .zero }
    package var isPaidOut: Bool { !isLive && !amount.isZero }
}

/// One deployment. Its address follows from its code and terms, so the operator can deploy it again after a rollback.
package struct PlasmaContract: Sendable {
    package let address: Address
    package let operatorAccount: Address
    /// In blocks and in seconds.
    package let challengePeriod: UInt64
    package let creationCode: Bytes
    package let proxy: DeploymentProxy
    package let domain: PlasmaDomain

    /// 0.1 KLAY, for an exit and for a challenge that can be answered.
    package static let bond: UInt256 = 100_000_000_000_000_000
    package static let challengePeriods: ClosedRange<UInt64> = 8...1_000_000
    package static let defaultChallengePeriod: UInt64 = 60
    private static let callsPerRequestMax = 100

    /// - Parameter code: The compiled contract, without arguments.
    package init(code: Bytes, operator account: Address, challengePeriod: UInt64, chainID: UInt64) throws(ChainError) {
        (operatorAccount, self.challengePeriod, proxy) = (account, challengePeriod, try DeploymentProxy())
        creationCode = code + ABIValue.encode([account.abiValue, challengePeriod.abiValue, Self.bond.abiValue])
        address = proxy.address(of: creationCode)
        domain = PlasmaDomain(chainID: chainID, contract: address)
    }

    package func states(
        of coins: [CoinID], at block: BlockID, on chain: some ChainView
    ) async throws(ChainError) -> [CoinState] {
        var states: [CoinState] = []
        for start in stride(from: 0, to: coins.count, by: Self.callsPerRequestMax) {
            let part = Array(coins[start...].prefix(Self.callsPerRequestMax))
            let exits = try await chain.read(PlasmaABI.exits, each: part, of: address, at: block)
            for (coin, exit) in zip(try await chain.read(PlasmaABI.coins, each: part, of: address, at: block), exits) {
                let open = CoinState.Exit(
                    claim: CoinHolding(exit.0, since: exit.1), parent: exit.2, last: exit.4,
                    deadline: ChainInstant(packed: exit.5), challenger: exit.6 == .zero ? nil : exit.6)
                states.append(
                    CoinState(
                        amount: coin.0, checkpoint: CoinHolding(coin.1, since: coin.2), through: coin.3,
                        exit: exit.0 == .zero ? nil : open))
            }
        }
        return states
    }

    /// - Parameter entries: Those of the two blocks, without any that the checkpoint covers.
    package func startingExit(of coin: CoinID, parent: UInt64, received: UInt64, entries: Bytes) -> ContractCall {
        ContractCall(PlasmaABI.startExit, (coin, parent, received, entries), to: address, value: Self.bond)
    }

    package func call(_ method: PlasmaABI.Evidence, _ coin: CoinID, block: UInt64, _ entries: Bytes) -> ContractCall {
        let needsBond: Bool = method.declaration.mutability == .payable
        return ContractCall(method, (coin, block, entries), to: address, value: needsBond ? Self.bond : 0)
    }
}
