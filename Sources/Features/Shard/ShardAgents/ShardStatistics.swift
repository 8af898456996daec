package import ChainAccess
package import Primitives

/// The load and the traffic of the shards, counted in their final blocks. Arrays are by shard, starting with shard 1.
package struct ShardStatistics: Sendable {
    package struct Epoch: Sendable {
        package var number: UInt64
        /// Transactions sent from a shard, plus those that its contracts have received.
        package var loads: [Int]
        /// Messages by source and target.
        package var traffic: [[Int]]

        package init(_ number: UInt64, shards: Int) {
            (self.number, loads) = (number, Array(repeating: 0, count: shards))
            traffic = Array(repeating: loads, count: shards)
        }
    }

    /// The latest ones, oldest first. The last has not ended.
    package private(set) var epochs: [Epoch]
    /// The load of each group in the last epoch that has ended, by its owner.
    package private(set) var groupLoads: [Address: Int] = [:]
    /// Messages that were ever sent to a shard, and delivered there.
    package private(set) var sent: [Int]
    package private(set) var delivered: [Int]
    /// The root's last block in which a shard had a new final block.
    package private(set) var progress: [BlockSummary?]
    /// The root's block since which a shard has had messages waiting and none delivered.
    package private(set) var waitingSince: [Height?]
    private var currentGroupLoads: [Address: Int] = [:]
    private var height: Height = 0

    /// Blocks of the root.
    package static let epochBlocks: Height = 20
    private static let epochsMax: Int = 30

    init(shards: UInt8) {
        epochs = [Epoch(0, shards: Int(shards))]
        (sent, delivered) = (epochs[0].loads, epochs[0].loads)
        (progress, waitingSince) = (sent.map { _ in nil }, sent.map { _ in nil })
    }

    mutating func begin(block height: Height) {
        self.height = height
        guard height > 0, height.isMultiple(of: Self.epochBlocks) else { return }
        (groupLoads, currentGroupLoads) = (currentGroupLoads, [:])
        epochs = epochs.suffix(Self.epochsMax - 1) + [Epoch(height / Self.epochBlocks, shards: sent.count)]
    }

    mutating func count(_ owner: Address, on shard: UInt8) {
        currentGroupLoads[owner, default: 0] += 1
        epochs[epochs.count - 1].loads[Int(shard) - 1] += 1
    }

    mutating func countMessage(from source: UInt8, to target: UInt8) {
        let index: Int = Int(target) - 1
        epochs[epochs.count - 1].traffic[Int(source) - 1][index] += 1
        sent[index] += 1
        waitingSince[index] = waitingSince[index] ?? height
    }

    mutating func countDelivery(on shard: UInt8, at height: Height) {
        let index: Int = Int(shard) - 1
        delivered[index] += 1
        waitingSince[index] = delivered[index] < sent[index] ? height : nil
    }

    mutating func noteProgress(of shard: UInt8, at block: BlockSummary) { progress[Int(shard) - 1] = block }
}
