package import ABI
package import ChainAccess
package import Primitives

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
    static let paid = ContractEvent<CoinID, Address, UInt256>(
        "ExitPaid", .indexed("coin"), .indexed("claimant"), .plain("amount"))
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
    case paid(CoinID, claimant: Address, amount: UInt256)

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
        } else if let (coin, claimant, amount) = try PlasmaABI.paid.decode(topics: topics, data: data) {
            .paid(coin, claimant: claimant, amount: amount)
        } else {
            nil
        }
    }

    package var coin: CoinID? {
        switch self {
        case .submitted: nil
        case .deposited(let coin, _, _, _), .checkpointed(let coin), .started(let coin, _), .challenged(let coin, _),
            .dismissed(let coin, _), .revealed(let coin, _, _), .refuted(let coin, _, _), .paid(let coin, _, _):
            coin
        }
    }
}
