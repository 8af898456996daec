public import Primitives

/// Why a chain, its genesis or a state cannot be read.
public enum ImportProblem: Error, CustomStringConvertible {
    case unreadable(file: String, reason: String)
    /// The file is no genesis, snapshot or chain.
    case malformed(file: String, reason: String)
    case noParent(height: Height, expected: Hash32, found: Hash32)
    /// A file begins above the next block.
    case gap(file: String, expected: Height, found: Height)
    /// A file has another block at a height that is there already: in the genesis, or in another file.
    case otherBlock(file: String, height: Height, expected: Hash32, found: Hash32)
    /// A block that our rules refuse.
    case invalidBlock(height: Height, reason: String)
    /// The root of the snapshot is that of no block of the chain.
    case strangeState(root: Hash32)
    /// The rules of block 0 are unknown, so nothing precedes them.
    case unsupportedGenesis(reason: String)
    /// The network is Klaytn's or Kaia's, as `evidence` shows.
    case klaytn(evidence: String)

    public var description: String {
        switch self {
        case .unreadable(let file, let reason): "cannot read \(file): \(reason)"
        case .malformed(let file, let reason): "\(file): \(reason)"
        case .noParent(let height, let expected, let found):
            "block \(height) names the parent \(found), expected \(expected)"
                + (height == 1 ? ", the hash of this genesis: is it the genesis of that chain?" : "")
        case .gap(let file, let expected, let found):
            "expected block \(expected), found block \(found) in \(file): also give the file with the blocks in between"
        case .otherBlock(let file, 0, let expected, let found):
            "\(file) begins with the genesis \(found), but the genesis file gives \(expected)"
        case .otherBlock(let file, let height, let expected, let found):
            "\(file) has the block \(found) at height \(height), expected \(expected)"
        case .invalidBlock(let height, let reason): "block \(height) is invalid: \(reason)"
        case .strangeState(let root): "no block of the chain has the state root \(root)"
        case .unsupportedGenesis(let reason): "in the genesis, \(reason)"
        case .klaytn(let evidence):
            "Klaytn and Kaia blocks cannot be executed, because their headers, accounts and gas differ from "
                + "Ethereum's (\(evidence)); `follow` audits them without --client and --state"
        }
    }
}

/// Limits of an import. All that is imported is held in memory.
public enum ImportLimits {
    /// Bytes of the file with the chain.
    public static let chainBytesMax = 1 << 30
    /// Bytes of a genesis or a state in JSON.
    static let documentBytesMax = 256 << 20
}
