import EthereumChain
import NodeAPI
import Primitives

/// A block and what it led to, until nodes are asked about it.
struct ExecutedBlock {
    let block: EthereumBlock
    let result: BlockConsequences
    let comparesState: Bool
}

// What nodes answer about blocks that are right themselves.
extension Follower {
    typealias Answer = Result<AnswerComparison.Outcome, RemoteFailure>

    /// Asks every node about the blocks that wait for it.
    func compareAnswers() async throws(Setback) {
        if let audit = audit as? KaiaAudit { return try await compareKaiaNodes(audit) }
        var blocks: [ExecutedBlock] = unasked
        unasked = []
        for source in sources where !blocks.isEmpty {
            let name = source.node.name
            guard !resting.contains(name) else {
                untold[name, default: (0, "")].count += blocks.count
                if blocks.contains(where: { !$0.block.transactions.isEmpty }) { noteMissingReceipts(of: source) }
                continue
            }
            let answers: [Answer] = await answers(of: source, about: blocks)
            // The questions name blocks by their numbers, and the node may have discarded some of them since.
            if answers.contains(where: { if case .success(.same) = $0 { false } else { true } }) {
                do throws(Setback) {
                    if try await followRollback(of: source, below: Self.anyHeight) {
                        blocks.removeAll { $0.block.header.number >= audit.next }
                    }
                } catch {
                    guard case .node(_, let failure) = error else { throw error }
                    say(failure, of: source)
                }
            }
            for (block, answer) in zip(blocks, answers) {
                take(answer, of: source, about: block.block, hasReceipts: !block.block.transactions.isEmpty)
            }
        }
    }

    /// An audit without an end asks the other nodes about blocks that they may not have yet, and ends by an interruption.
    func noteMissingReceipts(of source: BlockSource) {
        if options.last != nil || (source === self.source && !Task.isCancelled) { lacksReceipts = true }
    }

    func take(_ answer: Answer, of source: BlockSource, about block: EthereumBlock, hasReceipts: Bool) {
        let name = source.node.name
        switch answer {
        case .success(.same): break
        case .success(.different(let difference)):
            report(Discrepancy(difference, answeredBy: name, about: block))
        case .success(.stateUntold(let reason)): untold[name] = ((untold[name]?.count ?? 0) + 1, reason)
        case .success(.untold(let reason)):
            untold[name] = ((untold[name]?.count ?? 0) + 1, reason)
            if hasReceipts { noteMissingReceipts(of: source) }
        case .failure(let failure) where failure.kind == .malformed:
            report(Discrepancy(failure, by: name, at: block.header.number))
        case .failure(let failure):
            untold[name] = ((untold[name]?.count ?? 0) + 1, failure.reason)
            if hasReceipts { noteMissingReceipts(of: source) }
            resting.insert(name)
            say(failure, of: source)
        }
    }

    /// One for each block, in their order; a few are asked for at once.
    private func answers(of source: BlockSource, about blocks: [ExecutedBlock]) async -> [Answer] {
        let patience = options.patience
        let isOrigin = source === self.source
        return await withTaskGroup(of: (Int, Answer).self) { group in
            var answers = [Answer](repeating: .success(.untold("it was not asked")), count: blocks.count)
            var next = 0
            func ask() {
                guard next < blocks.count, !Task.isCancelled else { return }
                let (index, block) = (next, blocks[next])
                next += 1
                group.addTask {
                    (index, await Self.answer(of: source, about: block, isOrigin: isOrigin, within: patience))
                }
            }
            for _ in 0..<max(1, options.batchesMax / 2) { ask() }
            for await (index, answer) in group {
                answers[index] = answer
                ask()
            }
            return answers
        }
    }

    /// Asks again where a node fails for a while: what it did not tell once may be what is wrong.
    ///
    /// - Parameter isOrigin: Whether the blocks come from this node. Of another history a node has other answers; that it
    ///   has one is found out as such.
    private static func answer(
        of source: BlockSource, about block: ExecutedBlock, isOrigin: Bool, within patience: Duration
    ) async -> Answer {
        let node: RemoteNode = source.node.retrying(within: patience)
        do throws(RemoteFailure) {
            if !isOrigin, try await node.hash(at: block.block.header.number) != block.block.hash {
                return .success(.untold("it has a different block"))
            }
            let outcome = try await AnswerComparison(node: node, block: block.block, result: block.result).outcome(
                includingState: block.comparesState)
            // The questions name the block by its number, and the node may have replaced it between two retries.
            if !isOrigin, case .different = outcome,
                try await node.hash(at: block.block.header.number) != block.block.hash
            {
                return .success(.untold("it has a different block"))
            }
            return .success(outcome)
        } catch {
            return .failure(error)
        }
    }

    /// What was not compared, in sentences.
    var untoldAnswers: [String] {
        untold.sorted { $0.key < $1.key }.map { name, untold in
            "the answers of \(name) about \(untold.count.counted("block")): \(untold.reason)"
        }
    }
}
