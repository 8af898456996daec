public import EthereumChain
public import Primitives

/// What the genesis of a permissioned network says of its validators.
public struct SealSettings: Hashable, Sendable {
    public var format: Schedule<SealFormat>
    /// Votes are forgotten after so many blocks.
    public var epochLength = Schedule<Height>(30_000)
    /// Seconds between two blocks at least.
    public var blockPeriod = Schedule<UInt64>(0)
    /// Whether the validators take turns. GoQuorum can let one propose as long as it works.
    public var takesTurns = true
    /// Whether 2f + 1 seals are a quorum, instead of two thirds of the validators rounded up.
    public var usesTwoFPlusOne = Schedule(false)
    /// Whether validators check the list of validators in a header before they seal it.
    public var enforcesValidatorList = true
    /// Whether the network is to leave this format for proof of stake, whose blocks have no difficulty and no seals.
    public var endsAtMerge = false
    /// Lists of validators that the operators agreed on outside the chain, by the first block that they seal.
    public var overrides: [Height: [Address]] = [:]
    /// The contract that names the validators; nil where votes do so.
    public var contract = Schedule<Address?>(nil)

    public init(_ format: SealFormat) {
        self.format = Schedule(format)
    }

    /// - Throws: Where the header's extra data is not of the format that holds for it.
    public func read(_ header: EthereumHeader) throws(RLPError) -> ForeignHeader {
        let format = format[header.number]
        do throws(RLPError) {
            return try ForeignHeader(header, in: format)
        } catch {
            guard header.number == 0, overrides[1] != nil || contract[1] != nil else { throw error }
            return ForeignHeader(header, in: format, .unread(header.extraData))
        }
    }

    /// Who proposed the block; nil where nobody can be read from it.
    public func proposer(of header: EthereumHeader) -> Address? { (try? read(header))?.proposer }

    /// How many of `count` validators must have sealed the block at `height`.
    public func quorum(of count: Int, at height: Height) -> Int {
        guard format[height] != .clique, count > 0 else { return 1 }
        let faulty = (count + 2) / 3 - 1
        return usesTwoFPlusOne[height] ? 2 * faulty + 1 : (2 * count + 2) / 3
    }
}
