import Chain
import ChainAccess
import ChainClient
import Coordination
import GatewayAgents
import JSON
import NodeAPI
import Primitives
import Providers
import RPCServer
import Waiting

/// Follows the rangers for `--validated-by`, and finds a node that has the block on which they agree. It lives in the
/// gateway's actor.
final class ValidatedChain {
    typealias Block = RangerAgreement.Block

    /// Their positions among the upstreams.
    let rangers: [Int]
    /// Notified when the head or the obstacle changes.
    let changes: ChangeSignal = ChangeSignal()
    private let upstreams: UpstreamPool
    private let log: @Sendable (String) -> Void
    private var agreement: RangerAgreement
    private var announced: (head: Block?, obstacle: RangerAgreement.Obstacle?) = (nil, nil)

    /// How long a read waits for a node that has the head, for example during a rollback.
    private static let readTimeout: Duration = .seconds(5)
    private static let retryInterval: Duration = .milliseconds(100)

    /// - Parameter known: The rangers among the upstreams. Nil to ask the upstreams.
    init(_ upstreams: UpstreamPool, rangers known: [Int]?, threshold: Int, log: @escaping @Sendable (String) -> Void)
        async throws(RPCError)
    {
        let rangers: [Int] = if let known { known } else { await Self.findRangers(among: upstreams) }
        guard rangers.count >= threshold else {
            throw .server(
                "--validated-by \(threshold) needs \(threshold.counted("ranger")), but the upstreams include \(rangers.count)"
            )
        }
        (self.rangers, self.upstreams, self.log) = (rangers, upstreams, log)
        agreement = RangerAgreement(rangerCount: rangers.count, threshold: threshold)
    }

    /// Two URLs of one ranger count once.
    private static func findRangers(among upstreams: UpstreamPool) async -> [Int] {
        var (found, addresses): ([Int], Set<Address>) = ([], [])
        for index in upstreams.upstreams.indices {
            let prober: RPCClient = upstreams.client.nodes[index].prober
            guard let node = await prober.reportOrFailure(on: PositionRequest()).node,
                !node.council.members.contains(node.address)
            else { continue }
            // A removed validator is no ranger. Nodes that were started by hand have no list, and only the council decides.
            var role: String?
            do throws(ChainError) {
                role = try await prober.result(of: TestnetAPI.network()).nodes.first { $0.address == node.address }?
                    .role
            } catch {
                guard error.rejection == .unknownMethod else { continue }
            }
            if role == nil || role == "ranger", addresses.insert(node.address).inserted { found.append(index) }
        }
        return found
    }

    private func prober(_ index: Int) -> RPCClient { upstreams.client.nodes[index].prober }

    // MARK: The head

    var head: Block? { agreement.head }

    /// Why the head does not advance.
    var problem: String? {
        switch agreement.obstacle {
        case nil: nil
        case .provenFault: "the validated head stays until the recovery: the chain has a proven fault"
        case .disagreement(let height):
            "the validated head stays until the recovery: the rangers have validated different blocks at height \(height)"
        case .tooFewRangers(let count):
            "the validated head stays: it needs \(agreement.threshold.counted("ranger")), and has \(count)"
        }
    }

    /// Reads a ranger after each of its blocks, until the task is cancelled.
    func follow(_ ranger: Int) async {
        // The subscription uses only the client's address.
        let node: ChainClient = ChainClient([upstreams.upstreams[rangers[ranger]].address], chainID: 0)
        var blocks: ChainSubscription = ChainSubscription(node)
        while !Task.isCancelled {
            await blocks.next()
            await update(ranger)
        }
    }

    func updateAll() async {
        for ranger in rangers.indices { await update(ranger) }
    }

    private func update(_ ranger: Int) async {
        let found: RangerAgreement.Report? = await report(of: ranger)
        agreement.record(found, of: ranger)
        while let (asked, height) = agreement.advance(faultEra: upstreams.client.choice.faultEra) {
            let eraID: Hash32? = agreement.reports[asked]?.eraID
            let hash: Hash32? = await blockHash(at: height, of: rangers[asked])
            // The hash counts only if the ranger has not begun a rollback in the meantime.
            let after: RangerAgreement.Report? = hash == nil ? nil : await report(of: asked)
            agreement.record(after, of: asked)
            if let hash, let after, after.eraID == eraID {
                agreement.record(Block(height: height, hash: hash), of: asked)
            }
        }
        announce()
    }

    private func announce() {
        guard announced.head != head || announced.obstacle != agreement.obstacle else { return }
        if announced.obstacle != agreement.obstacle, announced.head != nil, !Task.isCancelled {
            log(problem ?? "the validated head follows the chain again")
        }
        announced = (head, agreement.obstacle)
        changes.notify()
    }

    /// Nil if the ranger does not respond, or is rolling back.
    private func report(of ranger: Int) async -> RangerAgreement.Report? {
        let client: RPCClient = prober(rangers[ranger])
        let found: PositionReport = await client.reportOrFailure(on: PositionRequest())
        guard found.progress == .reached, let position = found.position, let node = found.node else { return nil }
        var genesis: Hash32? = agreement.reports[ranger].flatMap { $0.eraID == position.eraID ? $0.genesis : nil }
        if genesis == nil {
            let format: JSONFormat<Hash32> = .object("Genesis", blank: .zero) { fields in
                fields.required("genesisHash", \.self, .hash)
            }
            // After a failure the ranger counts as down.
            genesis = try? await client.result(of: CouncilAPI.status().reading(format))
        }
        guard let genesis else { return nil }
        return RangerAgreement.Report(
            genesis: genesis, era: position.era, eraID: position.eraID,
            tip: Block(height: position.height, hash: node.headHash), hasProvenFault: node.hasProvenFault)
    }

    /// Nil if the node does not respond, or lacks the block.
    private func blockHash(at height: Height, of index: Int) async -> Hash32? {
        do { return try await prober(index).result(of: EthAPI.blockHash(at: height)) } catch { return nil }
    }

    // MARK: Reading

    /// Waits briefly if there is none yet.
    func requireHead() async throws(RPCError) -> Block {
        _ = await changes.wait(atMost: Self.readTimeout) { head != nil }
        guard let head else { throw .internalError("no block is validated yet" + (problem.map { "; \($0)" } ?? "")) }
        return head
    }

    /// Runs `body` for the head's height and an upstream that has that very block both before and afterwards. So all that
    /// it reads up to that height is from the validated chain. It is repeated if the upstream fails.
    func read<Value>(_ body: (Height, Int) async throws(RPCError) -> Value) async throws(RPCError) -> Value {
        let end: ContinuousClock.Instant = .now + Self.readTimeout
        while true {
            let (block, seen): (Block, UInt64) = (try await requireHead(), changes.count)
            let holders: [Int] = agreement.holders.map { rangers[$0] }
            for index in candidates(preferring: holders) {
                // An upstream that is not in use may be known to hang, so it has to respond first.
                if index != upstreams.current || !holders.contains(index) {
                    guard await blockHash(at: block.height, of: index) == block.hash else { continue }
                }
                do throws(RPCError) {
                    let value: Value = try await body(block.height, index)
                    if await blockHash(at: block.height, of: index) == block.hash { return value }
                } catch {
                    if error.code == RPCError.responseTooLarge.code || error.code == RPCError.busy.code { throw error }
                }
            }
            guard .now < end, !Task.isCancelled else {
                throw .internalError("no trusted upstream responds and has the validated block \(block.height)")
            }
            // A node that returns sends no event unless the head changes.
            await changes.wait(beyond: seen, atMost: Self.retryInterval)
        }
    }

    /// The current upstream comes first among its equals, because its pool has the clients' transactions.
    private func candidates(preferring holders: [Int]) -> [Int] {
        let choice: NodeChoice = upstreams.client.choice
        func rank(_ index: Int) -> Int {
            (choice.members[index].health == nil ? 4 : 0) + (holders.contains(index) ? 0 : 2)
                + (index == choice.current ? 0 : 1)
        }
        return choice.members.indices.filter { !choice.isDistrusted($0) }.sorted { rank($0) < rank($1) }
    }

    /// For the gateway's own calls that name their block by hash.
    func result(of request: RawRequest) async throws(RPCError) -> JSONValue {
        try await read { _, index throws(RPCError) in try await upstreams.result(of: request, from: index) }
    }
}
