import Crypto
import Incidents
import Misconduct
import Primitives

// Every injection in a running node has an id. Where none was given, all nodes derive the same one.
extension Injection {
    /// `testnet_inject` does not require an id.
    func identified(in era: UInt64) -> Injection {
        var injection: Injection = self
        if id == 0 { injection.id = derivedID(from: rlp + era.rlp) }
        return injection
    }

    /// Releases up to 0.5.0 stored such a request without an id. It gets that of its stored records.
    func migrated(in era: UInt64) -> Injection {
        var injection: Injection = self
        injection.id = record(at: .zero, in: era).migrated.id
        return injection
    }
}

extension InjectionRecord {
    /// With an id, even if a release up to 0.5.0 stored it without one.
    var migrated: InjectionRecord {
        guard id == 0 else { return self }
        var record: InjectionRecord = self
        record.id = derivedID(from: Bytes(fault.utf8) + height.rlp + round.rlp + era.rlp + (actor?.bytes ?? []))
        return record
    }
}

private func derivedID(from bytes: Bytes) -> UInt64 {
    UInt256(keccak256(bytes)).truncatedToUInt64 % Injection.idMax + 1
}
