public import Chain
public import FaultCatalog
import FaultProofs
public import Primitives
import Validation

/// A checked fault file: edits of one block, and rules for the messages of its height (custom-faults.md).
public struct FaultDefinition: Hashable, Sendable {
    /// `account` is the one that gets the node's rewards.
    public typealias NamedNode = (name: String, address: Address, isValidator: Bool, account: Address?)

    private static let rulesMax: Int = 64

    public let settings: FaultSettings
    public let name: String?
    public let summary: String?
    /// Such as "12" or "+2".
    public let height: String?
    public let round: UInt64?
    /// The rule that a proof must name, or "none".
    public let expectedRule: String?
    public private(set) var messages: [MessageRule] = []
    /// Who gets the edited proposal. Empty for the validators.
    let recipients: [NodePattern]
    /// They come first among those who seal the block with the proposer.
    let signers: [NodePattern]
    let usesPool: Bool
    private(set) var transactions: [TransactionEdit] = []
    private(set) var receipts: [Int: FieldEdits] = [:]
    let header: FieldEdits
    let blockExtension: FieldEdits
    /// How the proposer and its colluders execute the block.
    private(set) var conduct: Conduct = Conduct()
    /// By path, the names of validators that `resolved` has yet to replace by their reward accounts.
    public private(set) var namedAccounts: [String: String] = [:]
    private let chosenLevel: FaultLevel?
    /// The earliest hardfork under which it is a fault. Nil for any.
    private var hardfork: Hardfork?

    public init(_ settings: FaultSettings) throws(FaultFileError) {
        var reader: FaultReader = try FaultReader(settings)
        (self.settings, name, summary) = try (settings, reader.text("name"), reader.text("summary"))
        chosenLevel = try reader.value("level", "one of sealed, proposal, conduct, S, P, C") {
            FaultLevel(named: $0, among: [.sealed, .proposal, .conduct])
        }
        round = try reader.count("round", max: Int(FaultKind.roundMax)).map(UInt64.init)
        expectedRule = try reader.choice("expect.rule", among: (["none"] + ProvenFault.rules).map { ($0, $0) })
        let guilty: FaultLevel? = try reader.choice(
            "expect.guilty", among: [("sealers", .sealed), ("proposer", .proposal)])
        (recipients, signers) = try (
            reader.names("recipients").map(NodePattern.init), reader.names("signers").map(NodePattern.init)
        )
        height = try reader.value("height", "a block number, or +N for the Nth block from now") {
            UInt64($0) ?? 0 > 0 ? $0 : nil
        }
        // Only `testnet_proposeBlock` checks it, so that a saved block can be injected again.
        _ = try reader.text(FaultPreview.baseKey)
        usesPool = try reader.flag("pool") ?? true
        (header, blockExtension) = try (
            reader.edits("header", of: Header.self), reader.edits("extension", of: BlockExtension.self)
        )
        for path in try reader.items("transactions") { transactions.append(try TransactionEdit(path, &reader)) }
        for path in try reader.items("state") { conduct.state.append(try StateEdit(path, &reader)) }
        let rules: [String] = try reader.items("messages")
        guard rules.count <= Self.rulesMax else {
            throw FaultFileError("messages", "expected at most \(Self.rulesMax) rules")
        }
        for path in rules { messages.append(try MessageRule(path, &reader)) }
        for path in try reader.items("receipts") {
            let index: Int = try reader.count("\(path).index", max: TransactionEdit.positionMax) ?? 0
            receipts[index, default: [:]].merge(try reader.edits("\(path).set", of: Receipt.self)) { $1 }
        }
        try readExecution(&reader)
        try reader.rejectUnknown()
        namedAccounts = reader.namedAccounts
        guard editsBlock || !messages.isEmpty else {
            throw FaultFileError("", "the fault has no edit and no message rule")
        }
        if let reason = refusal(of: level) { throw FaultFileError("level", reason) }
        guard guilty ?? level == level else {
            throw FaultFileError("expect.guilty", "level sealed convicts the sealers, and level proposal the proposer")
        }
        if !transactions.isEmpty {
            conduct.waived = Set(BlockRule.allCases).subtracting([.stateRoot, .accessListRoot])
        }
        if header["stateRoot"] != nil { conduct.waived.insert(.stateRoot) }
        if editsResults { conduct.waived = Set(BlockRule.allCases) }
    }

    /// Reads `execution` and `hardfork`.
    private mutating func readExecution(_ reader: inout FaultReader) throws(FaultFileError) {
        conduct.payee = try reader.address("execution.rewardTo")
        conduct.wrongWriteMask = try reader.value("execution.xorFirstWrite", "a number") {
            UInt256(decimalOrHex: $0[...])
        }
        conduct.shiftsFee = try reader.flag("execution.feeFromFund") ?? false
        conduct.waivesBlobFee = try reader.flag("execution.freeBlobs") ?? false
        conduct.stateGas = try reader.edit("execution.stateGas", bits: 64)
        conduct.omitsTransferLogs = try reader.flag("execution.omitTransferLogs") ?? false
        hardfork = try reader.choice("hardfork", among: Hardfork.allCases.map { ($0.rawValue, $0) })
        if conduct.stateGas != nil || conduct.omitsTransferLogs
            || header.keys.contains(where: Header.amsterdamFields.contains)
        {
            hardfork = max(hardfork ?? .amsterdam, .amsterdam)
        }
    }

    public var level: FaultLevel {
        chosenLevel ?? (!editsBlock ? .conduct : refusal(of: .sealed) == nil ? .sealed : .proposal)
    }

    /// Its row in lists of faults, if it is a file that edits a block.
    public func row(named name: String) -> FaultRow {
        .file(
            named: name, summary: summary ?? "", levels: level == .sealed ? [.sealed, .proposal] : [level],
            rule: expectedRule)
    }

    public var editsBlock: Bool {
        !(usesPool && transactions.isEmpty && header.isEmpty && !editsResults && conduct == Conduct())
    }

    var forgesMessages: Bool { messages.contains(where: \.isForgery) }

    /// Whether it is no failure if the fault turns out to send nothing invalid.
    public var mayBeHarmless: Bool { !editsBlock && messages.allSatisfy(\.isOptional) }

    public var forgesHeights: Bool {
        messages.contains { if case .alter(let fields, _, _) = $0.effect { fields["height"] != nil } else { false } }
    }

    public var replaysTransaction: Bool { transactions.contains { $0.operation == .previous } }

    public var hasOverrides: Bool { conduct.state.contains { $0.record == .override } }

    /// Whether colluders cannot tell the block by its roots.
    var editsResults: Bool {
        header.keys.contains { $0 != "stateRoot" } || !blockExtension.isEmpty || !receipts.isEmpty
    }

    /// Why a chain with this hardfork cannot have the fault, or nil.
    public func refusal(under present: Hardfork) -> String? {
        guard let hardfork, present < hardfork else { return nil }
        return "\(name ?? "this fault") needs the hardfork \(hardfork) or a later one, but the chain runs \(present)"
    }

    /// Why a chain with these rules cannot have the fault, or nil.
    func refusal(on rules: ChainRules) -> String? {
        if expectedRule == BlockRule.senderNotEOA.rawValue, rules.allowsSendersWithCode {
            return "this chain lets accounts with code send transactions: its genesis has the entry sendersWithCode"
        }
        return refusal(under: rules.hardfork)
    }

    func refusal(of level: FaultLevel) -> String? {
        guard editsBlock == (level != .conduct) else {
            return "block edits have level sealed or proposal, and message rules alone have level conduct"
        }
        guard level == .sealed,
            let field = ["parentHash", "number", "transactionsRoot", "extraData"].first(where: { header[$0] != nil })
        else { return nil }
        return
            "a block with another \(field) cannot be sealed, because no node would take it for the next block: use level proposal"
    }

    /// The same with addresses in place of the names of signers and accounts.
    ///
    /// - Throws: If it names a node that the network does not have.
    public func resolved(among nodes: [NamedNode]) throws(FaultFileError)
        -> FaultDefinition
    {
        func address(_ selector: NodePattern, at path: String, signs: Bool) throws(FaultFileError) -> String {
            if selector.roundsLater != nil { return selector.text }
            let known: [NamedNode] = nodes.filter { $0.isValidator || !signs }
            if let node = known.first(where: { [$0.name.lowercased(), $0.address.hex].contains(selector.text) }) {
                return node.address.hex
            }
            throw FaultFileError(
                path,
                "expected proposer, proposer+N or one of \(known.map(\.name).joined(separator: ", ")), found \(selector.text.debugDescription)"
            )
        }
        for selector in recipients { _ = try address(selector, at: "recipients", signs: false) }
        for rule in messages {
            for selector in rule.nodes { _ = try address(selector, at: "\(rule.path).node", signs: true) }
            for selector in rule.recipients { _ = try address(selector, at: "\(rule.path).when.to", signs: false) }
        }
        var result: FaultSettings = settings.filter { !$0.key.lowercased().hasPrefix("signers") }
        for (index, selector) in signers.enumerated() {
            result["signers.\(index)"] = try address(selector, at: "signers", signs: true)
        }
        for (path, name) in namedAccounts.sorted(by: { $0.key < $1.key }) {
            guard let account = nodes.first(where: { $0.name == name })?.account else {
                let known: String = nodes.filter { $0.account != nil }.map(\.name).joined(separator: ", ")
                throw FaultFileError(path, "expected an address or one of \(known), found \(name.debugDescription)")
            }
            result[path] = account.hex
        }
        return try FaultDefinition(result)
    }
}
