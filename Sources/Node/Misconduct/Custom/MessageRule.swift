public import Chain
import Node
public import Primitives

/// What some validators do with their own consensus messages at the height of an injection.
public struct MessageRule: Hashable, Sendable {
    enum Effect: Hashable, Sendable {
        case drop
        /// The end of the height releases the message too.
        case hold(untilRound: UInt64)
        case `repeat`(Int)
        /// - Parameter isTwin: Whether it names another valid block.
        case alter(FieldEdits, isTwin: Bool, keepsOriginal: Bool)
    }

    static let kinds: [String] = ["proposal", "prepare", "commit", "roundChange", "sealed"]
    private static let repeatsMax: Int = 1_000

    /// Where the file has it.
    let path: String
    public let nodes: [NodePattern]
    /// Empty for all.
    let recipients: [NodePattern]
    let effect: Effect
    /// Whether the fault also counts as injected if this rule matches nothing.
    let isOptional: Bool
    private let kind: String?
    private let round: Int?

    init(_ path: String, _ reader: inout FaultReader) throws(FaultFileError) {
        self.path = path
        (nodes, recipients) = try (
            reader.names("\(path).node").map(NodePattern.init),
            reader.names("\(path).when.to").map(NodePattern.init)
        )
        kind = try reader.choice("\(path).when.kind", among: Self.kinds.map { ($0, $0) })
        round = try reader.count("\(path).when.round", max: 1_000)
        isOptional = try reader.flag("\(path).optional") ?? false
        var effects: [Effect?] = try [
            reader.choice("\(path).do", among: [("drop", .drop), ("hold", .hold(untilRound: .max))]),
            reader.flag("\(path).do.drop") == true ? .drop : nil,
            reader.count("\(path).do.hold", max: 1_000).map { .hold(untilRound: UInt64($0)) },
            reader.count("\(path).do.repeat", max: Self.repeatsMax).map { .repeat($0) },
        ]
        for verb in ["set", "both"] {
            let isTwin: Bool = try reader.flag("\(path).do.\(verb).twin") ?? false
            let fields: FieldEdits = try reader.edits("\(path).do.\(verb)", of: Vote.self)
            if isTwin || !fields.isEmpty {
                effects.append(.alter(fields, isTwin: isTwin, keepsOriginal: verb == "both"))
            }
        }
        try reader.rejectUnknown(in: path)
        guard !nodes.isEmpty else { throw FaultFileError(path, "node is missing") }
        guard case let given = effects.compactMap(\.self), given.count == 1 else {
            throw FaultFileError(path, "do must be exactly one of drop, hold, repeat, set and both")
        }
        effect = given[0]
        if isForgery, kind == "sealed" {
            throw FaultFileError(path, "a node can alter only what it signs alone, and a quorum signs a certificate")
        }
    }

    /// Whether the nodes sign what an honest one would not. A network could cause all other effects.
    public var isForgery: Bool { if case .alter = effect { true } else { false } }

    func matches(_ message: Message) -> Bool {
        let (name, found): (String, UInt64)
        if let announcement = message.announcement, !isForgery {
            (name, found) = ("sealed", announcement.round)
        } else if let vote = message.signedVote?.vote {
            (name, found) = (
                vote.kind == .proposal
                    ? "proposal" : vote.kind == .prepare ? "prepare" : vote.kind == .commit ? "commit" : "roundChange",
                vote.round
            )
        } else {
            return false
        }
        return kind ?? name == name && round.map { $0 == found } ?? true
    }
}

/// A node's name or address, "proposer", or "proposer+2" for the proposer two rounds later.
public struct NodePattern: Hashable, Sendable {
    public let text: String

    init(_ text: String) { self.text = text }

    public var roundsLater: UInt64? {
        text == "proposer" ? 0 : text.hasPrefix("proposer+") ? UInt8(text.dropFirst(9)).map(UInt64.init) : nil
    }

    public func selects(_ name: String, _ address: Address, for injection: Injection, in committee: Committee) -> Bool {
        guard let roundsLater else { return text == name.lowercased() || text == address.hex }
        return committee.proposer(height: injection.height, round: injection.round + roundsLater).address == address
    }
}

extension Injection {
    /// The validators against which it may yield a proof.
    public func culprits(in committee: Committee, named name: (Address) -> String) -> [Address] {
        let cast: [Address] = InjectionCast(self, in: committee)?.liars ?? []
        let forgers: [NodePattern] = (custom?.messages ?? []).filter(\.isForgery).flatMap(\.nodes)
        return cast
            + committee.members.map(\.address).filter { member in
                !cast.contains(member)
                    && forgers.contains { $0.selects(name(member), member, for: self, in: committee) }
            }
    }
}
