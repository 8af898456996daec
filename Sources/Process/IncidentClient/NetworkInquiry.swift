import Chain
package import ChainAccess
package import ChainClient
import FaultProofs
import Health
package import Incidents
import JSON
package import NodeAPI
package import Primitives
import Ranger

/// Asks all nodes of a network what happened. Commands and JSON-RPC methods share it, so that they give one answer.
package struct NetworkInquiry: Sendable {
    package struct Member: Sendable {
        let name: String
        let address: Address
        let rpc: RPCAddress
        let absence: String?

        /// - Parameter absence: Why it cannot be asked, such as "stopped". Nil if it may be running.
        package init(name: String, address: Address, rpc: RPCAddress, absence: String?) {
            (self.name, self.address, self.rpc, self.absence) = (name, address, rpc, absence)
        }
    }

    /// Checks what a node reports against its proofs, and throws `.failed` if they do not hold.
    package typealias Verification = @Sendable ([FaultReport], RPCClient) async throws(ChainError) -> [FaultReport]
    private typealias Answer = (view: HeightView, records: [InjectionRecord], skew: Duration)

    private static let timeout: Duration = .seconds(5)

    private let members: [Member]
    private let verify: Verification

    package init(_ members: [Member], verifying verify: @escaping Verification = { reports, _ in reports }) {
        (self.members, self.verify) = (members, verify)
    }

    /// - Parameter height: Nil for the height of the present halt or stall, or else that of the latest block.
    package func explanation(of height: Height?) async throws(ChainError) -> HeightExplanation {
        guard let height else {
            let heads: [Answer] = try await ask { client, answer throws(ChainError) in
                try await answer.view.readStatus(client)
            }
            let next: HeightExplanation = try await explanation(of: heads.map(\.view).currentHeight)
            return next.isUneventful ? try await explanation(of: next.height - 1) : next
        }
        let answers: [Answer] = try await ask { client, answer throws(ChainError) in
            try await answer.view.readStatus(client)
            try await answer.view.readConsensus(at: height, client)
            try await answer.view.readProofs(client, verify)
        }
        return HeightExplanation(of: height, answers.map(\.view))
    }

    /// The unresolved injections first, and otherwise the latest first.
    package func injections() async throws(ChainError) -> [InjectionSummary] {
        let answers: [Answer] = try await ask { client, answer throws(ChainError) in
            // In this order, the evidence is not older than the head and the records.
            try await answer.view.readStatus(client)
            answer.records = try await client.injectionRecords(of: answer.view.address)
            try await answer.view.readProofs(client, verify)
            do throws(RPCClientError) {
                answer.view.conduct = try await client.conduct(of: answer.view.address)
                answer.view.notices = try await client.call(IncidentAPI.notices(nil)).map(\.sign)
            } catch {
                throw .unavailable(reason: error.description)
            }
        }
        return InjectionSummary.all(in: answers.flatMap(\.records), answers.map(\.view))
    }

    /// The same without their proofs. Nodes that allow no fault injection have none.
    package func outcomes() async throws(ChainError) -> [InjectionOutcome] {
        let answers: [Answer] = try await ask { client, answer throws(ChainError) in
            do throws(ChainError) { answer.records = try await client.injectionRecords(of: answer.view.address) } catch
            {
                guard error.rejection == .unknownMethod else { throw error }
            }
        }
        return InjectionOutcome.all(in: answers.flatMap(\.records))
    }

    /// The nodes whose clocks are skewed. Nodes that allow no fault injection lack the method.
    package func skews() async throws(ChainError) -> [(node: String, skew: Duration)] {
        try await ask { client, answer throws(ChainError) in
            do throws(ChainError) {
                answer.skew = try await client.result(of: TestnetAPI.clockSkew())
            } catch {
                guard error.rejection == .unknownMethod else { throw error }
            }
        }.filter { $0.skew != .zero }.map { ($0.view.name, $0.skew) }
    }

    /// What the culprits say about one injection. Its summary has no evidence.
    package func injection(_ id: UInt64, from height: Height) async throws(ChainError) -> InjectionSummary? {
        let answers: [Answer] = try await ask { client, answer throws(ChainError) in
            answer.records = try await client.injectionRecords(of: answer.view.address, from: height)
        }
        return InjectionOutcome(answers.flatMap(\.records).filter { $0.id == id && $0.height >= height })
            .map { InjectionSummary(Judgment($0, FaultEvidence()), answers.map(\.view)) }
    }

    /// A node that fails counts as absent.
    ///
    /// - Throws: If no node has answered, or one has reported a fault that its proof does not show.
    private func ask(
        _ read: @escaping @Sendable (RPCClient, inout Answer) async throws(ChainError) -> Void
    ) async throws(ChainError) -> [Answer] {
        var answers: [Answer] = members.map { (HeightView(name: $0.name, address: $0.address), [], .zero) }
        var failures: [ChainError] = []
        await withTaskGroup(of: (Int, Result<Answer, ChainError>).self) { group in
            for (index, member) in members.enumerated() {
                answers[index].view.absence = member.absence
                guard member.absence == nil else { continue }
                group.addTask { [empty = answers[index]] in
                    let client: RPCClient = RPCClient(member.rpc, timeout: Self.timeout)
                    defer { client.close() }
                    var answer: Answer = empty
                    do throws(ChainError) { try await read(client, &answer) } catch { return (index, .failure(error)) }
                    return (index, .success(answer))
                }
            }
            for await (index, result) in group {
                switch result {
                case .success(let answer): answers[index] = answer
                case .failure(let error):
                    answers[index].view.absence = "not responding"
                    failures.append(error)
                }
            }
        }
        for failure in failures { if case .failed = failure { throw failure } }
        if let failure = failures.last, answers.allSatisfy({ $0.view.absence != nil }) { throw failure }
        return answers
    }
}

extension HeightView {
    fileprivate mutating func readStatus(_ client: RPCClient) async throws(ChainError) {
        // This block is on disk, so its certificate can be read.
        head = try await client.result(of: EthAPI.blockNumber())
        read(try await client.result(of: CouncilAPI.status()))
    }

    fileprivate mutating func readConsensus(at height: Height, _ client: RPCClient) async throws(ChainError) {
        let block: BlockReference = .height(height)
        if height <= head, let sealed = try await client.result(of: CouncilAPI.certificate(block))?.certificate,
            sealed.height == height
        {
            certificate = HeightRecord.Certificate(sealed)
        }
        let council: CouncilReport? = try await client.result(of: CouncilAPI.members(block))
        committee = council.map { ($0.committee, $0.quorum) }
        records = try await client.result(of: CouncilAPI.heightRecords(block))
    }

    fileprivate mutating func readProofs(_ client: RPCClient, _ verify: NetworkInquiry.Verification)
        async throws(ChainError)
    {
        let faults: [FaultReport]
        do throws(RPCClientError) { faults = try await client.provenFaults() } catch {
            throw .unavailable(reason: error.description)
        }
        proofs = try await verify(faults, client).filter { $0.isDrill != true }.map(ProofSummary.init)
    }
}
