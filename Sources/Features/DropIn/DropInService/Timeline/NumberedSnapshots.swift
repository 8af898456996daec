import ChainClient
import Configuration
import Platform
import Primitives
import RPCServer

/// anvil's snapshot ids: consecutive numbers that are used once. Each stands for one of the network's reusable ids.
///
/// All nodes share one file of 32-byte words: the next number, and then the number and id of each valid snapshot.
struct NumberedSnapshots: Sendable {
    let folder: String

    private static let snapshotsMax: Int = 65_536

    /// Returns its number.
    func add(_ id: UInt256) throws(RPCError) -> UInt256 {
        let added: UInt256? = try withFile { words in
            let count: Int = words.entryCount
            guard count < Self.snapshotsMax else { return nil }
            let number: UInt256 = words.count == 0 ? 0 : try words.word(at: 0)
            // In this order, a crash can only skip a number.
            try words.set(number &+ 1, at: 0)
            try words.set(number, at: 2 * count + 1)
            try words.set(id, at: 2 * count + 2)
            return number
        }
        guard let added else {
            throw .server("there are \(Self.snapshotsMax.grouped) snapshots already: revert to one, or reset the chain")
        }
        return added
    }

    func id(of number: UInt256) throws(RPCError) -> UInt256? {
        try withFile { words in
            let index: Int = try words.entryCount(below: number)
            guard index < words.entryCount, try words.word(at: 2 * index + 1) == number else { return nil }
            return try words.word(at: 2 * index + 2)
        }
    }

    /// Invalidates this snapshot and all later ones.
    func remove(from number: UInt256) throws(RPCError) {
        try withFile { words in try words.keepFirst(2 * words.entryCount(below: number) + 1) }
    }

    private func withFile<Value>(_ body: (inout WordFile) throws -> Value) throws(RPCError) -> Value {
        do {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            return try WordFile.withLock(on: "\(folder)/\(EarlierChains.snapshotNumbersName)", body)
        } catch { throw .server("cannot update the list of snapshots: \(error.readableDescription)") }
    }
}

extension WordFile {
    fileprivate var entryCount: Int { max(0, count - 1) / 2 }

    /// The numbers are in ascending order.
    fileprivate func entryCount(below number: UInt256) throws -> Int {
        var (low, high): (Int, Int) = (0, entryCount)
        while low < high {
            let middle: Int = (low + high) / 2
            if try word(at: 2 * middle + 1) < number { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
