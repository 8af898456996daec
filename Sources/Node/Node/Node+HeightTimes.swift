import Chain
import Consensus
import Primitives
import Ranger
import Validation

extension Node {
    /// Notes an event of a height, unless it has occurred there before.
    mutating func noteTime(of event: WritableKeyPath<HeightTimes, UInt64?>, at key: HeightRecord.Key) {
        let (index, time): (Int, UInt64) = (timesIndex(of: key), time.machineMilliseconds)
        if heightTimes[index][keyPath: event] == nil { heightTimes[index][keyPath: event] = time }
    }

    mutating func noteProposal(by proposer: Address, at height: Height) {
        guard case let index = timesIndex(of: recordKey(at: height)), heightTimes[index].proposal == nil else { return }
        (heightTimes[index].proposal, heightTimes[index].firstProposer) = (time.machineMilliseconds, proposer)
    }

    /// - Precondition: The head is still the parent of the sealed block.
    mutating func noteSeal(_ certificate: CommitCertificate) {
        let (height, round): (Height, UInt64) = (certificate.height, certificate.round)
        let index: Int = timesIndex(of: recordKey(at: height))
        (heightTimes[index].seal, heightTimes[index].block) = (time.machineMilliseconds, certificate.block)
        guard !isRanger, case let committee = consensus.height == height ? consensus.committee : ancestry.committee,
            committee.contains(address)
        else { return }
        heightTimes[index].membership = HeightTimes.Membership(
            round: round, proposer: committee.proposer(height: height, round: round).address, quorum: committee.quorum,
            voters: ranger.archive.voterCount(at: height))
    }

    /// Adds an entry if there is none, in place of the oldest.
    private mutating func timesIndex(of key: HeightRecord.Key) -> Int {
        // Events are about the latest heights, so the search ends at once.
        var last: Int? = heightTimes.lastIndex { $0.key <= key }
        if let last, heightTimes[last].key == key { return last }
        if heightTimes.count == HeightTimes.heightsMax {
            heightTimes.removeFirst()
            last = last.map { $0 - 1 }
        }
        let index: Int = (last ?? -1) + 1
        heightTimes.insert(HeightTimes(key, runningSince: settings.wallClockStart, region: settings.region), at: index)
        return index
    }
}
