import ABI
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainCommands
import Configuration
import Crypto
import Launcher
import Primitives

/// What a user asks the bridge to move.
struct TransferOrder: Sendable {
    enum Quantity: Sendable {
        case amount(TokenAmount)
        case id(UInt256)
    }

    let token: Address
    let quantity: Quantity
    let destination: BridgeSide.Role
    let recipient: Address

    /// - Parameter token: Its address on the source chain. For a wrapped token, the original's address also works.
    init(token: Address, quantity: Quantity, destination: BridgeSide.Role, recipient: Address) {
        (self.token, self.quantity, self.destination, self.recipient) = (token, quantity, destination, recipient)
    }
}

extension BridgeClient {
    /// Approves the bridge if necessary, requests the transfer, and follows it until it ends or `timeout` has passed.
    ///
    /// - Returns: The transfer in its last known state and, if that is pending, the cause if one is known.
    /// - Throws: Only until the source chain has accepted the request.
    func send(
        _ order: TransferOrder, timeout: Duration, report: (String) -> Void
    ) async throws -> (transfer: BridgeTransfer, problem: String?) {
        let (source, target) = (side(order.destination.opposite), side(order.destination))
        try await requireWorkingLink()
        try await requireOpen()
        guard order.recipient != .zero, order.recipient != address else {
            throw ChainError.failed(
                "cannot send to \(order.recipient.checksummed)", reason: "nobody could use the tokens there")
        }
        let token = try await token(order.token, on: source)
        let heights = (source: try await source.chain.height(), target: try await target.chain.height())
        func approveAndSend() async throws -> BridgeTransfer {
            let valueOrID = try await ownedQuantity(order.quantity, of: token, on: source)
            try await source.requireGasMoney(sender)
            // The bridge burns its own wrapped tokens without an approval.
            if try await source.counterpart(of: token.address, in: BridgeABI.originals, of: address) == nil {
                try await Submissions.preparing { try await approve(valueOrID, of: token, on: source, report: report) }
            }
            return try await request(valueOrID, of: token, for: order)
        }
        // An approval replaces the previous one, so the transfers of one account and token take turns. Without a
        // directory to lock, one of two concurrent transfers may fail, and then moves no tokens.
        let transfer: BridgeTransfer =
            if let folder = source.network.local?.folder {
                try await folder.exclusively("bridge-\(sender.hex)-\(token.address.hex)", approveAndSend)
            } else { try await approveAndSend() }
        Submissions.label("\(transfer.number)", advice: "Look for message \(transfer.number) in \(command("status")).")
        report(
            "Sent \(token.formatted(transfer.valueOrID)) from \(source.name) as message \(transfer.number), in transaction "
                + "\(transfer.transaction.hex).")
        if let problem = await relayerProblem() { report("The transfer is delayed: \(problem).") }
        return await parent.chain.mining { await follow(transfer, from: heights, timeout: timeout) }
    }

    // MARK: Checks

    private func requireOpen() async throws(ChainError) {
        for side in [parent, child] where try await !side.hasCode(at: address) {
            throw .failed("there is no bridge on \(side.name)", reason: "deploy it with \(command("deploy"))")
        }
        guard try await stage() != .open else { return }
        throw .failed("the bridge is not open yet", reason: "\(command("deploy")) waits until it is")
    }

    private func token(_ given: Address, on source: BridgeSide) async throws(ChainError) -> BridgeToken {
        if try await source.hasCode(at: given) { return try await BridgeToken(at: given, on: source) }
        if let wrapped = try await source.counterpart(of: given, in: BridgeABI.twins, of: address) {
            return try await BridgeToken(at: wrapped, on: source)
        }
        let other = side(source.role.opposite)
        let hint =
            try await other.hasCode(at: given)
            ? ". There is one on \(other.name): to send from there, pass --to \(source.role.rawValue)" : ""
        throw .failed(
            "\(given.checksummed) is not a token",
            reason: "there is no contract at that address on \(source.name)\(hint)")
    }

    /// The amount in base units, or the token id, once it is known that the sender owns it.
    private func ownedQuantity(
        _ quantity: TransferOrder.Quantity, of token: BridgeToken, on source: BridgeSide
    ) async throws(ChainError) -> UInt256 {
        guard let balance = try await source.view(BridgedTokenABI.balanceOf, sender, of: token.address) else {
            throw .failed(
                "\(token.address.checksummed) is not a token",
                reason: "the contract at that address on \(source.name) has no balanceOf(address)")
        }
        switch (quantity, token.standard == .erc721) {
        case (.amount, true):
            throw .failed("\(token.name) is an ERC-721 token", reason: "pass --id instead of an amount")
        case (.id, false):
            throw .failed("\(token.name) is not an ERC-721 token", reason: "pass an amount instead of --id")
        case (.id(let id), true):
            let owner = try await source.view(BridgedTokenABI.ownerOf, id, of: token.address)
            guard owner != sender else { return id }
            throw .failed(
                "\(sender.checksummed) does not own \(token.formatted(id)) on \(source.name)",
                reason: owner.map { "its owner is \($0.checksummed)" } ?? "there is no token with that id")
        case (.amount(let amount), false):
            guard amount.decimals <= token.decimals else {
                throw .failed(
                    "too many decimals in \(amount)",
                    reason: "\(token.name) has \(token.decimals.counted("decimal")), found \(amount.decimals)")
            }
            let units = amount.baseUnits(decimals: token.decimals)
            if let units, units <= balance { return units }
            let texts = units.map { token.formatted(balance, versus: $0) }
            throw .failed(
                "insufficient balance on \(source.name)",
                reason: "\(sender.checksummed) has \(texts?.own ?? token.formatted(balance)), and the transfer needs "
                    + (texts?.other ?? "\(amount) \(token.name)"))
        }
    }

    // MARK: Transactions

    private func approve(
        _ valueOrID: UInt256, of token: BridgeToken, on source: BridgeSide, report: (String) -> Void
    ) async throws(ChainError) {
        var values = [valueOrID]
        if token.standard == .erc721 {
            let approved = try await source.view(BridgedTokenABI.getApproved, valueOrID, of: token.address)
            let isOperator = try await source.view(
                BridgedTokenABI.isApprovedForAll, (sender, address), of: token.address)
            guard approved != address, isOperator != true else { return }
        } else {
            let allowance = try await source.view(BridgedTokenABI.allowance, (sender, address), of: token.address)
            guard let allowance, allowance < valueOrID else { return }
            // Some tokens, such as USDT, refuse to change one nonzero allowance into another.
            if !allowance.isZero { values.insert(0, at: 0) }
        }
        for value in values {
            let input = BridgedTokenABI.approve.data((address, value))
            try await source.send(input, to: token.address, from: signer)
        }
        report("Approved the bridge for \(token.formatted(valueOrID)).")
    }

    private func request(
        _ valueOrID: UInt256, of token: BridgeToken, for order: TransferOrder
    ) async throws(ChainError) -> BridgeTransfer {
        let input =
            token.standard == .erc721
            ? BridgeABI.requestERC721Transfer.data((token.address, order.recipient, valueOrID, []))
            : BridgeABI.requestERC20Transfer.data((token.address, order.recipient, valueOrID, 0, []))
        let receipt: ChainReceipt
        do throws(ChainError) {
            receipt = try await side(order.destination.opposite).send(input, to: address, from: signer)
        } catch {
            throw .failed(
                "the transfer was not confirmed", reason: "\(error). Check \(command("status")) before you send again")
        }
        let query = LogQuery(contract: address, topics: [[TokenEscrowABI.requested.topic]])
        // A call to an address without code succeeds, so a receipt alone proves nothing.
        guard let log = receipt.logs.last(where: query.matches) else {
            throw .failed(
                "the bridge did not accept the transfer",
                reason: "the transaction has no RequestValueTransfer event. Check \(command("status"))")
        }
        let request = ChainLog(log, height: receipt.height, transaction: receipt.transaction)
        return try BridgeTransfer(request: request, of: token, to: order.destination)
    }

    // MARK: Waiting

    /// How many polls pass between two checks of the link.
    private static let pollsPerLinkCheck = 10

    /// A node that does not answer is asked again until the timeout, since it may only be restarting.
    private func follow(
        _ sent: BridgeTransfer, from heights: (source: Height, target: Height), timeout: Duration
    ) async -> (transfer: BridgeTransfer, problem: String?) {
        let deadline = ContinuousClock.now + timeout
        let (source, target) = (side(sent.source), side(sent.destination))
        var (transfer, polls, notice) = (sent, 0, WaitNotice(target.chain))
        var failure: ChainError?
        repeat {
            await notice.waitForChange()
            polls += 1
            do throws(ChainError) {
                if try await target.chain.messageCounts(with: source.chainID).received >= transfer.number {
                    let outcomes = try await TransferOutcomes(of: self, to: transfer.destination, from: heights)
                    transfer.state = try await outcomes.state(of: transfer)
                    guard transfer.state.isPending else { return (transfer, nil) }
                }
                if polls.isMultiple(of: Self.pollsPerLinkCheck), let reason = try await brokenLink() {
                    return (transfer, reason)
                }
                failure = nil
            } catch {
                failure = error
            }
        } while ContinuousClock.now < deadline && !Task.isCancelled
        guard !Task.isCancelled else { return (transfer, "the command was interrupted") }
        let cause = if let failure { failure.description } else { await relayerProblem() }
        return (transfer, "timed out after \(timeout.text)" + (cause.map { ": \($0)" } ?? ""))
    }
}
