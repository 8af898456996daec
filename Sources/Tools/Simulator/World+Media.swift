import Chain
import Consensus
import Journals
import Misconduct
import Node
import Primitives

// Media that fail. Vote logs are the bytes that processes write, and what reads them is the same.
extension World {
    /// Of what was being written when the power went, the disk may hold a part: whole records, half of one, zeros.
    mutating func leaveTornVotes(at index: Int) {
        let pending = machines[index].unsynced
        machines[index].unsynced = []
        guard !pending.isEmpty, generator.chance(50) else { return }
        let disk = machines[index].disk
        let start = disk.voteLog([]).count
        var bytes = disk.voteLog(pending)
        let written = generator.chance(20) ? bytes.count : start + Int(generator.pick(0...UInt64(bytes.count - start)))
        if generator.chance(30) {
            // The file has grown, and whole sectors have not come.
            for position in written / 512 * 512..<bytes.count where position >= start { bytes[position] = 0 }
        } else {
            bytes.removeSubrange(written...)
        }
        guard let found = votes(in: bytes) else {
            return oracle.report(.badDisk(machine: name(index), why: "a power cut made its vote log unreadable"))
        }
        machines[index].disk.votes += found
        if !found.isEmpty { count(.wholeVote) }
        if found.count < pending.count, written > start { count(.tornVote) }
    }

    /// A bit of the vote log is another than was written. Whoever operates the machine does what it says: it moves the log
    /// away.
    mutating func flipBit(at index: Int) {
        let disk = machines[index].disk
        let header = disk.voteLog([]).count
        var bytes = disk.voteLog(disk.votes)
        guard bytes.count > header else { return }
        count(.damagedLog)
        let position = header + Int(generator.pick(0...UInt64(bytes.count - header - 1)))
        bytes[position] ^= 1 << UInt8(generator.pick(0...7))
        if let found = votes(in: bytes) {
            machines[index].disk.votes = found
        } else {
            machines[index].disk.loseVotes()
        }
    }

    /// What a node reads from such a log; nil where it refuses it.
    private func votes(in bytes: Bytes) -> [VoteRecord]? {
        do {
            return try VoteLogFormat.read(bytes).records.map { try VoteRecord(rlp: $0.payload) }
        } catch {
            return nil
        }
    }

    /// A block as it lies on a medium that fails: what is sent is no such block.
    func damaged(_ message: Message) -> Parcel {
        var frame = message.encoded
        frame[frame.count / 2] ^= 0x10
        return Parcel(message: message, frame: frame)
    }
}

extension SimulatedMachine.Disk {
    /// The vote log with these records, as a file.
    fileprivate func voteLog(_ records: [VoteRecord]) -> Bytes {
        var bytes = VoteLogFormat.Header(genesis: eras.identity.genesis, validator: .zero, silentThrough: 0).bytes
        for record in records {
            VoteLogFormat.encode(VoteLogFormat.Record(height: record.height, payload: record.rlp), into: &bytes)
        }
        return bytes
    }

    mutating func loseVotes() {
        (votes, lacksVotes, silentThrough) = ([], true, nil)
    }
}
