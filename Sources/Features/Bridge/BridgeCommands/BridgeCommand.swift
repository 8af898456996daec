import ArgumentParser
import Chain
import Commands
import Configuration
import Crypto
import JSON
import Launcher
import Primitives

struct BridgeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bridge", abstract: "Move ERC-20 and ERC-721 tokens between a chain and its child chain.",
        discussion: """
            The bridge locks a token on its own chain and mints a wrapped token on the other one. Sending the wrapped \
            token back burns it and unlocks the original. --child is needed only if there are several child chains.
            """,
        subcommands: [BridgeDeployCommand.self, BridgeSendCommand.self, BridgeStatusCommand.self])
}

/// Which two chains.
struct BridgeOptions: ParsableArguments {
    @OptionGroup var selection: NetworkOptions
    @Flag(help: "Print JSON.")
    var json = false

    /// The child chain that --child names, or else the only one, and its parent.
    func networks() async throws -> (parent: any NetworkView, child: any NetworkView) {
        let path: [Substring] = selection.place.child?.split(separator: "/") ?? []
        var above: NetworkOptions = selection
        above.place.child = path.count > 1 ? path.dropLast().joined(separator: "/") : nil
        var parent: any NetworkView = try await above.open()
        // The URL may be that of the child itself.
        if path.count == 1, selection.url != nil { parent = try parent.chain(at: nil) }
        let children: [String] = parent.descendantNames.filter { !$0.contains("/") }
        let names: String = children.joined(separator: ", ")
        if let name = path.last.map(String.init) {
            guard children.contains(name) else {
                var missing: NetworkLocation = parent.location
                missing.child = selection.place.child
                throw TestnetError.operation(
                    "there is no child chain named \(path.joined(separator: "/"))",
                    reason: (children.isEmpty ? "" : "found \(names). ") + "Create it with `\(missing.command("up"))`")
            }
            return (parent, try parent.descendant(name))
        }
        guard let only = children.first else {
            throw TestnetError.operation(
                "the network has no child chain", reason: "create one with \(parent.command("up --child NAME"))")
        }
        guard children.count == 1 else {
            throw TestnetError.operation(
                "the network has several child chains (\(names))", reason: "choose one with --child")
        }
        return (parent, try parent.descendant(only))
    }

    /// Prints a line of progress, unless the output is JSON.
    func report(_ line: String) {
        if !json { say(line) }
    }
}

/// Which account signs, and how long the command waits for cross-chain messages.
struct BridgeSenderOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The development account that signs (default: 0).", valueName: "number"))
    var account: UInt16?
    @Option(
        help: ArgumentHelp("A file with the private key of another account: 0x and 64 hex digits.", valueName: "file"))
    var key: String?
    @Option(help: ArgumentHelp("How long to wait for cross-chain messages.", valueName: "time"))
    var timeout = DurationArgument(.seconds(60))

    func validate() throws {
        guard account == nil || key == nil else { throw ValidationError("expected --account or --key, found both") }
    }

    func signer(on network: any NetworkView) throws -> AccountKey {
        try network.signer(account: account ?? 0, keyFile: key)
    }
}

struct BridgeDeployCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "deploy", abstract: "Deploy the bridge on both chains, and wait until it is open.",
        discussion: """
            Deploys only what is missing, so it is safe to run again, also after an interruption. Exits with 0 once the \
            bridge is open, with 1 if nothing was sent, and with 2 if it may still open.
            """)

    @OptionGroup var sender: BridgeSenderOptions
    @OptionGroup var options: BridgeOptions

    func run() async throws {
        let (parent, child) = try await options.networks()
        let bridge = try BridgeClient(parent: parent, child: child, key: sender.signer(on: parent))
        let created: [BridgeSide.Role] = try await bridge.deploy(
            timeout: sender.timeout.duration, report: options.report)
        guard !options.json else { return sayJSON(BridgeOutput(bridge).json(created: created)) }
        for line in BridgeOutput(bridge).lines(created: created) { say(line) }
    }
}

struct BridgeSendCommand: ActionCommand, VerdictCommand {
    static let configuration = CommandConfiguration(
        commandName: "send", abstract: "Send tokens to the other chain, and wait until they arrive.",
        discussion: """
            Approves the bridge first if necessary. Exits with 0 once the tokens have arrived, with 1 if they were \
            not sent or were refunded, and with 2 if they are still in flight.

            Example: bridge send 0x5FbDB2315678afecb367f032d93F642f64180aa3 2.5 --to child
            """)

    @Argument(
        help: """
            The token's address on the source chain, or the symbol of a reward token. For a wrapped token, the \
            original's address also works.
            """)
    var token: String
    @Argument(help: "The amount of an ERC-20 token, in whole tokens: 250, 0.5.")
    var amount: String?
    @Option(help: ArgumentHelp("The id of an ERC-721 token, instead of an amount.", valueName: "number"))
    var id: String?
    @Option(help: ArgumentHelp("The destination chain: parent or child.", valueName: "chain"))
    var to: String
    @Option(help: ArgumentHelp("The account that receives the tokens (default: the sender).", valueName: "account"))
    var recipient: AccountArgument?
    @Option(help: ArgumentHelp("Sign with the reward account of this validator of the child chain.", valueName: "node"))
    var validator: String?
    @OptionGroup var sender: BridgeSenderOptions
    @OptionGroup var options: BridgeOptions

    func validate() throws {
        _ = try order(of: .zero, for: .zero)
        guard (try? Address(hex: token)) != nil || RewardToken.isSymbol(token) else {
            throw BridgeClient.unknownToken(token)
        }
        guard validator == nil || (sender.account == nil && sender.key == nil) else {
            throw ValidationError("expected only one of --validator, --account and --key")
        }
    }

    func verdict() async throws -> Verdict {
        let (parent, child) = try await options.networks()
        let key: AccountKey = try signer(parent: parent, child: child)
        let (address, bridge) = try await BridgeClient(parent: parent, child: child, key: key).route(ofToken: token)
        let receiver: Address = try recipient?.address(in: parent.chain(at: nil)) ?? key.address
        let (order, timeout, options) = (try order(of: address, for: receiver), sender.timeout.duration, options)
        let (transfer, problem) = try await interruptible {
            try await bridge.send(order, timeout: timeout, report: options.report)
        }
        let output = BridgeOutput(bridge)
        let (document, text) = (
            output.json(of: transfer, problem: problem), output.result(of: transfer, problem: problem)
        )
        if case .delivered = transfer.state {
            if options.json { sayJSON(document) } else { say(text) }
            return .yes
        }
        Console.complain("Error: \(text)\n")
        guard !transfer.state.isPending else {
            // The `id` of an unknown outcome is the message's number.
            return Verdict(.unknown, document: document["id"].map { document.setting(["tokenId": $0]) } ?? document)
        }
        if options.json { sayJSON(document) }
        return .no
    }

    private func order(of token: Address, for recipient: Address) throws -> TransferOrder {
        guard let destination = BridgeSide.Role(rawValue: to) else {
            let hint = (try? Address(hex: to)) == nil ? "" : ". Use --recipient for the receiving account"
            throw ValidationError("--to: expected parent or child, found \"\(to)\"\(hint)")
        }
        return TransferOrder(token: token, quantity: try quantity(), destination: destination, recipient: recipient)
    }

    private func quantity() throws -> TransferOrder.Quantity {
        switch (amount, id) {
        case (let text?, nil):
            guard let amount = TokenAmount(text) else {
                throw ValidationError("expected a positive amount, such as 250 or 0.5, found \"\(text)\"")
            }
            return .amount(amount)
        case (nil, let text?):
            guard let id = (try? UInt256(decimal: text)) ?? (try? UInt256(hex: text)) else {
                throw ValidationError("--id: expected a token id, such as 7, found \"\(text)\"")
            }
            return .id(id)
        default:
            throw ValidationError("expected an amount or --id, found \(id == nil ? "neither" : "both")")
        }
    }

    private func signer(parent: any NetworkView, child: any NetworkView) throws -> AccountKey {
        guard let validator else { return try sender.signer(on: parent) }
        let node: NodeRecord = try child.record.node(validator)
        guard node.role == .council, let address = node.rewardAddress else {
            throw TestnetError.operation("cannot sign for \(node.name)", reason: "it is not a validator")
        }
        guard let key = try child.rewardKey(of: address) else {
            throw TestnetError.operation(
                "cannot sign for \(node.name)",
                reason: "its reward address \(address.checksummed) is not from the network's mnemonic. Use --key")
        }
        return key
    }
}

struct BridgeStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the bridge, its tokens, and the transfers in flight.")

    @OptionGroup var options: BridgeOptions

    func run() async throws {
        let (parent, child) = try await options.networks()
        let bridge = try BridgeClient(parent: parent, child: child)
        let (status, rewards) = (try await bridge.status(), try await RewardStatus(of: bridge))
        let json: JSONValue = BridgeOutput(bridge).json(of: status)
        guard !options.json else {
            return sayJSON(rewards.map { json.setting(["rewardToken": RewardStatus.format.write($0)]) } ?? json)
        }
        for line in BridgeOutput(bridge).lines(of: status) + (rewards?.lines ?? []) { say(line) }
    }
}
