import Chain
import Consensus
import FaultProofs
public import Primitives
public import Ranger

/// The records of the heights with a proof or an unrequested override. Each lasts as long as one of those.
struct FaultyHeights: Sendable {
    /// Records are written at least once in so many blocks, long before the archive forgets their votes.
    static let storingPeriod: Height = 16

    var records: [HeightRecord.Key: HeightRecord] = [:]
    /// Those that may have changed since they were stored.
    var changed: Set<HeightRecord.Key> = []
}

extension Node {
    /// The records of `height` in discarded eras, oldest first, and then the one of the present chain.
    public func records(at height: Height) -> [HeightRecord] {
        let current: HeightRecord.Key = recordKey(at: height)
        var discarded: [HeightRecord] = faultyHeights.records.values.filter {
            $0.key.height == height && $0.key != current
        }
        .sorted { $0.key < $1.key }
        for index in discarded.indices { discarded[index].isDiscarded = true }
        return discarded + [record(current)].compactMap(\.self)
    }

    func recordKey(at height: Height) -> HeightRecord.Key {
        .init(era: eras.recovery(at: height)?.era ?? 0, height: height)
    }

    /// The stored record, completed by what is in memory. Nil if the committee is unknown.
    private func record(_ key: HeightRecord.Key) -> HeightRecord? {
        let (height, isCurrent): (Height, Bool) = (key.height, key == recordKey(at: key.height))
        let previous: PreviousEra? = previousEra?.eras.recovery(at: height)?.era ?? 0 == key.era ? previousEra : nil
        let committee: Committee? =
            isCurrent ? committee(at: height) : previous.flatMap { self.committee(at: height, in: $0) }
        let blank: HeightRecord? = committee.map {
            HeightRecord(key, committee: $0.members.map(\.address), quorum: $0.quorum)
        }
        guard var record = faultyHeights.records[key] ?? blank else { return nil }
        let votes: [SignedVote] = (isCurrent ? ranger.archive : previous?.archive)?.votes(at: height) ?? []
        record.add(
            votes.map {
                HeightRecord.Statement($0.vote.kind, by: $0.validator, round: $0.vote.round, block: $0.vote.block)
            })
        if isCurrent, let sealed = ranger.seals[height] { record.add(HeightRecord.Certificate(sealed.certificate)) }
        if let times = heightTimes.last(where: { $0.key == key }) {
            record.times = record.times ?? times
            record.times?.complete(with: times)
        }
        if isCurrent, consensus.height == height { record.round = max(record.round, consensus.round) }
        for block in record.votes.filter({ $0.kind == .proposal }).map(\.block) {
            if let reason = rejection(of: block) { record.add(HeightRecord.Rejection(block: block, reason: reason)) }
        }
        return record
    }

    /// A drawn committee depends on the parent, which a rollback keeps only for the first discarded height.
    private func committee(at height: Height, in era: PreviousEra) -> Committee? {
        let council: Council = era.councils.council(at: height)
        if council.isItsOwnCommittee(sizeMax: rules.committeeSizeMax) { return council.whole }
        guard height == era.shared + 1, let parent = ranger.seals[era.shared]?.hash else { return nil }
        return council.committee(at: height, parent: parent, sizeMax: rules.committeeSizeMax)
    }

    /// Why this node has rejected a proposed block, if it remembers.
    func rejection(of block: Hash32?) -> String? {
        badBlocks.entries.first { $0.hash == block }?.why ?? sidecars.watch.refusal(of: block)
    }

    /// Stores the record of a new proof's height, and deletes those whose last proof was dropped.
    mutating func keepRecord(of proof: FaultProof, dropping dropped: [ProvenFault]) {
        for fault in dropped { deleteRecordIfUnused(.init(era: fault.era, height: fault.height)) }
        // A made-up era can have the number of a real one.
        guard [eras, previousEra?.eras ?? eras].contains(where: { $0.recovery(at: proof.height) == proof.recovery })
        else { return }
        var certificates: [CommitCertificate] = proof.sealedHeader.map { [$0.certificate] } ?? []
        if case .fork(let fork) = proof.evidence { certificates = [fork.first.certificate, fork.second.certificate] }
        let key: HeightRecord.Key = .init(era: proof.recovery?.era ?? 0, height: proof.height)
        noteTime(of: \.proof, at: key)
        storeRecord(key, adding: certificates)
    }

    mutating func setUnrequestedOverride(_ finding: HeightRecord.UnrequestedOverride?, at key: HeightRecord.Key) {
        guard var record = record(key) else { return }
        record.unrequestedOverride = finding
        faultyHeights.records[key] = record
        emit(.storeRecord(key, record))
        deleteRecordIfUnused(key)
    }

    private mutating func deleteRecordIfUnused(_ key: HeightRecord.Key) {
        guard faultyHeights.records[key]?.unrequestedOverride == nil,
            !ranger.desk.retention.entries.contains(where: { ($0.fault.height, $0.fault.era) == (key.height, key.era) })
        else { return }
        faultyHeights.changed.remove(key)
        if faultyHeights.records.removeValue(forKey: key) != nil { emit(.storeRecord(key, nil)) }
    }

    mutating func noteChange(at height: Height) {
        guard !faultyHeights.records.isEmpty, case let key = recordKey(at: height), faultyHeights.records[key] != nil
        else { return }
        faultyHeights.changed.insert(key)
    }

    mutating func storeRecords() {
        for key in faultyHeights.changed.sorted() { storeRecord(key, adding: []) }
    }

    private mutating func storeRecord(_ key: HeightRecord.Key, adding certificates: [CommitCertificate]) {
        faultyHeights.changed.remove(key)
        guard var record = record(key) else {
            // A proof can arrive before the parent of its block.
            if key == recordKey(at: key.height), key.height > tail.height { faultyHeights.changed.insert(key) }
            return
        }
        for certificate in certificates { record.add(HeightRecord.Certificate(certificate)) }
        if faultyHeights.records.updateValue(record, forKey: key) != record { emit(.storeRecord(key, record)) }
    }
}
