import ABI
import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import Commands
import Crypto
import JSON
import Launcher
import PlasmaAgents
import PlasmaService
import Primitives
import ServiceHost

/// An attempt of a former owner or the operator to take a coin.
enum PlasmaFault: String, CaseIterable, ExpressibleByArgument, Sendable {
    case spentExit = "spent-exit"
    case doubleSpend = "double-spend"
    case forgedHistory = "forged-history"
    case withheldBlock = "withheld-block"
    case overwrittenRoot = "overwritten-root"
    case cancelledExit = "cancelled-exit"
}

struct PlasmaFaultOutcome: Sendable {
    let fault: PlasmaFault
    let coin: CoinID
    let noticedBy: String
    /// What stopped it, and what became of the coin and the bonds.
    let lines: [String]
    /// Whether the victim still has the coin or was paid for it, and has lost no bond.
    let isStopped: Bool

    var json: JSONValue {
        [
            "fault": .string(fault.rawValue), "coin": .string(coin.coinText), "noticedBy": .string(noticedBy),
            "stopped": .bool(isStopped), "explanation": .array(lines.map(JSONValue.string)),
        ]
    }
}

/// The thief pays the victim a new coin, and then tries to get it back. It uses its key without its wallet.
struct PlasmaFaultRun {
    private let fleet: PlasmaFleet
    private let fault: PlasmaFault
    private let thief: ServiceFolder
    let victim: ServiceFolder
    private let key: AccountKey
    private let contract: PlasmaContract
    private let chain: ChainClient
    private(set) var coin: CoinID = 0
    /// The block that gave the coin to the victim.
    private var paidAt: UInt64 = 0
    private var firstHeight: Height = 0
    private var knownEvent: UInt64 = 0
    private var attempts: [String] = []
    /// The thief's transfer of the coin that it claims, with which it can refute its own exit.
    private var ownSpend: (block: UInt64, entry: Bytes)?

    private static let amount: UInt256 = UInt64(1).klay
    private static let attemptGas: GasAllowance = GasAllowance(200_000, newSlots: 6)

    init(_ fault: PlasmaFault, in fleet: PlasmaFleet, thief: String = "alice", victim: String = "bob") throws {
        (self.fault, self.fleet, contract, chain) = (fault, fleet, try fleet.contract(), fleet.view.chainClient())
        (self.thief, self.victim) = (try fleet.wallet(thief).folder, try fleet.wallet(victim).folder)
        key = try self.thief.key()
    }

    /// - Returns: What was done, as a sentence.
    mutating func inject() async throws -> String {
        guard thief.name != victim.name else { throw ValidationError("--thief and --victim must be different wallets") }
        guard try await arm(.none).faultsAllowed == true else {
            throw TestnetError.operation(
                "cannot inject \(fault.rawValue)", reason: "this network does not allow fault injection")
        }
        let coins = try await fleet.deposit(Self.amount, into: thief.name)
        try await fleet.pay(coins, from: thief.name, to: victim.name)
        guard let id = coins.first?.id,
            let history = try await ServiceClient(victim).request(WalletAPI.coin(id)).history,
            let status = try await ServiceClient(victim).request(WalletAPI.status()).details
        else {
            throw TestnetError.operation(
                "cannot inject \(fault.rawValue)", reason: "\(victim.name) does not report the coin")
        }
        (coin, paidAt, knownEvent) = (id, history.coin.receivedAt, status.lastEvent)
        firstHeight = try await chain.height()
        return "\(thief.name) paid \(victim.name) coin \(coin.coinText) in block \(paidAt). " + (try await attack())
    }

    private mutating func attack() async throws -> String {
        switch fault {
        case .spentExit:
            try await startExit(parent: (0, []), own: (0, []))
            return "\(thief.name) now exits it as the depositor"
        case .doubleSpend:
            let again = try await include(spending: 0)
            try await startExit(parent: (0, []), own: again)
            return "The operator includes a second transfer in block \(again.block), and \(thief.name) exits with that"
        case .forgedHistory, .cancelledExit:
            let forged = try await include(spending: paidAt)
            let own = try await include(spending: forged.block)
            if fault == .cancelledExit { ownSpend = try await include(spending: own.block) }
            try await startExit(parent: forged, own: own)
            return "The operator includes a transfer that \(victim.name) never signed in block \(forged.block). "
                + "\(thief.name) spends that in block \(own.block), and exits"
        case .withheldBlock:
            let hidden = try await include(spending: paidAt, fault: .withhold)
            return "The operator submits the root of block \(hidden.block), and serves none of its proofs"
        case .overwrittenRoot:
            let call = ContractCall(
                PlasmaABI.submitBlocks, (paidAt, [keccak256(Bytes("without the payment".utf8))]), to: contract.address)
            let root: Hash32 = try await chain.read(PlasmaABI.roots, UInt256(paidAt), of: contract.address)
            try await attempt(
                call, by: fleet.node(PlasmaFleet.operatorName).key(), "the contract refuses the second root")
            try check(
                try await chain.read(PlasmaABI.roots, UInt256(paidAt), of: contract.address) == root,
                "the root is unchanged")
            return "The operator submits another root for that block"
        }
    }

    /// Has the operator include a transfer of the thief to itself, and waits until its root is on chain.
    private func include(spending previous: UInt64, fault: OperatorAPI.Fault = .include) async throws -> (
        block: UInt64, entry: Bytes
    ) {
        let transfer = CoinTransfer(coin, previous: previous, to: key.address, signedBy: key, in: contract.domain)
        guard let (block, entry) = try await arm(fault, transfer).forgery else {
            throw ChainError.malformed("expected the block of the forged transfer")
        }
        try await fleet.wait(
            for: "the root of block \(block)", at: fleet.node(PlasmaFleet.operatorName), OperatorAPI.status()
        ) {
            $0.details.map { $0.submitted >= block } == true
        }
        return (block, entry ?? [])
    }

    private func arm(_ fault: OperatorAPI.Fault, _ transfer: CoinTransfer? = nil) async throws
        -> OperatorAPI.FaultResult
    {
        try await fleet.client(PlasmaFleet.operatorName).request(OperatorAPI.fault((fault, transfer)))
    }

    private func startExit(parent: (block: UInt64, entry: Bytes), own: (block: UInt64, entry: Bytes)) async throws {
        try await chain.send(
            contract.startingExit(
                of: coin, parent: parent.block, received: own.block, entries: parent.entry + own.entry), from: key)
    }

    /// Sends a transaction that must revert.
    private mutating func attempt(_ call: ContractCall, by key: AccountKey, _ refusal: String) async throws {
        let gas: Gas = Self.attemptGas.limit(after: try await chain.head())
        let receipt = try await chain.include(call, from: key, gasLimit: gas)
        guard !receipt.succeeded else {
            throw TestnetError.operation(
                "the contract has accepted a forbidden call", reason: "see transaction \(receipt.transaction)")
        }
        attempts.append("\(refusal): transaction \(receipt.transaction.short) reverted")
    }

    /// Waits until the victim's coin satisfies the condition, and meanwhile lets the thief collect if it can.
    ///
    /// - Returns: The coin at that time.
    @discardableResult
    private func waitForCoin(_ what: String, until condition: (CoinReport) -> Bool) async throws -> CoinReport? {
        var (found, triedAt): (CoinReport?, Height?) = (nil, nil)
        let call: RouteCall = WalletAPI.coin(coin)
        try await fleet.wait(for: what, at: victim, path: call.path, through: fleet.exitTime()) { response in
            found = try call.value(of: response).history?.coin
            guard let found else { return false }
            if condition(found) { return true }
            if found.exit != nil, found.exit?.challenger == nil, case let height = try await chain.height(),
                height != triedAt
            {
                triedAt = height
                try await collect()
            }
            return false
        }
        return found
    }

    /// Finishes the thief's exit, if its challenge period has ended.
    private func collect() async throws(ChainError) {
        guard fault != .withheldBlock else { return }
        let finish: ContractCall = .init(PlasmaABI.finishExit, coin, to: contract.address)
        do throws(ChainError) {
            try await chain.tryOut(finish, from: key.address)
            // A challenge may still get into the block first.
            _ = try await chain.include(finish, from: key, gasLimit: Self.attemptGas.limit(after: chain.head()))
        } catch {
            guard error.rejection == .reverted else { throw error }
        }
    }

    /// Waits for the fault's end, and has the operator run normally again.
    mutating func awaitOutcome() async throws -> PlasmaFaultOutcome {
        var notice: String?
        if fault != .overwrittenRoot {
            let kind: WalletEvent.Kind = fault == .withheldBlock ? .blockWithheld : .falseExit
            try await fleet.wait(for: "\(victim.name) to notice", at: victim, WalletAPI.events(knownEvent)) { [coin] in
                notice = $0.last { $0.kind == kind && (kind == .blockWithheld || $0.coin == coin) }?.message
                return notice != nil
            }
        }
        if let ownSpend,
            try await waitForCoin("the challenge", until: { $0.exit.map { $0.challenger != nil } ?? true })?.exit != nil
        {
            let cancel = ABIMethod<CoinID, Void>.nonpayable("cancelExit", "coin")
            try await attempt(
                ContractCall(cancel, coin, to: contract.address), by: key, "the contract has no way to cancel an exit")
            try await chain.send(
                contract.call(PlasmaABI.challengeAfter, coin, block: ownSpend.block, ownSpend.entry), from: key)
            attempts.append(
                "\(thief.name) refutes the exit itself to get the bond back, but the open challenge comes first")
        }
        if fault == .withheldBlock {
            try await ServiceClient(victim).request(WalletAPI.exit((coins: [coin], force: false)))
        }
        try await waitForCoin("the exit to end") {
            $0.exit == nil && $0.status != .exiting && $0.status != .pending
        }
        _ = try await arm(.none)
        try await ChainClient.requireSoundChain(at: fleet.view.chainClient().addresses)
        return try await outcome(notice)
    }

    /// The verdict is from the contract's events.
    private func outcome(_ notice: String?) async throws -> PlasmaFaultOutcome {
        let (owner, bond) = (try victim.account(), PlasmaContract.bond)
        func name(_ account: Address) -> String {
            account == owner ? victim.name : account == key.address ? thief.name : account.hex
        }
        let query = LogQuery(contract: contract.address, topics: [[], [UInt256(coin).hash]])
        var (lines, isStopped, isPaid) = ((notice.map { [$0] } ?? []) + attempts, true, false)
        for log in try await chain.allLogs(matching: query, in: firstHeight...max(firstHeight, chain.height())) {
            switch try PlasmaLog(log) {
            case .refuted(_, let claimant, let challenger):
                lines.append(
                    "the exit is refuted: \(name(claimant)) loses the bond of \(bond.formattedKLAY), half of it to \(name(challenger))"
                )
                isStopped = isStopped && claimant != owner
            case .dismissed(_, let challenger):
                lines.append("a challenge is answered: \(name(challenger)) loses the bond of \(bond.formattedKLAY)")
                isStopped = isStopped && challenger != owner
            case .paid(_, let claimant, _):
                lines.append(
                    "\(name(claimant)) exits, and is paid \(Self.amount.formattedKLAY) after the challenge period")
                (isStopped, isPaid) = (isStopped && claimant == owner, true)
            default: break
            }
        }
        if !isPaid {
            let status: CoinStatus = try await ServiceClient(victim).request(WalletAPI.coin(coin)).status
            lines.append(status == .owned ? "\(victim.name) still owns the coin" : "the coin is \(status.rawValue)")
            isStopped = isStopped && status == .owned
        } else if !isStopped {
            let cause: String? = await chain.obstacle(for: [owner])?.message
            lines.append(
                "\(victim.name) has lost the coin, because no challenge was included in time"
                    + (cause.map { ": \($0)" } ?? ""))
        }
        return PlasmaFaultOutcome(
            fault: fault, coin: coin, noticedBy: notice == nil ? "contract" : victim.name, lines: lines,
            isStopped: isStopped)
    }
}
