import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import Commands
import Configuration
import CourtAgents
import CourtCommands
import CourtContracts
import Crypto
import JSON
import Launcher
import Primitives

struct DogecoinCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "dogecoin", abstract: "Run a bridge that mints a token for payments on Dogecoin.",
        discussion:
            "The court verifies each header's proof of work. `\(Invocation.alone("example dogecoin"))` writes sample files.",
        subcommands: [
            DogecoinDeployCommand.self, DogecoinSubmitCommand.self, DogecoinMintCommand.self,
            DogecoinStatusCommand.self,
            DogecoinRefundCommand.self, DogecoinVerifyCommand.self,
        ])
}

struct DogecoinDeployCommand: ActionCommand, ResultCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "deploy", abstract: "Deploy a bridge, with its token and the header verifier.",
        discussion: "The options decide the bridge's address, so repeating the command changes nothing.")

    /// Dogecoin adjusts its difficulty in every block, and a header below the minimum stops the bridge.
    private static let workDivisor: UInt256 = 8
    /// The task market's limit.
    private static let deadlineMax: UInt64 = 10_000_000
    private static let confirmationsMax: UInt64 = 1_000_000

    @Option(
        help: ArgumentHelp(
            "The trusted block to start from: a file that begins with its header, or its hash.", valueName: "block"))
    var checkpoint: String
    @Option(
        help: ArgumentHelp(
            "The Dogecoin address that receives payments, or its output script in hex.", valueName: "address"),
        transform: { try DogecoinPayee(parsing: $0) })
    var payee: DogecoinPayee
    @Option(help: ArgumentHelp("The confirmations that a payment needs, counting its own block.", valueName: "number"))
    var confirmations: UInt64 = 3
    @Option(
        help: ArgumentHelp(
            "The minimum work of a header (default: an eighth of the trusted block's).", valueName: "hashes"),
        transform: { try UInt256(decimal: $0) })
    var minWork: UInt256?
    @Option(
        help: ArgumentHelp(
            "A result can be challenged for this many blocks, and for at least this many seconds.", valueName: "number")
    )
    var challengePeriod: UInt64 = TaskTerms().window
    @Option(help: ArgumentHelp("Solvers have this many blocks for a header.", valueName: "blocks"))
    var deadline: UInt64 = TaskTerms().deadline
    @Option(help: ArgumentHelp("A solver's deposit (default: twice the court's current minimum).", valueName: "KLAY"))
    var deposit: KLAYArgument?
    @OptionGroup var payer: DogecoinPayerOptions
    @OptionGroup var network: NetworkOptions
    @OptionGroup var format: FormatOptions

    private var checkpointHash: Hash32? { try? Hash32(dogecoinHex: checkpoint) }

    func validate() throws {
        try checkOption(confirmations, 1...Self.confirmationsMax, "confirmations")
        try checkOption(challengePeriod, TaskTerms.solvableWindowMin...CourtMove.windows.upperBound, "challenge-period")
        try checkOption(deadline, 1...Self.deadlineMax, "deadline")
        guard deposit?.peb != 0 else { throw ValidationError("--deposit must be more than 0") }
        guard checkpointHash == nil || minWork != nil else {
            throw ValidationError(
                "--checkpoint with a hash needs --min-work, because a hash does not show the difficulty")
        }
    }

    private func start() throws -> (hash: Hash32, workMin: UInt256) {
        if let checkpointHash, let minWork { return (checkpointHash, minWork) }
        let header: DogecoinHeader = try DogecoinFile(path: checkpoint).headers()[0].header
        guard header.work > 0 else {
            throw TestnetError.operation("cannot start from \(checkpoint)", reason: "the header's target is invalid")
        }
        return (header.hash, minWork ?? max(1, header.work / Self.workDivisor))
    }

    func result() async throws -> JSONValue {
        var terms = TaskTerms()
        (terms.window, terms.deadline, terms.deposit) = (challengePeriod, deadline, deposit?.peb)
        let (hash, workMin) = try start()
        let deployment = DogecoinDeployment(
            checkpoint: hash, payee: payee, workMin: workMin, confirmations: confirmations, terms: terms)
        let (bridge, isNew) = try await network.withCourt { chain, network in
            try await deployment.run(with: MarketClient(chain, payer: payer.signer(in: network)))
        }
        say(
            isNew ? "Deployed the bridge at \(bridge.address)." : "The bridge at \(bridge.address) is already deployed."
        )
        if try await DogecoinDeployment.listed(on: bridge.chain).count > 1 {
            say("The chain has several bridges. Select this one with --bridge \(bridge.address).")
        }
        return try await DogecoinStatus(of: bridge).json.setting(["created": .bool(isNew)])
    }
}

struct DogecoinSubmitCommand: CheckCommand, FormattedCommand, ActionCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "submit", abstract: "Have the court verify headers, and add the valid ones to the bridge.",
        discussion: """
            Posts a task for each new header, runs a solver and a challenger on spare development accounts, and waits \
            for the results. Repeat the command to resume it. Exits with 0 if the bridge has accepted every header, \
            with 1 if it has refused one, and with 2 if one is pending, or could not be read, posted or monitored.
            """)

    @OptionGroup var input: DogecoinHeaderFiles
    @Option(help: ArgumentHelp("The solver's reward for each header.", valueName: "KLAY"))
    var reward: KLAYArgument = .init(TaskTerms().reward)
    @Flag(help: "Let a cheating solver claim the opposite verdict first, for the challenger to refute.")
    var withCheater: Bool = false
    @Flag(help: "Leave the tasks to solvers and challengers that run elsewhere.")
    var noSolve: Bool = false
    @Option(
        help: ArgumentHelp(
            "How long to wait for each batch of \(DogecoinSubmission.batchMax) headers (default: 10 minutes plus the challenge period).",
            valueName: "time"))
    var timeout: DurationArgument?
    @Flag(help: "Print each move of the solvers and the challenger.")
    var verbose: Bool = false
    @OptionGroup var payer: DogecoinPayerOptions
    @OptionGroup var place: DogecoinBridgeOptions
    @OptionGroup var format: FormatOptions

    func validate() throws {
        guard !(withCheater && noSolve) else {
            throw ValidationError("--with-cheater cannot be combined with --no-solve")
        }
    }

    func verdict() async throws -> Verdict {
        let headers: [DogecoinHeader] = try input.read().map(\.header)
        let results: [DogecoinHeaderResult] = try await interruptible {
            do { return try await submit(headers) } catch _ where Task.isCancelled {
                Console.complain("Interrupted. Repeat the command to resume its tasks.\n")
                throw Verdict.interrupted
            }
        }
        for result in results { say(result.text) }
        let pending: [DogecoinHeaderResult] = results.filter { $0.state == .pending }
        if let first = pending.first {
            Submissions.record(
                first.task.map { "\($0)" } ?? first.hash.bareHex, advice: "Repeat the command to learn it.")
        }
        let isRefused: Bool = results.contains { ![.accepted, .pending].contains($0.state) }
        return Verdict(isRefused ? .no : pending.isEmpty ? .yes : .unknown, ["headers": .array(results.map(\.json))])
    }

    private func submit(_ headers: [DogecoinHeader]) async throws -> [DogecoinHeaderResult] {
        try await place.with { bridge, network in
            var submission = DogecoinSubmission(
                bridge: bridge, payer: try payer.signer(in: network), wallet: noSolve ? nil : try network.wallet(),
                cheats: withCheater, reward: reward.peb, timeout: timeout?.duration,
                progress: { Console.complain("\($0)\n") })
            if verbose { submission.log = submission.progress }
            return try await submission.run(headers)
        }
    }
}

struct DogecoinMintCommand: ActionCommand, FormattedCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "mint", abstract: "Mint tokens for the payments to the bridge in Dogecoin blocks.",
        discussion: """
            Finds the payments and computes their Merkle branches. Exits with 0 if every payment is minted, now or \
            earlier, with 1 if one is rejected or none was sent, and with 2 if the result of a transaction is not known.
            """)

    @Argument(help: "Files with the output of dogecoin-cli's getblock or gettxoutproof. - is standard input.")
    var files: [String]
    @Option(
        help: ArgumentHelp(
            "The raw payment and its block's coinbase transaction, if the files have only their ids. Can be repeated.",
            valueName: "file"))
    var txFile: [String] = []
    @Option(
        help: ArgumentHelp("Mint only for this transaction.", valueName: "id"),
        transform: { try Hash32(dogecoinHex: $0) })
    var txid: Hash32?
    @OptionGroup var payer: DogecoinPayerOptions
    @OptionGroup var place: DogecoinBridgeOptions
    @OptionGroup var format: FormatOptions

    func verdict() async throws -> Verdict {
        var (documents, isRejected): ([JSONValue], Bool) = ([], false)
        let blocks: [DogecoinBlock] = try files.flatMap { try DogecoinFile(path: $0).blocks() }
        let given: [DogecoinTransaction] = try txFile.flatMap { try DogecoinFile(path: $0).transactions() }
        try await place.with { bridge, network in
            let signer: AccountKey = try payer.signer(in: network)
            for payment in try DogecoinPayment.find(in: blocks, given: given, to: bridge.payee, only: txid) {
                let outcome: DogecoinPayment.Outcome = try await payment.mint(on: bridge, from: signer)
                say(payment.text(outcome))
                documents.append(payment.json(outcome))
                if case .rejected = outcome { isRejected = true }
            }
            if documents.isEmpty {
                say("No given transaction pays the bridge's script, \(bridge.payee.script.hex).")
            }
        }
        return Verdict(isTrue: !documents.isEmpty && !isRejected, ["payments": .array(documents)])
    }
}

struct DogecoinStatusCommand: ResultCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "status", abstract: "Show the bridge's parameters, best chain, minted tokens and open tasks.")

    @Option(help: ArgumentHelp("Also show this account's tokens.", valueName: "account"))
    var balanceOf: AccountArgument?
    @OptionGroup var place: DogecoinBridgeOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        try await place.with { bridge, network in
            let status = try await DogecoinStatus(of: bridge)
            say(status.text)
            guard let owner = try balanceOf?.address(in: network) else { return status.json }
            let balance: UInt256 = try await bridge.chain.read(DogecoinABI.balanceOf, owner, of: bridge.token)
            say("\(owner) has \(balance.inDOGE)")
            return status.json.setting(["balance": .string(balance.description)])
        }
    }
}

struct DogecoinRefundCommand: ActionCommand, ResultCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "refund", abstract: "Take back the rewards for headers that nobody verified before the deadline.")

    @OptionGroup var payer: DogecoinPayerOptions
    @OptionGroup var place: DogecoinBridgeOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let sum: UInt256 = try await place.with { try await $0.refund(to: payer.signer(in: $1)) }
        say(sum > 0 ? "Refunded \(sum.formattedKLAY)." : "This account has no reward in an expired task.")
        return ["refunded": .string(sum.description)]
    }
}

struct DogecoinVerifyCommand: CheckCommand, FormattedCommand {
    static let configuration: CommandConfiguration = .init(
        commandName: "verify", abstract: "Run the court's header verifier locally, without a network.",
        discussion: """
            Exits with 0 if every header is valid, with 1 if one is not, and with 2 if they could not be read. A \
            header that a JSON list marks with "valid": false must be invalid instead.
            """)

    @OptionGroup var input: DogecoinHeaderFiles
    @OptionGroup var format: FormatOptions

    func verdict() async throws -> Verdict {
        var isAsExpected: Bool = true
        let verifier = try DogecoinVerifier()
        let documents: [JSONValue] = try input.read().map { header, expected in
            let found: DogecoinFinding = try verifier.check(header)
            let isValid: Bool = found.problem == nil
            if isValid != expected ?? true { isAsExpected = false }
            let note: String = expected == !isValid ? " (the file expects the opposite)" : ""
            say("\(header.hash.bareHex) \(found.problem.map { "invalid: \($0)" } ?? "valid")\(note)")
            return [
                "hash": .string(header.hash.bareHex), "previous": .string(header.previous.bareHex),
                "valid": .bool(isValid), "verdict": .integer(found.verdict),
                "work": .string(header.work.description),
                "reason": found.problem.map(JSONValue.string) ?? .null,
            ]
        }
        return Verdict(isTrue: isAsExpected, ["headers": .array(documents)])
    }
}
