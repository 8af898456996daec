import Calls
import Chain
public import EthereumChain
public import Primitives
import Seals
import Storage
import Validation

/// All that it takes to see that a sealed block leads elsewhere than its header says, but for the network's genesis.
public struct BlockBundle: Sendable {
    /// The network and the rules under which a bundle was made.
    private struct Origin {
        let profile: String
        let chainID: UInt64
        let genesis: Hash32
    }

    /// Nil in a bundle of the first format.
    private let origin: Origin?
    private let block: EthereumBlock
    /// Those before it as far back as its code asked for their hashes, ascending: the last is its parent.
    private let ancestors: [EthereumHeader]
    /// Trie nodes and code of the state after its parent.
    private let witness: [Bytes]

    /// The first item of a bundle, as `FaultBundle` has one.
    private static let format = Bytes("firetower/block-bundle/2".utf8)
    private static let formatWithoutOrigin = Bytes("firetower/block-bundle/1".utf8)
    private static let profileBytesMax = 64
    /// The longest that is read: a block of 8 MiB, and what it touches.
    public static let encodedBytesMax = 256 << 20

    init(_ block: EthereumBlock, of network: EthereumNetwork, after ancestors: [EthereumHeader], _ witness: [Bytes]) {
        origin = Origin(profile: network.profile ?? "", chainID: network.rules.chainID, genesis: network.genesis.hash)
        (self.block, self.ancestors, self.witness) = (block, ancestors, witness)
    }

    /// The client profile under which the block was found to be wrong, if the bundle names one.
    public var profile: String? { origin.flatMap { $0.profile.isEmpty ? nil : $0.profile } }

    /// Whether `bytes` begin as a bundle of this kind does.
    public static func isBundle(_ bytes: Bytes) -> Bool {
        var decoder = RLPDecoder(bytes)
        guard var list = try? decoder.list(), let name = try? list.bytes(max: format.count) else { return false }
        return name == format || name == formatWithoutOrigin
    }

    /// What a bundle shows.
    public struct Verdict: Sendable {
        public let height: Height
        public let hash: Hash32
        public let fault: EthereumFault
        /// Whose seals it has, and which of them the genesis names. Of the others nobody can tell here whether votes made
        /// them validators.
        public let sealers: [Address]
        public let known: Set<Address>
    }

    /// Executes the block on what the bundle holds.
    ///
    /// - Throws: Why it shows nothing.
    public func verify(of network: EthereumNetwork) throws(BundleRejection) -> Verdict {
        if let origin, origin.genesis != network.genesis.hash || origin.chainID != network.rules.chainID {
            throw .otherNetwork(chainID: origin.chainID, genesis: origin.genesis)
        }
        if let doubt = network.genesisDoubt { throw .doubtful(doubt) }
        guard let seals = network.seals, let parent = ancestors.last else { throw .unsealed }
        let (sealed, hashes) = try read(by: seals)
        guard let first = try? seals.read(network.genesis.header) else { throw .unsealed }
        let sealers = try sealers(of: sealed, seals)
        let state = HashedLedger(WitnessLedger(root: parent.stateRoot, witness: witness)) { height throws(StateGap) in
            guard let hash = hashes[height] else { throw .missing(.zero) }
            return hash
        }
        do throws(EthereumFailure<StateGap>) {
            let result = try execute(block, by: sealed.proposer, reading: state, under: network.rules)
            do throws(EthereumFault) {
                try result.check(block.header)
            } catch {
                throw EthereumFailure.invalid(error)
            }
        } catch {
            switch error {
            case .unreadable(let gap): throw .incomplete("\(gap)")
            case .invalid(let fault):
                if let cause = try doubt(about: fault, by: sealed.proposer, network, reading: state) {
                    throw .doubtful(Doubt(at: block.header.number, fault.reason, cause: cause))
                }
                return Verdict(
                    height: block.header.number, hash: sealed.hash, fault: fault, sealers: sealers,
                    known: Set(sealers).intersection(first.extra.validators))
            }
        }
        throw .right
    }

    /// The signers of the header. A header that was changed after sealing recovers to random addresses, so they must be a
    /// quorum of the validators that it lists, if it lists any.
    private func sealers(of sealed: ForeignHeader, _ seals: SealSettings) throws(BundleRejection) -> [Address] {
        let signers = SignedHeader(sealed).signers.compactMap(\.self)
        let listed = Set(sealed.extra.validators)
        let sealers = listed.isEmpty ? signers : signers.filter(listed.contains)
        guard Set(sealers).count >= seals.quorum(of: listed.count, at: block.header.number) else { throw .unsealed }
        return sealers
    }

    /// The maker of a bundle chose its profile, so every other reading of the genesis must reject the block too.
    private func doubt(
        about fault: EthereumFault, by proposer: Address?, _ network: EthereumNetwork,
        reading state: HashedLedger<WitnessLedger>
    ) throws(BundleRejection) -> String? {
        for variant in network.variants(for: block) {
            do throws(StateGap) {
                if try variant.reproduces(block, by: proposer, reading: state) { return variant.cause }
            } catch {
                // A bundle of the first format has only the state that one execution read.
                guard origin == nil else { throw .incomplete("\(error)") }
            }
        }
        return network.caveat(about: block, breaking: fault.rule.rawValue)
    }

    private static let gap = RLPError.invalidValue(
        at: 0, "the headers do not form a chain, or the body does not match its header")

    /// The headers must follow each other, and the block's content must be what its header commits to.
    private func read(by seals: SealSettings) throws(BundleRejection) -> (ForeignHeader, [Height: Hash32]) {
        var hashes: [Height: Hash32] = [:]
        var previous: Hash32?
        do throws(RLPError) {
            for header in ancestors {
                guard previous == nil || header.parentHash == previous else { throw Self.gap }
                previous = try seals.read(header).hash
                hashes[header.number] = previous
            }
            guard block.header.parentHash == previous, (try? checkContent(of: block)) != nil else {
                throw Self.gap
            }
            return (try seals.read(block.header), hashes)
        } catch {
            throw .malformed(error)
        }
    }
}

/// Why a bundle shows nothing.
public enum BundleRejection: Error, CustomStringConvertible {
    case malformed(RLPError)
    /// Nobody sealed the block, or the genesis names no validators.
    case unsealed
    /// The block leads to what its header says.
    case right
    /// A Klaytn or Kaia header breaks none of the rules that need no state.
    case validHeader
    case incomplete(String)
    /// It was made with another genesis than the one that was given.
    case otherNetwork(chainID: UInt64, genesis: Hash32)
    /// The block does not match its header, but may be valid under the network's real rules.
    case doubtful(Doubt)

    public var description: String {
        switch self {
        case .malformed(let error): "the bundle is malformed: \(error)"
        case .unsealed: "the block is not sealed by a quorum of validators in the format that the genesis configures"
        case .right: "the block is valid: re-executing it gives the results in its header"
        case .validHeader: "the header breaks no rule that can be checked without executing the block"
        case .incomplete(let gap): "the bundle lacks part of the state: \(gap)"
        case .otherNetwork(let chainID, let genesis):
            "the bundle is about another network: chain id \(chainID), genesis \(genesis)"
        case .doubtful(let doubt): doubt.description
        }
    }
}

extension BlockBundle: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(origin == nil ? Self.formatWithoutOrigin : Self.format)
            if let origin {
                list.append(Bytes(origin.profile.utf8))
                list.append(origin.chainID)
                list.append(origin.genesis)
            }
            list.appendRaw(block.rlp)
            list.append(list: ancestors)
            list.append(list: witness)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        switch try list.bytes(max: Self.format.count) {
        case Self.formatWithoutOrigin: origin = nil
        case Self.format:
            origin = Origin(
                profile: String(decoding: try list.bytes(max: Self.profileBytesMax), as: UTF8.self),
                chainID: try list.uint64(), genesis: try list.hash())
        default: throw .invalidValue(at: 0, "an unknown bundle format")
        }
        block = try EthereumBlock(from: &list)
        ancestors = try list.array(of: EthereumHeader.self, max: 256)
        var items = try list.list()
        var witness: [Bytes] = []
        while !items.isAtEnd { witness.append(try items.bytes()) }
        self.witness = witness
        try list.finish()
    }
}
