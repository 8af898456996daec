package import Chain
import EthereumChain
package import JSON
package import Primitives

/// The blob market of a fork's origin in the block after the pinned one.
package struct OriginBlobs: Hashable, Sendable {
    package let hardfork: Hardfork
    package let schedule: BlobSchedule
    package var excess: Gas
    /// `BlobRules.replayed`.
    package var replayed: [Hash32] = []

    package init(hardfork: Hardfork, schedule: BlobSchedule, excess: Gas) {
        (self.hardfork, self.schedule, self.excess) = (hardfork, schedule, excess)
    }

    /// The excess that gives the origin's fee under `other`. The same excess could make blobs unaffordable there.
    fileprivate func excess(under other: BlobSchedule) -> Gas {
        let scaled: UInt256 = UInt256(excess) * UInt256(other.baseFeeUpdateFraction)
        return (scaled / UInt256(schedule.baseFeeUpdateFraction)).asUInt64 ?? .max
    }
}

extension TestnetManifest {
    /// Those of a new chain. Nil if it has no blobs.
    package var blobRules: BlobRules? {
        guard baseline.allowsBlobs, self.parent == nil, self.hardfork >= .cancun else { return nil }
        let origin: OriginBlobs? = continuation.originBlobs
        let inherited: BlobSchedule? = origin?.hardfork == self.hardfork ? origin?.schedule : nil
        var rules: BlobRules = .init(
            schedule: self.blobSchedule ?? inherited ?? BlobSchedule(self.hardfork), under: self.hardfork)
        if let last = continuation.lastFileHeader {
            rules.initialExcess = rules.excess(
                after: last.excessBlobGas ?? 0, used: last.blobGasUsed ?? 0, baseFee: last.baseFee)
        } else if let origin {
            (rules.initialExcess, rules.replayed) = (origin.excess(under: rules.schedule), origin.replayed)
        }
        return rules
    }
}

extension BlobSchedule {
    private static let names: KeyValuePairs<String, BlobSchedule> = [
        "cancun": .cancun, "prague": .prague, "osaka": .prague, "bpo1": .firstBlobFork, "bpo2": .secondBlobFork,
        "amsterdam": .secondBlobFork,
    ]
    private static let expected: String =
        "one of \(names.map(\.key).joined(separator: ", ")), or an object with \(requirement)"

    /// The name of a hardfork, or an object as in EIP-7840.
    package static let format: JSONFormat<BlobSchedule> = .init(expected, schema: JSONSchema.object) {
        json throws(JSONMismatch) in
        if let named = names.first(where: { $0.key == json.trimmedString?.lowercased() }) { return named.value }
        guard let target = json["target"]?.unsigned, let max = json["max"]?.unsigned,
            let fraction = json["baseFeeUpdateFraction"]?.unsigned,
            case let schedule = BlobSchedule(target: target, max: max, baseFeeUpdateFraction: fraction),
            schedule.isSupported
        else { throw JSONMismatch(expected: expected, found: json) }
        return schedule
    } write: { schedule in
        [
            "target": .integer(schedule.target), "max": .integer(schedule.max),
            "baseFeeUpdateFraction": .integer(schedule.baseFeeUpdateFraction),
        ]
    }
}
