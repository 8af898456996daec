import Chain
import ChainAccess
import ChainClient
import FaultProofs
import Forgery
import JSON
import Logging
import Node
import NodeAPI
import Primitives
import RPCServer
import Ranger
import Storage
import Validation
import Waiting

/// Finds out what the signers of an invalid block have forged. They are only a source of hints: the signed root is the check.
///
/// It runs beside the node, so that no detection and no halt waits for it.
final class ForgeryInquiry: Sendable {
    private static let answerTimeout: Duration = .seconds(2)
    /// A signer may seal the block a moment after this node has seen it.
    private static let retryInterval: Duration = .milliseconds(50)
    /// Slower nodes need the processor to detect the fault.
    private static let startDelay: Duration = .milliseconds(250)
    private static let clearedSlotsMax: Int = 100_000

    private let host: Host
    private let network: (any LaunchedNetwork)?
    /// Only one inquiry runs at a time, however many clients ask.
    private let turns: SharedWork<Void> = .init()

    init(_ host: Host, network: (any LaunchedNetwork)?) { (self.host, self.network) = (host, network) }

    var methods: [RPCMethod] {
        [
            .asking(RangerAPI.forgery) { id throws(RPCError) in
                guard let block = self.host.board.fault(id)?.fault.block else { return nil }
                return try await Self.served { try await self.forgery(ofBlock: block) }
            },
            .asking(CouncilAPI.stateChanges) { block throws(RPCError) in
                try await Self.served { try await self.read { try $0.changes(ofBlock: block)?.rlp } }
            },
        ]
    }

    private static func served<Value>(_ body: () async throws -> Value) async throws(RPCError) -> Value {
        do { return try await body() } catch { throw .server(error.readableDescription) }
    }

    /// A recovery discards the signers' state, so a node asks as soon as it has halted.
    func begin() async {
        // No event tells that the other nodes have detected the fault.
        await pause(Self.startDelay)
        await finish()
    }

    /// Returns once the result for the block at which this node has halted is stored.
    func finish() async {
        guard let block = await host.moment({ $0.standstill?.1.block }).answer else { return }
        do { _ = try await forgery(ofBlock: block) } catch {
            host.log.warning("cannot find out what block \(block.short) has forged: \(error.readableDescription)")
        }
    }

    /// Nil unless a proof shows that a quorum has sealed this invalid block.
    private func forgery(ofBlock hash: Hash32) async throws -> ForgedState? {
        let proofs: [FaultRecord] = host.board.faults.entries.map(\.record).filter {
            $0.fault.block == hash && $0.fault.kind.refutesBlock
        }
        guard proofs.contains(where: \.fault.isSealed) else { return nil }
        if let known = try await stored(hash), known.outcome == .confirmed { return known }
        // A shared run may have been for another block.
        for _ in 0..<2 {
            await turns.result { await self.inquire(proofs) }
            if let known = try await stored(hash) { return known }
        }
        return ForgedState(.unchecked, reason: "the node is busy with another block, or cannot store the result")
    }

    private func stored(_ block: Hash32) async throws -> ForgedState? {
        try await read { try $0.forgedState(ofBlock: block) }
    }

    private func inquire(_ proofs: [FaultRecord]) async {
        let fault: ProvenFault = proofs[0].fault
        let known: ForgedState?
        var found: ForgedState
        do { known = try await stored(fault.block) } catch { return host.log.error("\(error.readableDescription)") }
        guard known?.outcome != .confirmed else { return }
        do { found = try await examine(proofs) } catch {
            found = ForgedState(.unchecked, reason: error.readableDescription)
        }
        // Signers that have gone, or have discarded the block, do not undo what they have shown before.
        guard known.map({ $0.outcome < found.outcome }) ?? true else { return }
        await host.store(found.json.json(), asForgeryOf: fault.block)
    }

    private func examine(_ proofs: [FaultRecord]) async throws -> ForgedState {
        let fault: ProvenFault = proofs[0].fault
        let (rejected, list): (Block?, BlockAccessList?) = await host.moment { node in
            (node.badBlocks.entries.first { $0.hash == fault.block }?.block, node.accessList(of: fault.block))
        }.answer
        let spec: ChainSpec = host.board.chain.inEra(of: fault.recovery)
        let signed: Block = try await read { try $0.invalidBlock(of: proofs, orElse: rejected) }
        let block: Block = signed.without(await forgedOverrides(of: signed), keeping: signed.transactions)
        let (correct, parent): (CorrectState, Height) = try await read { view in
            guard let parent = try view.head(endingAt: fault.height - 1), parent.hash == block.header.parentHash,
                case let chain = spec.inForce(after: parent.extension), chain.allowsExecutionProof(of: block)
            else { throw Obstacle(description: "this node lacks its parent, or its gas limit is too high") }
            return (try CorrectState(of: block, reading: view.ledger(at: parent.height), on: chain), parent.height)
        }
        guard !correct.isSigned else { return ForgedState(confirming: [], skipping: correct.skipped) }
        if let list {
            let claim: StateClaim = try await read { try correct.claim(from: list, reading: $0.ledger(at: parent)) }
            if let confirmed = try await check(claim, against: correct, after: parent) { return confirmed }
        }
        let signers: [Address] = proofs.flatMap(\.fault.guilty)
        let endpoints: [Endpoint] = (network?.roster ?? []).filter { signers.contains($0.address) }.map(\.rpc)
        guard network != nil else {
            throw Obstacle(description: "this node has no roster, so it cannot ask the signers")
        }
        return try await withThrowingTaskGroup(of: Answer.self) { group in
            for endpoint in endpoints {
                group.addTask { await Self.ask(endpoint, fault.block, bytesMax: correct.claimBytesMax) }
            }
            defer { group.cancelAll() }
            var (result, checked): (ForgedState, [Bytes]) = (ForgedState(.unanswered), [])
            for try await case .some(let bytes) in group where !checked.contains(bytes) {
                (result, checked) = (ForgedState(.unconfirmed), [bytes])
                // What cannot be decoded shows no state either.
                guard let claim = try? StateClaim(rlp: bytes) else { continue }
                if let confirmed = try await check(claim, against: correct, after: parent) { return confirmed }
            }
            return result
        }
    }

    /// A validator's report on them may come a moment after the block.
    private func forgedOverrides(of block: Block) async -> [Override] {
        let poll: Poll = .init(every: Self.retryInterval, atMost: Self.answerTimeout / 4)
        repeat {
            if let forged = await host.moment({ $0.forgedOverrides(of: block) }).answer { return forged }
        } while await poll.next()
        return []
    }

    /// Nil if the signer has not answered in time, and empty if its answer is an error, too large, or that it lacks the block.
    private typealias Answer = Bytes?

    private static func ask(_ signer: Endpoint, _ block: Hash32, bytesMax: Int) async -> Answer {
        var options: RPCClientOptions = .init()
        // The response is hexadecimal.
        (options.timeout, options.takesPacked, options.answerBytesMax) = (answerTimeout, false, 2 * bytesMax + 1_024)
        let (client, poll): (RPCClient, Poll) = (
            RPCClient(RPCAddress(signer), options), Poll(every: retryInterval, atMost: answerTimeout / 4)
        )
        defer { client.close() }
        repeat {
            do throws(ChainError) {
                if let bytes = try await client.cancellableResult(of: CouncilAPI.stateChanges(block)) { return bytes }
            } catch {
                return error.isUnavailable || error == .cancelled ? nil : []
            }
        } while await poll.next()
        return []
    }

    private func check(_ claim: StateClaim, against correct: CorrectState, after parent: Height) async throws
        -> ForgedState?
    {
        try await read { view in
            try correct.differences(of: claim, reading: view.ledger(at: parent)) { address throws(StorageError) in
                try view.slots(of: address, at: parent, countMax: Self.clearedSlotsMax)
            }.map { ForgedState(confirming: $0, skipping: correct.skipped) }
        }
    }

    private func read<Value: Sendable>(_ body: @escaping @Sendable (StoreView) throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { answer in
            host.crew.read { readers in
                answer.resume(with: Result { try readers.read { view in Result { try body(view) } }.get() })
            }
        }
    }
}

private struct Obstacle: Error, CustomStringConvertible {
    let description: String
}

extension StoreView {
    func forgedState(ofBlock hash: Hash32) throws -> ForgedState? {
        try forgery(ofBlock: hash).map { try ForgedState(json: JSONParser.parse($0)) }
    }

    /// An honest node keeps it beside its chain, and a colluder in it. Some proofs contain it.
    fileprivate func invalidBlock(of proofs: [FaultRecord], orElse rejected: Block?) throws -> Block {
        let fault: ProvenFault = proofs[0].fault
        var known: [Block?] = try followed(at: fault.height).map(\.block) + [rejected]
        if fault.height <= headHeight { known.append(try block(at: fault.height)) }
        for record in proofs {
            if case .execution(let evidence) = try FaultProof(checking: record.proof).evidence {
                known.append(evidence.block)
            }
        }
        guard case let block?? = known.first(where: { $0?.hash == fault.block && $0?.isWhole == true }) else {
            throw Obstacle(description: "this node does not have the block")
        }
        return block
    }
}

extension Host {
    fileprivate func store(_ forgery: Bytes, asForgeryOf block: Hash32) async {
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            ledger.update({ try $0.setForgery(forgery, ofBlock: block) }, orElse: { self.log.error("\($0)") })
            ledger.withHead({ _ in }, then: done)
        }
    }
}
