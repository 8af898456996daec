import Chain
import FaultCatalog
import Primitives

extension FaultDefinition {
    /// Random block edits or message rules. Only one validator forges messages, and no rule applies after round 2.
    public init(drawnFrom seed: UInt64) {
        var draw: FaultDraw = FaultDraw(generator: SeededGenerator(seed: seed))
        var settings: FaultSettings = ["name": "random-\(seed)"]
        let editsBlock: Bool = draw.generator.chance(60)
        for index in 0..<(editsBlock ? draw.one(of: [1, 1, 1, 2, 3]) : 0) {
            settings.merge(draw.blockEdit(index)) { $1 }
        }
        let isProposal: Bool = editsBlock && draw.generator.chance(50)
        if isProposal { settings["level"] = "proposal" }
        let forger: String = editsBlock ? "proposer" : draw.one(of: FaultDraw.validators)
        let rules: [FaultSettings] =
            !editsBlock
            ? draw.schedule(forger: forger) : isProposal && draw.generator.chance(50) ? [draw.delayedProposal()] : []
        for (index, rule) in rules.enumerated() { settings.merge(rule.nested(in: "messages.\(index)")) { $1 } }
        do { try self.init(settings) } catch { preconditionFailure("seed \(seed) draws an invalid fault: \(error)") }
    }

    /// The settings for injecting a drawn fault. Its rules may name rounds that never come, and lost messages accuse nobody.
    public var tolerantSettings: FaultSettings {
        var result: FaultSettings = settings
        for rule in messages { result["\(rule.path).optional"] = "true" }
        if !editsBlock, !forgesMessages { result["expect.rule"] = "none" }
        return result
    }

    /// The same block edits at the level proposal. Nil if there are none.
    public var proposed: FaultDefinition? { try? FaultDefinition(settings.merging(["level": "proposal"]) { $1 }) }

    /// The valid faults that lack one edit or rule of this one.
    public var reductions: [FaultDefinition] {
        func part(of path: String) -> String { path.split(separator: ".").prefix(2).joined(separator: ".") }
        return Set(settings.keys.filter { $0.contains(".") }.map(part)).sorted().compactMap { omitted in
            try? FaultDefinition(settings.filter { part(of: $0.key) != omitted })
        }
    }
}

private struct FaultDraw {
    static let validators: [String] = ["proposer", "proposer+1", "proposer+2", "proposer+3"]

    var generator: SeededGenerator

    mutating func one<Value>(of values: [Value]) -> Value { values[Int(generator.pick(0...UInt64(values.count - 1)))] }

    private mutating func number() -> String {
        one(of: ["+1", "+1", "-1", "0", "1", "previous", "hash", "+1000", "^0x8000000000000000", "0xffffffffffffffff"])
    }

    private mutating func field<Subject: Editable>(of subject: Subject.Type, in path: String) -> FaultSettings {
        // A seed gives the same fault under every hardfork.
        let (name, field): (String, EditableField<Subject>) = one(
            of: Subject.editableFields.filter { !Header.amsterdamFields.contains($0.key) })
        guard case .number(let bits, _, _) = field else {
            return ["\(path).\(name)": one(of: ["0x", "0x01", "32*0xfe"])]
        }
        return ["\(path).\(name)": bits < 64 ? "-1" : number()]
    }

    mutating func blockEdit(_ index: Int) -> FaultSettings {
        switch generator.pick(0...9) {
        case 0...2: return field(of: Header.self, in: "header")
        case 3: return field(of: BlockExtension.self, in: "extension")
        case 4:
            return field(of: Receipt.self, in: "receipts.\(index).set").merging([
                "transactions.\(index).insert": "transfer"
            ]) { $1 }
        case 5, 6:
            var edit: FaultSettings = one(of: [
                ["balance": number()], ["nonce": number()], ["code": "0x6001"], ["slot": "1", "set": number()],
            ])
            edit["address"] =
                one(of: [Address(word0: 1, word1: 2, word2: 3), SystemAddress.history, SystemAddress.rewards]).hex
            edit["as"] = one(of: ["accessList", "hidden"])
            return edit.nested(in: "state.\(index)")
        default:
            var edit: FaultSettings = generator.chance(80) ? field(of: Transaction.Content.self, in: "set") : [:]
            edit["insert"] = one(of: ["transfer", "transfer", "create", "setCode", "klaytnTransfer", "klaytnExecution"])
            edit["from"] = one(of: ["dev", "dev", "pauper"])
            return edit.nested(in: "transactions.\(index)")
        }
    }

    mutating func delayedProposal() -> FaultSettings {
        ["node": "proposer", "when.kind": "proposal", "when.round": "0"].merging(
            one(of: [
                ["do": "hold"], ["do.hold": "1"], ["do.repeat": "2"],
                ["do": "drop", "when.to": "proposer+1,proposer+2"],
            ])
        ) { $1 }
    }

    private mutating func some() -> String {
        let mask: UInt64 = generator.pick(1...15)
        return Self.validators.indices.filter { mask >> $0 & 1 == 1 }.map { Self.validators[$0] }.joined(separator: ",")
    }

    /// Forgeries, and as in Twins, a partition for some phases of the first rounds.
    mutating func schedule(forger: String) -> [FaultSettings] {
        var rules: [FaultSettings] = []
        for _ in 0..<generator.pick(0...2) {
            let verb: String = one(of: ["do.set", "do.both"])
            var rule: FaultSettings = one(of: [
                ["\(verb).twin": "true"], ["\(verb).block": "0"], field(of: Vote.self, in: verb),
            ])
            (rule["node"], rule["when.to"], rule["when.round"]) = (forger, some(), one(of: ["0", "0", "1"]))
            if generator.chance(60) { rule["when.kind"] = one(of: Array(MessageRule.kinds.dropLast())) }
            rules.append(rule)
        }
        for round in 0..<generator.pick(rules.isEmpty ? 1...3 : 0...2) {
            let lost: FaultSettings = [
                "node": generator.chance(60) ? Self.validators.joined(separator: ",") : some(), "when.to": some(),
                "when.round": "\(round)",
            ]
            let effect: FaultSettings = one(of: [
                ["do": "drop"], ["do": "drop"], ["do.hold": "\(round + 1)"], ["do.repeat": "2"],
            ])
            for kind in one(of: [
                ["commit", "sealed"], ["commit", "sealed"], ["prepare"], ["proposal"], ["prepare", "commit", "sealed"],
            ]) {
                rules.append(lost.merging(effect) { $1 }.merging(["when.kind": kind]) { $1 })
            }
        }
        return rules
    }
}
