import Chain
import ChainClient
import EthereumChain
import JSON
import NodeAPI
import Primitives
import Synchronization

/// Fetches blocks from one node: as many at once as it answers well.
final class BlockSource: Sendable {
    private struct Manner {
        /// Whether it gives the encodings of blocks, which are a third of their JSON.
        var isRaw = true
        var batch = 16
    }

    let node: RemoteNode
    let clock: any UpstreamClock
    let network: FollowedNetwork
    private let manner = Mutex(Manner())

    /// Blocks that are fetched together. The client splits them further if the node has a limit.
    static let batchMax = 256
    /// A request whose answer takes longer was too large.
    private static let answerTime = Duration.seconds(2)

    init(_ node: RemoteNode, of network: FollowedNetwork, clock: any UpstreamClock) {
        (self.node, self.network, self.clock) = (node, network, clock)
    }

    var batch: Int { manner.withLock(\.batch) }

    func head() async throws(RemoteFailure) -> Height { try await node.head() }

    /// Which block the one at `height` follows, and when it came; nil where there is none yet.
    func link(ofBlockAt height: Height) async throws(RemoteFailure) -> (parent: Hash32, timestamp: UInt64?)? {
        let answer: JSONValue
        do throws(RemoteFailure) {
            answer = try await node.ask(node.blockCall(height, full: false))
        } catch {
            // Some nodes answer with an error where others have null.
            guard error.kind == .absent else { throw error }
            return nil
        }
        guard let parent = answer["parentHash"]?.string.flatMap({ try? Hash32(hex: $0) }) else { return nil }
        return (parent, answer["timestamp"]?.string.flatMap { try? UInt256(hex: $0) }?.asUInt64)
    }

    /// The blocks at `heights`, each checked against its own hash. If one is missing or cannot be decoded, those before
    /// it are returned, so that the failure comes when it is the first of a batch and is reported at its own height.
    func blocks(_ heights: Range<Height>) async throws(RemoteFailure) -> [PreparedBlock] {
        let start = clock.now
        do throws(RemoteFailure) {
            let blocks = try await fetch(heights)
            let took = clock.now - start
            manner.withLock { manner in
                if took > Self.answerTime || blocks.count < heights.count {
                    manner.batch = max(1, manner.batch / 2)
                } else if heights.count >= manner.batch {
                    manner.batch = min(Self.batchMax, manner.batch * 2)
                }
            }
            return blocks
        } catch {
            // A timeout may come from blocks that are too large to fetch so many of.
            if !error.isUndecodable, heights.count > 1 {
                manner.withLock { $0.batch = min($0.batch, heights.count / 2) }
            }
            throw error
        }
    }

    private func fetch(_ heights: Range<Height>) async throws(RemoteFailure) -> [PreparedBlock] {
        let network: EthereumNetwork
        switch self.network {
        case .council: return try await sealed(heights)
        case .kaia: return try await node.kaiaBlocks(heights).map(PreparedBlock.init)
        case .ethereum(let found): network = found
        }
        guard manner.withLock(\.isRaw) else { return try await written(heights, of: network) }
        let values: [JSONValue]
        do throws(RemoteFailure) {
            values = try await node.leadingResults(of: heights.map { RemoteCall("debug_getRawBlock", .quantity($0)) })
        } catch {
            // Some refuse a method that they keep to themselves by an error of any other kind.
            guard error.kind == .unknownMethod || error.kind == .absent else { throw error }
            manner.withLock { $0.isRaw = false }
            return try await written(heights, of: network)
        }
        var blocks: [PreparedBlock] = []
        for (height, value) in zip(heights, values) {
            do throws(RemoteFailure) {
                let block: EthereumBlock = try Self.decoded(value, at: height, under: network.rules)
                blocks.append(try Self.prepared(block, at: height, of: network, named: nil))
            } catch {
                return try Self.keeping(blocks, before: error)
            }
        }
        return blocks
    }

    /// The blocks of a batch that precede one that cannot be decoded.
    static func keeping(_ blocks: [PreparedBlock], before failure: RemoteFailure) throws(RemoteFailure)
        -> [PreparedBlock]
    {
        guard failure.isUndecodable, !blocks.isEmpty else { throw failure }
        return blocks
    }

    /// Blocks of this project's own, each with its extension and its certificate.
    private func sealed(_ heights: Range<Height>) async throws(RemoteFailure) -> [PreparedBlock] {
        let requests: [RPCRequest<CertifiedBlock?>] = heights.map { CouncilAPI.sealedBlock(.height($0)) }
        let values: [JSONValue]
        do throws(RemoteFailure) {
            values = try await node.leadingResults(of: requests.map(\.raw))
        } catch {
            guard error.kind == .unknownMethod else { throw error }
            throw RemoteFailure(
                .unknownMethod, "it does not serve sealed blocks: it is not a Firetower node")
        }
        var blocks: [PreparedBlock] = []
        for (height, (request, value)) in zip(heights, zip(requests, values)) {
            guard let certified = try request.value(of: value, at: height) else { throw Self.absent(height) }
            try Self.check(certified.block.number, isFor: height)
            guard certified.block.lastHeight == height else {
                if !blocks.isEmpty { break }
                throw RemoteFailure(
                    .unverifiable,
                    "blocks \(height) to \(certified.block.lastHeight) were mined as one run by a cheat code, which "
                        + "only the network's own rangers can verify")
            }
            blocks.append(try PreparedBlock(certified))
        }
        // From the last block down, one question for each decision among them: most chains have none.
        var decision = try await decision(behind: heights.lowerBound + Height(blocks.count) - 1)
        for (index, height) in zip(blocks.indices, heights).reversed() {
            guard let latest = decision else { break }
            if latest.recovery.height >= height { decision = try await self.decision(behind: height) }
            blocks[index].decision = decision
        }
        return blocks
    }

    /// The recovery record under which the block at `height` is sealed.
    func decision(behind height: Height) async throws(RemoteFailure) -> Decision? {
        let request: RPCRequest<Decision?> = CouncilAPI.decision(.height(height))
        return try request.value(of: await node.ask(request.raw), at: height)
    }

    private static func decoded(
        _ answer: JSONValue, at height: Height, under rules: EthereumRules
    ) throws(RemoteFailure) -> EthereumBlock {
        guard !answer.isNull else { throw absent(height) }
        guard let encoding = answer.string.flatMap({ try? Bytes(hex: $0) }) else {
            throw RemoteFailure(.malformed, "block \(height) is \(answer.kind)")
        }
        if let unknown = rules.unknownRules(ofBlock: RLPDecoder(encoding)) { throw RemoteFailure(unknown.reason) }
        do throws(RLPError) {
            return try EthereumBlock(rlp: encoding)
        } catch {
            throw RemoteFailure(.malformed, "block \(height) cannot be decoded: \(error)")
        }
    }

    static func prepared(
        _ block: EthereumBlock, at height: Height, of network: EthereumNetwork, named: Hash32?
    ) throws(RemoteFailure) -> PreparedBlock {
        try check(block.header.number, isFor: height)
        return try PreparedBlock(block, in: network, named: named)
    }

    static func check(_ found: Height, isFor height: Height) throws(RemoteFailure) {
        guard found == height else {
            throw RemoteFailure(.malformed, "it returned block \(found) instead of block \(height)")
        }
    }

    static func absent(_ height: Height) -> RemoteFailure {
        RemoteFailure(.absent, "it does not have block \(height)")
    }
}

extension RPCRequest {
    func value(of answer: JSONValue, at height: Height) throws(RemoteFailure) -> Value {
        do { return try value(of: answer) } catch {
            throw RemoteFailure(.malformed, "block \(height) cannot be decoded: \(error)")
        }
    }
}
