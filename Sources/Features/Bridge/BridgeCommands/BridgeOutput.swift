import Commands
import Configuration
import Crypto
import JSON
import Launcher
import Primitives

/// What the `bridge` commands print, as text and as JSON. JSON has amounts in base units, as decimal strings.
struct BridgeOutput {
    private let bridge: BridgeClient

    init(_ bridge: BridgeClient) { self.bridge = bridge }

    private var sides: [BridgeSide] { [bridge.parent, bridge.child] }

    // MARK: Deployment

    func lines(created: [BridgeSide.Role]) -> [String] {
        var table = Table("CHAIN", "CHAIN ID", "JSON-RPC")
        for side in sides { table.add(side.role.rawValue, "\(side.chainID)", side.url) }
        let state = created.isEmpty ? "already deployed and open" : "open"
        return ["The bridge is \(state), at \(bridge.address.checksummed) on both chains."] + table.lines
    }

    func json(created: [BridgeSide.Role]) -> JSONValue {
        .object(summary(.open) { ["created": .bool(created.contains($0))] })
    }

    private func summary(
        _ stage: BridgeClient.Stage, adding more: (BridgeSide.Role) -> [String: JSONValue]
    ) -> [String: JSONValue] {
        var fields: [String: JSONValue] = ["address": Self.json(bridge.address), "state": .string(stage.rawValue)]
        for side in sides {
            var chain = more(side.role)
            (chain["chainId"], chain["rpcUrl"]) = (Self.json(side.chainID), .string(side.url))
            fields[side.role.rawValue] = .object(chain)
        }
        return fields
    }

    // MARK: Transfers

    /// How a transfer ended and, unless it arrived, what to do next.
    func result(of transfer: BridgeTransfer, problem: String?) -> String {
        let tokens = transfer.token.formatted(transfer.valueOrID)
        let (source, target) = (bridge.side(transfer.source).name, bridge.side(transfer.destination).name)
        let (sender, status) = (transfer.sender.checksummed, bridge.command("status"))
        let cause = problem.map { ": \($0)" } ?? ""
        return switch transfer.state {
        case .delivered(let token, _):
            "Delivered \(tokens) to \(transfer.recipient.checksummed) on \(target), where the token is \(token.checksummed)."
        case .inFlight:
            "the transfer of \(tokens) has not arrived on \(target)\(cause). The transfer is not cancelled, so do not send "
                + "it again; follow it with \(status)"
        case .refunding(let reason):
            "\(target) rejected the transfer (\(reason)), and the refund of \(tokens) has not arrived\(cause). "
                + "Follow it with \(status)"
        case .refunded(let reason):
            "\(target) rejected the transfer (\(reason)). The bridge refunded \(tokens) to \(sender) on \(source). "
                + "Check that the recipient can receive this token before you send it again"
        case .refundFailed(let reason):
            "\(target) rejected the transfer (\(reason)), and the token refused the refund of \(tokens). Once it allows "
                + "transfers again, call giveBack(\(transfer.number)) of \(bridge.address.checksummed) on \(source)"
        case .discarded:
            "message \(transfer.number) reached \(target), but did not deliver this transfer: a chain was rolled back in "
                + "the meantime. Check the balance of \(sender) and \(status) before you send it again"
        }
    }

    func json(of transfer: BridgeTransfer, problem: String?) -> JSONValue {
        var fields = Self.fields(of: transfer)
        fields["problem"] = problem.map(JSONValue.string) ?? .null
        return .object(fields)
    }

    private static func fields(of transfer: BridgeTransfer) -> [String: JSONValue] {
        var fields = fields(of: transfer.token)
        fields[transfer.token.standard == .erc721 ? "id" : "amount"] = .string(transfer.valueOrID.description)
        fields["to"] = .string(transfer.destination.rawValue)
        fields["message"] = json(transfer.number)
        fields["sender"] = json(transfer.sender)
        fields["recipient"] = json(transfer.recipient)
        fields["transaction"] = .string(transfer.transaction.hex)
        fields["state"] = .string(names(of: transfer.state).json)
        switch transfer.state {
        case .delivered(let token, let transaction):
            fields["destinationToken"] = json(token)
            fields["destinationTransaction"] = .string(transaction.hex)
        case .refunding(let reason), .refunded(let reason), .refundFailed(let reason):
            fields["reason"] = .string(reason)
        case .inFlight, .discarded: break
        }
        return fields
    }

    private static func names(of state: BridgeTransfer.State) -> (json: String, text: String) {
        switch state {
        case .inFlight: ("inFlight", "in flight")
        case .delivered: ("delivered", "delivered")
        case .refunding(let reason): ("refunding", "rejected (\(reason)); refund in flight")
        case .refunded: ("refunded", "refunded")
        case .refundFailed: ("refundFailed", "refund failed; call giveBack with the message number")
        case .discarded: ("discarded", "not delivered: a chain was rolled back")
        }
    }

    // MARK: Status

    func lines(of status: BridgeStatus) -> [String] {
        var chains = Table("CHAIN", "CHAIN ID", "JSON-RPC", "BRIDGE", "INCOMING MESSAGES")
        for side in sides {
            chains.add(
                side.role.rawValue, "\(side.chainID)", side.url,
                status.deployedOn.contains(side.role) ? bridge.address.checksummed : "not deployed",
                (status.messagesInFlight[side.role] ?? 0).grouped)
        }
        var tokens = Table("TOKEN", "STANDARD", "ORIGIN", "ADDRESS", "WRAPPED TOKEN", "LOCKED")
        for listing in status.tokens {
            let token = listing.token
            tokens.add(
                token.symbol.isEmpty ? "-" : token.symbol, token.standard.rawValue, listing.origin.rawValue,
                token.address.checksummed, listing.wrapped?.checksummed ?? "none yet",
                token.standard == .erc721
                    ? listing.lockedIDs.count.counted("token") : token.formatted(listing.lockedAmount))
        }
        var transfers = Table("MESSAGE", "TO", "TOKENS", "RECIPIENT", "STATE")
        for transfer in status.unsettled {
            transfers.add(
                "\(transfer.number)", transfer.destination.rawValue, transfer.token.formatted(transfer.valueOrID),
                transfer.recipient.checksummed, Self.names(of: transfer.state).text)
        }
        var sections = [[headline(of: status)], chains.lines]
        if !status.tokens.isEmpty { sections.append(tokens.lines) }
        if !status.deployedOn.isEmpty {
            sections.append(status.unsettled.isEmpty ? ["No transfers are in flight."] : transfers.lines)
        }
        return Array(sections.joined(separator: [""]))
    }

    private func headline(of status: BridgeStatus) -> String {
        let state =
            switch status.stage {
            case .notDeployed: "The bridge is not deployed"
            case .incomplete: "The bridge is deployed on one chain only"
            case .opening: "The bridge is deployed, but its handshake messages are still in flight"
            case .open: status.problem == nil ? "The bridge is open" : "The bridge is deployed"
            }
        if let problem = status.problem { return "\(state). Messages are not being delivered: \(problem)." }
        return status.stage == .open ? "\(state)." : "\(state): run \(bridge.command("deploy"))."
    }

    func json(of status: BridgeStatus) -> JSONValue {
        var fields = summary(status.stage) { role in
            [
                "deployed": .bool(status.deployedOn.contains(role)),
                "incomingMessages": Self.json(status.messagesInFlight[role] ?? 0),
            ]
        }
        fields["problem"] = status.problem.map(JSONValue.string) ?? .null
        fields["tokens"] = .array(status.tokens.map(Self.json))
        fields["transfers"] = .array(status.unsettled.map { .object(Self.fields(of: $0)) })
        return .object(fields)
    }

    private static func json(_ listing: BridgeStatus.Listing) -> JSONValue {
        var fields = fields(of: listing.token)
        fields["origin"] = .string(listing.origin.rawValue)
        fields["wrappedToken"] = listing.wrapped.map(json) ?? .null
        if listing.token.standard == .erc721 {
            fields["lockedIds"] = .array(listing.lockedIDs.map { .string($0.description) })
        } else {
            fields["locked"] = .string(listing.lockedAmount.description)
        }
        return .object(fields)
    }

    private static func fields(of token: BridgeToken) -> [String: JSONValue] {
        [
            "token": json(token.address), "standard": .string(token.standard.rawValue), "symbol": .string(token.symbol),
            "decimals": .integer(Int64(token.decimals)),
        ]
    }

    private static func json(_ address: Address) -> JSONValue { .string(address.checksummed) }

    private static func json(_ number: UInt64) -> JSONValue {
        .integer(number)
    }
}
