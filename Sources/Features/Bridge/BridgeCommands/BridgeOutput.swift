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
        summary(.open) { ["created": .bool(created.contains($0))] }
    }

    private func summary(_ stage: BridgeClient.Stage, adding more: (BridgeSide.Role) -> JSONValue) -> JSONValue {
        var fields: [String: JSONValue] = [
            "address": .string(bridge.address.checksummed), "state": .string(stage.rawValue),
        ]
        for side in sides {
            fields[side.role.rawValue] = more(side.role).setting([
                "chainId": .integer(side.chainID), "rpcUrl": .string(side.url),
            ])
        }
        return .object(fields)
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
        Self.transfer.write(transfer).setting(["problem": problem.map(JSONValue.string) ?? .null])
    }

    static let transfer: JSONFormat<BridgeTransfer> = .output("BridgeTransfer") { fields in
        fields.inline(token) { $0.token }
        fields.computed("id", .decimal) { $0.token.standard == .erc721 ? $0.valueOrID : nil }
        fields.computed("amount", .decimal) { $0.token.standard == .erc721 ? nil : $0.valueOrID }
        fields.derived("to", .string) { $0.destination.rawValue }
        fields.derived("message", .integer) { $0.number }
        fields.derived("sender", .checksummedAddress) { $0.sender }
        fields.derived("recipient", .checksummedAddress) { $0.recipient }
        fields.derived("transaction", .hash) { $0.transaction }
        fields.derived("state", .string) { names(of: $0.state).json }
        fields.computed("destinationToken", .checksummedAddress) {
            if case .delivered(let token, _) = $0.state { token } else { nil }
        }
        fields.computed("destinationTransaction", .hash) {
            if case .delivered(_, let transaction) = $0.state { transaction } else { nil }
        }
        fields.computed("reason", .string) {
            switch $0.state {
            case .refunding(let reason), .refunded(let reason), .refundFailed(let reason): reason
            case .inFlight, .delivered, .discarded: nil
            }
        }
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
        var sections = [[headline(of: status)], chains.lines]
        if !status.tokens.isEmpty { sections.append(tokens.lines) }
        if !status.deployedOn.isEmpty {
            sections.append(
                status.unsettled.isEmpty ? ["No transfers are in flight."] : Self.table(of: status.unsettled))
        }
        return Array(sections.joined(separator: [""]))
    }

    static func table(of unsettled: [BridgeTransfer]) -> [String] {
        var transfers = Table("MESSAGE", "TO", "TOKENS", "RECIPIENT", "STATE")
        for transfer in unsettled {
            transfers.add(
                "\(transfer.number)", transfer.destination.rawValue, transfer.token.formatted(transfer.valueOrID),
                transfer.recipient.checksummed, Self.names(of: transfer.state).text)
        }
        return transfers.lines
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
        summary(status.stage) { role in
            [
                "deployed": .bool(status.deployedOn.contains(role)),
                "incomingMessages": .integer(status.messagesInFlight[role] ?? 0),
            ]
        }.setting([
            "problem": status.problem.map(JSONValue.string) ?? .null,
            "tokens": .array(status.tokens.map(Self.listing.write)),
            "transfers": .array(status.unsettled.map(Self.transfer.write)),
        ])
    }

    private static let listing: JSONFormat<BridgeStatus.Listing> = .output("BridgeListing") { fields in
        fields.inline(token) { $0.token }
        fields.derived("origin", .string) { $0.origin.rawValue }
        fields.derived("wrappedToken", .nullable(.checksummedAddress)) { $0.wrapped }
        fields.computed("lockedIds", .array(.decimal)) { $0.token.standard == .erc721 ? $0.lockedIDs : nil }
        fields.computed("locked", .decimal) { $0.token.standard == .erc721 ? nil : $0.lockedAmount }
    }

    static let token: JSONFormat<BridgeToken> = .output("BridgeToken") { fields in
        fields.derived("token", .checksummedAddress) { $0.address }
        fields.derived("standard", .string) { $0.standard.rawValue }
        fields.derived("symbol", .string) { $0.symbol }
        fields.derived("decimals", .integer) { $0.decimals }
    }
}
