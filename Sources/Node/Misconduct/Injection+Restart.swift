import Chain
import FaultCatalog
public import Primitives

// A quorum that has prepared an invalid block can agree on no other block of that height. If a restart made its
// validators honest, they would refuse that block too, and the chain would stall without a sealed fault to recover from.
extension Injection {
    /// Whether a host must store it before it passes it on.
    public var isDurable: Bool { level.needsQuorum || repeats && slack > 0 }

    /// Stands among the settings of a custom fault, where no path is empty. Files of earlier releases lack it.
    fileprivate static let scheduleKey: String = ""
    fileprivate static let censorshipKey: String = "censorship"
    fileprivate static let colludersKey: String = "colluders"
}

extension Injection: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(Bytes(fault.rawValue.utf8))
            list.append(Bytes(level.rawValue.utf8))
            for number in [height, round, seed] { list.append(number) }
            list.append(actor?.bytes ?? [])
            list.append(Bytes(Self.scheduleKey.utf8))
            list.list { schedule in
                for number in [id, slack, UInt64(retriesMax)] { schedule.append(number) }
                schedule.append(repeats)
                for validator in absent { schedule.append(validator.bytes) }
            }
            if let censorship {
                list.append(Bytes(Self.censorshipKey.utf8))
                list.append(censorship.account)
                list.append(list: censorship.censors)
            }
            if let colluders {
                list.append(Bytes(Self.colludersKey.utf8))
                list.append(UInt64(colluders.count))
                list.append(list: colluders.members)
            }
            for (path, value) in (custom?.settings ?? [:]).sorted(by: { $0.key < $1.key }) {
                list.append(Bytes(path.utf8))
                list.append(Bytes(value.utf8))
            }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        let start = decoder.position
        var list = try decoder.list()
        guard let fault = FaultKind(rawValue: String(decoding: try list.bytes(), as: UTF8.self)),
            let level = FaultLevel(named: String(decoding: try list.bytes(), as: UTF8.self))
        else { throw .invalidValue(at: start, "injection") }
        let (height, round, seed) = try (list.uint64(), list.uint64(), list.uint64())
        let actor = try? Address(checking: list.bytes())
        self.init(fault: fault, level: level, height: height, round: round, actor: actor, seed: seed)
        var settings: FaultSettings = [:]
        while !list.isAtEnd {
            let path: String = String(decoding: try list.bytes(), as: UTF8.self)
            if path == Self.censorshipKey {
                censorship = try CensorshipTarget(
                    account: list.address(), censors: list.array(of: Address.self, max: Council.memberMax))
                continue
            }
            if path == Self.colludersKey {
                let (count, named): (UInt64, [Address]) = try (
                    list.uint64(), list.array(of: Address.self, max: Council.memberMax)
                )
                colluders = named.isEmpty ? .count(Int(clamping: count)) : .named(named)
                continue
            }
            guard path == Self.scheduleKey else {
                settings[path] = String(decoding: try list.bytes(), as: UTF8.self)
                continue
            }
            var schedule: RLPDecoder = try list.list()
            (id, slack) = try (schedule.uint64(), schedule.uint64())
            (retriesMax, repeats) = try (Int(clamping: schedule.uint64()), schedule.bool())
            while !schedule.isAtEnd { absent.append(try Address(from: &schedule)) }
        }
        do { custom = settings.isEmpty ? nil : try FaultDefinition(settings) } catch {
            throw .invalidValue(at: start, "\(error)")
        }
    }
}

extension ByzantineNode {
    /// The injections that a host keeps on disk.
    public var durableInjections: [Injection] {
        censorship.injections.map(\.injection)
            + orders.ahead.filter(\.isDurable).map { order in
                // A repeating injection resumes with the turn that is under way.
                let turn: Height? = orders.ahead.first { order.repeats && $0.id == order.id }?.height
                return order.moved(to: turn ?? order.height)
            }
    }
}
