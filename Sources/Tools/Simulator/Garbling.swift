import Chain
import Consensus
import Crypto
import Misconduct
import Node
import Primitives

// Machines that say something else than they mean: one field of a message is changed, left out, doubled or elsewhere.
extension World {
    /// Messages in a hundred that such a machine changes.
    private static var garbledPercent: UInt64 { 5 }

    mutating func garbled(_ parcel: Parcel, from index: Int) -> Parcel {
        guard scenario.garblers.contains(index), generator.chance(Self.garbledPercent) else { return parcel }
        count(.garbledMessage)
        // Under its own signature, or as an accident on the wire.
        let message = generator.chance(50) ? signedAnew(parcel.message, by: index) : nil
        return Parcel(message: parcel.message, frame: message?.encoded ?? parcel.message.garbled(&generator))
    }

    /// The message with another vote in it, that the machine has signed; nil where its own vote is none of it.
    private mutating func signedAnew(_ message: Message, by index: Int) -> Message? {
        let address = machines[index].address
        switch message {
        case .vote(let own) where own.validator == address:
            return .vote(signed(changed(own.vote), by: index))
        case .roundChange(let change) where change.vote.validator == address:
            return .roundChange(
                RoundChange(vote: signed(changed(change.vote.vote), by: index), prepared: change.prepared))
        case .proposal(let proposal) where proposal.vote.validator == address:
            return .proposal(
                Proposal(
                    vote: signed(changed(proposal.vote.vote), by: index), block: proposal.block,
                    roundChanges: proposal.roundChanges, prepares: proposal.prepares))
        default: return nil
        }
    }

    private mutating func changed(_ vote: Vote) -> Vote {
        var vote = vote
        switch generator.pick(0...5) {
        case 0: vote.kind = generator.oneOf(VoteKind.allCases)
        case 1: vote.height = generator.near(vote.height)
        case 2: vote.round = generator.near(vote.round)
        case 3: vote.block = Hash32(generator.next(), 0, 0, vote.block.word3)
        case 4: vote.preparedRound = vote.preparedRound == nil ? generator.pick(0...3) : nil
        default: (vote.content, vote.justification) = (vote.justification, vote.content)
        }
        return vote
    }
}

extension Message {
    /// This message encoded, with one item of it changed.
    fileprivate func garbled(_ generator: inout SeededGenerator) -> Bytes {
        // One seal more or less decides on a block: among all the fields that would hardly ever be drawn.
        if generator.chance(50), let message = withoutSeal(&generator) { return message.encoded }
        guard var item = Item(encoded) else { preconditionFailure("a message is one list") }
        item.change(&generator)
        var encoder = RLPEncoder()
        item.encode(into: &encoder)
        return encoder.bytes
    }

    /// This message with a seal less in its first certificate; nil where it carries none.
    private func withoutSeal(_ generator: inout SeededGenerator) -> Message? {
        func shortened(_ certificate: CommitCertificate) -> CommitCertificate {
            var certificate = certificate
            certificate.seals.remove(at: Int(generator.pick(0...UInt64(certificate.seals.count - 1))))
            return certificate
        }
        switch self {
        case .sealed(let certificate) where !certificate.seals.isEmpty: return .sealed(shortened(certificate))
        case .blocks(var blocks):
            guard let first = blocks.first, !first.certificate.seals.isEmpty else { return nil }
            blocks[0] = CertifiedBlock(block: first.block, certificate: shortened(first.certificate))
            return .blocks(blocks)
        default: return nil
        }
    }
}

/// RLP as it is written: texts and lists of them.
private indirect enum Item {
    case text(Bytes)
    case list([Item])

    init?(_ bytes: Bytes) {
        var decoder = RLPDecoder(bytes)
        guard let item = Self.next(&decoder) else { return nil }
        self = item
    }

    private static func next(_ decoder: inout RLPDecoder) -> Item? {
        do throws(RLPError) {
            guard try decoder.nextIsList else { return .text(try decoder.bytes()) }
            var inner = try decoder.list()
            var items: [Item] = []
            while !inner.isAtEnd {
                guard let item = next(&inner) else { return nil }
                items.append(item)
            }
            return .list(items)
        } catch {
            return nil
        }
    }

    func encode(into encoder: inout RLPEncoder) {
        switch self {
        case .text(let bytes): encoder.append(bytes)
        case .list(let items): encoder.list { list in for item in items { item.encode(into: &list) } }
        }
    }

    /// Changes one of the texts inside, or the place of an item in its list.
    mutating func change(_ generator: inout SeededGenerator) {
        switch self {
        case .text(let bytes): self = .text(Self.changed(bytes, &generator))
        case .list(var items):
            guard !items.isEmpty else { return self = .list([.text([1])]) }
            let index = Int(generator.pick(0...UInt64(items.count - 1)))
            switch generator.pick(0...9) {
            case 0: items.remove(at: index)
            case 1: items.insert(items[index], at: index)
            case 2: items.swapAt(index, 0)
            default: items[index].change(&generator)
            }
            self = .list(items)
        }
    }

    private static func changed(_ bytes: Bytes, _ generator: inout SeededGenerator) -> Bytes {
        // Numbers, mostly.
        if bytes.count <= 8 {
            var value = generator.near(bytes.reduce(0) { $0 << 8 | UInt64($1) })
            var number: Bytes = []
            while value > 0 {
                number.insert(UInt8(truncatingIfNeeded: value), at: 0)
                value >>= 8
            }
            return number
        }
        var bytes = bytes
        if generator.chance(10) { return Bytes(bytes.dropLast()) }
        bytes[Int(generator.pick(0...UInt64(bytes.count - 1)))] ^= 1 << UInt8(generator.pick(0...7))
        return bytes
    }
}

extension SeededGenerator {
    /// A number beside `number`, or one far off.
    fileprivate mutating func near(_ number: UInt64) -> UInt64 {
        switch pick(0...4) {
        case 0: number &+ 1
        case 1: number &- 1
        case 2: 0
        case 3: .max
        default: number &+ pick(2...100)
        }
    }
}
