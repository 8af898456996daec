public import Primitives

/// Empty blocks that follow a sealed block and are derived from it, so that a million of them take one round.
///
/// They are neither executed nor stored, and have the state of the sealed block. The hash of each is the sealed
/// block's hash plus its position, so the chain stays linked by parent hashes without computing them.
public struct EmptyRun: Hashable, Sendable {
    public let count: UInt64
    /// Seconds from each block to the next.
    public let step: UInt64

    public static let countMax: UInt64 = 1 << 31

    /// The hash of the block `distance` heights after the one with `hash`. A negative distance goes back.
    public static func hash(_ hash: Hash32, movedBy distance: Int64) -> Hash32 {
        Hash32(hash.word0, hash.word1, hash.word2, hash.word3 &+ UInt64(bitPattern: distance))
    }
}

extension BlockExtension {
    /// How many empty blocks follow this one. After the genesis of a fork, they stand for the origin's blocks.
    public var runLength: UInt64 { cheats.run?.count ?? pin?.number ?? 0 }

    /// The time of the last height that the block covers.
    public var lastMilliseconds: UInt64 {
        timestampMilliseconds &+ (cheats.run.map { $0.count &* $0.step &* 1_000 } ?? 0)
    }

    /// The hash that the next sealed block names as its parent, if this is the extension of the block with `hash`.
    public func lastHash(ofBlock hash: Hash32) -> Hash32 {
        pin?.hash ?? EmptyRun.hash(hash, movedBy: Int64(clamping: runLength))
    }
}

extension Block {
    /// The height of the last block of its run, or its own.
    public var lastHeight: Height { number &+ `extension`.runLength }
}

extension ChainHead {
    /// The hash of the block at `height`, which is this one or one of its run.
    public func hash(at height: Height) -> Hash32 {
        EmptyRun.hash(hash, movedBy: Int64(bitPattern: height &- self.height))
    }

    /// The header of the block of its run at `height`. Unlike that of a sealed block, its extra data is empty.
    ///
    /// - Parameter rules: Without them, the excess blob gas is left at zero, and the slot at the sealed block's.
    public func derivedHeader(at height: Height, under rules: ChainRules? = nil) -> Header {
        precondition(header.number < height && height <= self.height, "the height is in the run")
        // The values of a genesis would be the hash of its rules.
        let isAfterGenesis: Bool = header.number == 0
        var derived: Header = Header(
            parentHash: hash(at: height - 1), beneficiary: header.beneficiary, stateRoot: header.stateRoot,
            difficulty: isAfterGenesis ? 0 : header.difficulty, number: height, gasLimit: header.gasLimit,
            timestamp: header.timestamp &+ (height - header.number) &* (`extension`.cheats.run?.step ?? 0),
            extraData: [], prevRandao: isAfterGenesis ? .zero : header.prevRandao, baseFeePerGas: header.baseFeePerGas,
            excessBlobGas: rules?.excessBlobGas(after: header, runLength: height - header.number - 1) ?? 0,
            blockAccessListHash: header.blockAccessListHash == nil ? nil : BlockAccessList.empty.ethereumHash,
            slotNumber: rules?.slotNumber(at: height) ?? header.slotNumber)
        derived.form = header.form
        return derived
    }
}
