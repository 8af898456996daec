internal import ChainClient
internal import Configuration
internal import Crypto
package import Launcher
package import Primitives
internal import SystemContracts

/// What a user asks the bridge to move.
package struct TransferOrder: Sendable {
    package enum Quantity: Sendable {
        case amount(TokenAmount)
        case id(UInt256)
    }

    let token: Address
    let quantity: Quantity
    let destination: BridgeSide.Role
    let recipient: Address

    /// - Parameter token: Its address on the source chain. For a wrapped token, the original's address also works.
    package init(token: Address, quantity: Quantity, destination: BridgeSide.Role, recipient: Address) {
        (self.token, self.quantity, self.destination, self.recipient) = (token, quantity, destination, recipient)
    }
}

extension BridgeClient {
    /// Approves the bridge if necessary, requests the transfer, and follows it until it ends or `timeout` has passed.
    ///
    /// - Returns: The transfer in its last known state and, if that is pending, the cause if one is known.
    /// - Throws: Only until the source chain has accepted the request.
    package func send(
        _ order: TransferOrder, timeout: Duration, report: (String) -> Void
    ) async throws(TestnetError) -> (transfer: BridgeTransfer, problem: String?) {
        let (source, target) = (side(order.destination.opposite), side(order.destination))
        try await requireWorkingLink()
        try await requireOpen()
        guard order.recipient != .zero, order.recipient != address else {
            throw .operation(
                "cannot send to \(order.recipient.checksummed)", reason: "nobody could use the tokens there")
        }
        let token = try await token(order.token, on: source)
        let valueOrID = try await ownedQuantity(order.quantity, of: token, on: source)
        try await source.requireGasMoney(sender)
        // The bridge burns its own wrapped tokens without an approval.
        if try await source.counterpart(of: token.address, in: "originals", of: address) == nil {
            try await approve(valueOrID, of: token, on: source, report: report)
        }
        let heights = (source: try await source.chain.head(), target: try await target.chain.head())
        let transfer = try await request(valueOrID, of: token, for: order)
        report(
            "Sent \(token.formatted(transfer.valueOrID)) from \(source.name) as message \(transfer.number), in transaction "
                + "\(transfer.transaction.hex).")
        if let problem = await relayerProblem() { report("The transfer is delayed: \(problem).") }
        return await follow(transfer, from: heights, timeout: timeout)
    }

    // MARK: Checks

    private func requireOpen() async throws(TestnetError) {
        for side in [parent, child] where try await !side.hasCode(at: address) {
            throw .operation("there is no bridge on \(side.name)", reason: "deploy it with \(command("deploy"))")
        }
        guard try await stage() != .open else { return }
        throw .operation("the bridge is not open yet", reason: "\(command("deploy")) waits until it is")
    }

    private func token(_ given: Address, on source: BridgeSide) async throws(TestnetError) -> BridgeToken {
        if try await source.hasCode(at: given) { return try await BridgeToken(at: given, on: source) }
        if let wrapped = try await source.counterpart(of: given, in: "twins", of: address) {
            return try await BridgeToken(at: wrapped, on: source)
        }
        let other = side(source.role.opposite)
        let hint =
            try await other.hasCode(at: given)
            ? ". There is one on \(other.name): to send from there, pass --to \(source.role.rawValue)" : ""
        throw .operation(
            "\(given.checksummed) is not a token",
            reason: "there is no contract at that address on \(source.name)\(hint)")
    }

    /// The amount in base units, or the token id, once it is known that the sender owns it.
    private func ownedQuantity(
        _ quantity: TransferOrder.Quantity, of token: BridgeToken, on source: BridgeSide
    ) async throws(TestnetError) -> UInt256 {
        guard let balance = try await source.view(token.address, "balanceOf(address)", sender, as: UInt256.self) else {
            throw .operation(
                "\(token.address.checksummed) is not a token",
                reason: "the contract at that address on \(source.name) has no balanceOf(address)")
        }
        switch (quantity, token.standard == .erc721) {
        case (.amount, true):
            throw .operation("\(token.name) is an ERC-721 token", reason: "pass --id instead of an amount")
        case (.id, false):
            throw .operation("\(token.name) is not an ERC-721 token", reason: "pass an amount instead of --id")
        case (.id(let id), true):
            let owner = try await source.view(token.address, "ownerOf(uint256)", id, as: Address.self)
            guard owner != sender else { return id }
            throw .operation(
                "\(sender.checksummed) does not own \(token.formatted(id)) on \(source.name)",
                reason: owner.map { "its owner is \($0.checksummed)" } ?? "there is no token with that id")
        case (.amount(let amount), false):
            guard amount.decimals <= token.decimals else {
                throw .operation(
                    "too many decimals in \(amount)",
                    reason: "\(token.name) has \(token.decimals.counted("decimal")), found \(amount.decimals)")
            }
            let units = amount.baseUnits(decimals: token.decimals)
            if let units, units <= balance { return units }
            let texts = units.map { token.formatted(balance, versus: $0) }
            throw .operation(
                "insufficient balance on \(source.name)",
                reason: "\(sender.checksummed) has \(texts?.own ?? token.formatted(balance)), and the transfer needs "
                    + (texts?.other ?? "\(amount) \(token.name)"))
        }
    }

    // MARK: Transactions

    private func approve(
        _ valueOrID: UInt256, of token: BridgeToken, on source: BridgeSide, report: (String) -> Void
    ) async throws(TestnetError) {
        var values = [valueOrID]
        if token.standard == .erc721 {
            let approved = try await source.view(token.address, "getApproved(uint256)", valueOrID, as: Address.self)
            let isOperator = try await source.view(
                token.address, "isApprovedForAll(address,address)", sender, address, as: Bool.self)
            guard approved != address, isOperator != true else { return }
        } else {
            let allowance = try await source.view(
                token.address, "allowance(address,address)", sender, address, as: UInt256.self)
            guard let allowance, allowance < valueOrID else { return }
            // Some tokens, such as USDT, refuse to change one nonzero allowance into another.
            if !allowance.isZero { values.insert(0, at: 0) }
        }
        for value in values {
            let input = encodedCall("approve(address,uint256)", [address.abiValue, value.abiValue])
            try await source.send(input, to: token.address, from: sender)
        }
        report("Approved the bridge for \(token.formatted(valueOrID)).")
    }

    private func request(
        _ valueOrID: UInt256, of token: BridgeToken, for order: TransferOrder
    ) async throws(TestnetError) -> BridgeTransfer {
        let arguments = [token.address.abiValue, order.recipient.abiValue, valueOrID.abiValue]
        let input =
            token.standard == .erc721
            ? encodedCall("requestERC721Transfer(address,address,uint256,bytes)", arguments + [.bytes([])])
            : encodedCall(
                "requestERC20Transfer(address,address,uint256,uint256,bytes)", arguments + [.uint(0), .bytes([])])
        let receipt: JSONTree
        do throws(TestnetError) {
            receipt = try await side(order.destination.opposite).send(input, to: address, from: sender)
        } catch {
            throw .operation(
                "the transfer was not confirmed", reason: "\(error). Check \(command("status")) before you send again")
        }
        let logs = try (receipt["logs"]?.items ?? []).map(BridgeLog.init)
        // A call to an address without code succeeds, so a receipt alone proves nothing.
        guard let log = logs.last(where: { $0.emitter == address && $0.isOf(.requested) }) else {
            throw .operation(
                "the bridge did not accept the transfer",
                reason: "the transaction has no RequestValueTransfer event. Check \(command("status"))")
        }
        return BridgeTransfer(request: log, of: token, to: order.destination)
    }

    // MARK: Waiting

    /// How many polls pass between two checks of the link.
    private static let pollsPerLinkCheck = 20

    /// A node that does not answer is asked again until the timeout, since it may only be restarting.
    private func follow(
        _ sent: BridgeTransfer, from heights: (source: Height, target: Height), timeout: Duration
    ) async -> (transfer: BridgeTransfer, problem: String?) {
        let deadline = ContinuousClock.now + timeout
        let (source, target) = (side(sent.source), side(sent.destination))
        var (transfer, polls) = (sent, 0)
        var failure: TestnetError?
        repeat {
            await pause(Self.pollInterval)
            polls += 1
            do throws(TestnetError) {
                if try await target.chain.letters(to: source.chainID).received >= transfer.number {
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
