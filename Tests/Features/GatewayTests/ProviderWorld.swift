import Chain
import GatewayAgents
import Primitives
import Providers

/// A fault-free gateway's decisions in front of upstreams that lag, throttle, omit logs, reorganize and die.
struct ProviderWorld {
    typealias Tracker = ChainTracker<Int>

    struct Block {
        let header: Tracker.Block
        let logs: [(log: Log, content: Int)]
    }

    struct Upstream {
        /// Indexes `history`: the state of the chain that it has reached.
        var version = 0
        var isDown = false
        var isThrottling = false
        var omitsLogs = false
        var isOtherChain = false
    }

    private var random: SeededGenerator
    /// Every state that the chain has had, with the number of reorganizations before it.
    private var history: [(blocks: [Block], reorgs: Int)] = []
    private var upstreams: [Upstream]
    private var choice: NodeChoice
    private var tracker = Tracker()
    private var now = Duration.zero
    private var serial = 0
    /// The last height that a client was given, and the branch that it came from.
    private var shown: (height: Height, reorgs: Int) = (0, 0)
    private let isHosted: Bool
    private static let startHeight = 12

    /// The logs that a subscriber holds, after it has applied all removals.
    private(set) var held: [Int] = []
    private(set) var problems: [String] = []
    private(set) var counts: [String: Int] = [:]

    init(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let (count, isHosted) = (Int(random.pick(1...4)), random.pick(0...1) == 0)
        upstreams = (0..<count).map { Upstream(isOtherChain: $0 == 2 && random.pick(0...2) == 0) }
        choice = NodeChoice(
            upstreams.map { _ in .init(isPreferred: random.pick(0...2) == 0, isHosted: isHosted) }, keepsChain: true)
        (self.random, self.isHosted) = (random, isHosted)
        history = [(extended([], by: Self.startHeight + 1, hasLogs: false), 0)]
        probe(Array(upstreams.indices))
        for _ in 0..<2 { follow() }
    }

    /// What the subscriber must hold in the end.
    var expected: [Int] { history[history.count - 1].blocks.flatMap { $0.logs.map(\.content) } }

    private mutating func chance(_ percent: UInt64) -> Bool { random.pick(1...100) <= percent }

    private mutating func extended(_ chain: [Block], by count: Int, hasLogs: Bool = true) -> [Block] {
        var chain = chain
        for _ in 0..<count {
            let logs = (0..<(hasLogs ? random.pick(0...3) : 0)).map { _ in
                serial += 1
                return (log: Log(address: .zero, topics: [Hash32(0, 0, 0, UInt64(serial))], data: []), content: serial)
            }
            serial += 1
            let header = Tracker.Block(
                height: Height(chain.count), hash: Hash32(1, 0, 0, UInt64(serial)),
                parent: chain.last?.header.hash ?? .zero,
                bloom: LogsBloom(logs.map(\.log)), content: 0)
            chain.append(Block(header: header, logs: logs))
        }
        return chain
    }

    // MARK: The world

    /// One poll interval. Without trouble, the upstreams recover and catch up.
    mutating func step(hasTrouble: Bool) {
        now += .milliseconds(250)
        // After a failover to an upstream on an older branch, that upstream's rollback is still part of the reorganization.
        shown.reorgs = min(shown.reorgs, history[upstreams[choice.current].version].reorgs)
        let (chain, reorgs) = history[history.count - 1]
        if hasTrouble, chance(8), case let depth = Int(random.pick(1...4)), chain.count - depth > Self.startHeight - 4 {
            // Only a development chain gets shorter.
            let count = isHosted ? depth + 1 : Int(random.pick(0...5))
            history.append((extended(Array(chain.dropLast(depth)), by: count, hasLogs: true), reorgs + 1))
        } else if !hasTrouble || chance(50) {
            history.append((extended(chain, by: hasTrouble ? Int(random.pick(1...3)) : 1, hasLogs: hasTrouble), reorgs))
        }
        for index in upstreams.indices {
            let latest = UInt64(history.count - 1)
            upstreams[index].version =
                hasTrouble ? Int(random.pick(UInt64(upstreams[index].version)...latest)) : Int(latest)
            upstreams[index].isDown = hasTrouble && chance(upstreams[index].isDown ? 80 : 5)
            upstreams[index].isThrottling = hasTrouble && chance(upstreams[index].isThrottling ? 60 : 10)
            upstreams[index].omitsLogs = hasTrouble && chance(upstreams[index].omitsLogs ? 70 : 10)
        }
        if upstreams.count > 1, chance(50) {
            probe(Array(upstreams.indices))
            if !choice.hasFailed, choice.review(at: now) != nil { choice.fail(choice.current) }
        }
        if chance(70) { _ = head() }
        if !hasTrouble || chance(70) { follow() }
    }

    // MARK: The gateway's calls

    private mutating func probe(_ indices: [Int]) {
        for index in indices where choice.members[index].restsUntil <= now {
            let upstream = upstreams[index]
            guard !upstream.isThrottling else {
                choice.rest(index, until: now + .seconds(1))
                continue
            }
            let height = upstream.isOtherChain ? 5_000 : Height(history[upstream.version].blocks.count - 1)
            choice.record(
                upstream.isDown ? nil : NodeHealth(era: 0, height: height),
                genesis: upstream.isDown ? nil : Hash32(0, 0, 0, upstream.isOtherChain ? 2 : 1), of: index,
                before: choice.observations)
        }
    }

    private mutating func leave() -> Bool {
        choice.rest(choice.current, until: now + .seconds(1))
        let others = upstreams.indices.filter { choice.members[$0].restsUntil <= now }
        probe(others)
        return choice.choose(among: others, at: now)
    }

    /// The upstream that answers the next call. Nil if the call fails.
    private mutating func serving() -> Int? {
        for _ in 0..<4 {
            if choice.hasFailed {
                probe(Array(upstreams.indices))
                guard choice.choose(among: Array(upstreams.indices), at: now) else { return nil }
            }
            let index = choice.current
            if upstreams[index].isOtherChain { problems.append("it has used an upstream of another chain") }
            if upstreams[index].isDown {
                choice.fail(index)
                counts["failures", default: 0] += 1
            } else if !upstreams[index].isThrottling || chance(30) {
                return index
            } else if !leave() {
                return nil
            }
        }
        return nil
    }

    private mutating func head() -> Tracker.Block? {
        guard let index = serving() else { return nil }
        let (blocks, reorgs) = history[upstreams[index].version]
        let head = blocks[blocks.count - 1].header
        // A node that has rolled back and returned in between has the same effect as a reorganization.
        let mayBeLower = isHosted ? false : history[history.count - 1].reorgs > min(reorgs, shown.reorgs)
        if head.height < shown.height, !mayBeLower { problems.append("height \(head.height) after \(shown.height)") }
        shown = (head.height, reorgs)
        choice.observe(head.height, at: index)
        return head
    }

    private mutating func fetch(_ hash: Hash32) -> (block: Block, omitsLogs: Bool)? {
        guard let index = serving() else { return nil }
        let found = history[upstreams[index].version].blocks.last { $0.header.hash == hash }
        return found.map { ($0, upstreams[index].omitsLogs) }
    }

    private mutating func follow() {
        guard let head = head() else { return }
        tracker.see(head: head, mayShrink: !isHosted)
        while let step = tracker.next(wantsLogs: true) {
            switch step {
            case .fetchBlock(let hash): guard let found = fetch(hash), tracker.add(found.block.header) else { return }
            case .fetchLogs(let hash):
                guard let (block, omitsLogs) = fetch(hash) else { return }
                let kept = block.logs.indices.filter { _ in !omitsLogs || chance(50) }
                guard tracker.accept(kept.map { block.logs[$0] }, indexes: kept.map { UInt64($0) }) else {
                    counts["omissions", default: 0] += 1
                    return _ = leave()
                }
            case .added(let block):
                for (_, id) in block.logs ?? [] {
                    if held.contains(id) { problems.append("log \(id) came twice") }
                    held.append(id)
                }
            case .removed(let blocks):
                let ids = blocks.flatMap { $0.logs?.map(\.content) ?? [] }
                if held.suffix(ids.count) != ids[...] {
                    problems.append("it has removed \(ids), which were not the last")
                }
                held.removeAll(where: ids.contains)
                counts["removals", default: 0] += ids.count
            case .lost: problems.append("it has ended the subscription")
            }
        }
        guard let index = serving() else { return }
        let blocks = history[upstreams[index].version].blocks
        for height in tracker.missingAncestors(countMax: 8) where height < blocks.count {
            _ = tracker.add(ancestor: blocks[Int(height)].header)
        }
    }
}
