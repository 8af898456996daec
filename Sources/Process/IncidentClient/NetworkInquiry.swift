import Chain
package import ChainAccess
package import ChainClient
import FaultProofs
package import Incidents
import JSON
import NodeAPI
package import Primitives
import Ranger

/// Asks all nodes of a network what happened. Commands and JSON-RPC methods share it, so that they give one answer.
package struct NetworkInquiry: Sendable {
    /// Checks what a node reports against its proofs, and throws `.failed` if they do not hold.
    package typealias Verification = @Sendable ([FaultReport], RPCClient) async throws(ChainError) -> [FaultReport]
    private typealias Answer = (view: HeightView, records: [InjectionRecord], skew: Duration, times: [HeightTimes])

    let surveyor: Surveyor
    private let verify: Verification

    package init(_ surveyor: Surveyor, verifying verify: @escaping Verification = { reports, _ in reports }) {
        (self.surveyor, self.verify) = (surveyor, verify)
    }

    /// - Parameter height: Nil for the height of the present halt or stall, or else that of the latest block.
    package func explanation(of height: Height?) async throws(ChainError) -> HeightExplanation {
        let diagnosis: Diagnosis = .init(await surveyor.ask(.full).survey)
        let next: HeightExplanation = try await explanation(of: height ?? diagnosis.currentHeight, in: diagnosis)
        return height == nil && next.isUneventful ? try await explanation(of: next.height - 1, in: diagnosis) : next
    }

    private func explanation(of height: Height, in diagnosis: Diagnosis) async throws(ChainError) -> HeightExplanation {
        let answers: [Answer] = try await ask(diagnosis) { client, answer throws(ChainError) in
            // A node of an earlier era has discarded blocks, but its proofs still count.
            if answer.view.absence == nil { try await answer.view.readConsensus(at: height, client) }
            try await answer.view.readProofs(client, verify)
        }
        return HeightExplanation(of: height, answers.map(\.view), in: diagnosis)
    }

    /// Of the latest heights of the present chain, oldest first.
    package func timings(count: Int?) async throws(ChainError) -> [HeightTiming] {
        let answers: [Answer] = try await ask { client, answer throws(ChainError) in
            if answer.view.absence == nil { answer.times = try await client.result(of: IncidentAPI.heightTimes(count)) }
        }
        return HeightTiming.all(in: answers.map { $0.view.times($0.times) }).onPresentChain.suffix(
            max(0, count ?? .max))
    }

    /// The proofs of all nodes of the present era, because the signers of an invalid block may lack the one against it.
    ///
    /// - Throws: Also if a ranger that has responded to the survey fails to list its proofs.
    package func proofs(in known: Diagnosis? = nil) async throws(ChainError) -> [FaultReport] {
        let diagnosis: Diagnosis = if let known { known } else { Diagnosis(await surveyor.ask(.status).survey) }
        let views: [HeightView] = try await ask(diagnosis) { client, answer throws(ChainError) in
            if answer.view.absence == nil { try await answer.view.readProofs(client, verify) }
        }.map(\.view)
        if let ranger = views.first(where: { $0.isRanger && $0.absence != nil && diagnosis.isCurrent($0.name) }) {
            throw .unavailable(reason: "\(ranger.name) has not listed its proofs")
        }
        return views.flatMap(\.proofs)
    }

    /// The unresolved injections first, and otherwise the latest first.
    package func injections() async throws(ChainError) -> [Judgment] {
        let answers: [Answer] = try await ask { client, answer throws(ChainError) in
            // In this order, the evidence is not older than the head and the records.
            answer.records = try await client.injectionRecords(of: answer.view.address)
            try await answer.view.readProofs(client, verify)
            do throws(RPCClientError) {
                answer.view.conduct = try await client.conduct(of: answer.view.address)
                answer.view.notices = try await client.call(IncidentAPI.notices(nil)).map(\.sign)
            } catch {
                throw .unavailable(reason: error.description)
            }
        }
        return Judgment.all(in: answers.flatMap(\.records), answers.map(\.view).evidence)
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

    /// What the culprits say about one injection. No evidence is read.
    package func injection(_ id: UInt64, from height: Height) async throws(ChainError) -> Judgment? {
        let answers: [Answer] = try await ask { client, answer throws(ChainError) in
            answer.records = try await client.injectionRecords(of: answer.view.address, from: height)
        }
        return InjectionOutcome(answers.flatMap(\.records).filter { $0.id == id && $0.height >= height })
            .map { Judgment($0, FaultEvidence(nodes: answers.map { ($0.view.name, $0.view.address) })) }
    }

    /// Reads more from the nodes that have responded to the survey. One that fails now counts as absent.
    ///
    /// - Throws: If no node has answered, or one has reported a fault that its proof does not show.
    private func ask(
        _ known: Diagnosis? = nil,
        _ read: @escaping @Sendable (RPCClient, inout Answer) async throws(ChainError) -> Void
    ) async throws(ChainError) -> [Answer] {
        let diagnosis: Diagnosis = if let known { known } else { Diagnosis(await surveyor.ask(.status).survey) }
        let nodes: [Survey.Node] = diagnosis.survey.nodes
        let asked: [Int] = nodes.indices.filter {
            nodes[$0].status != nil && diagnosis.hasOtherGenesis(nodes[$0]) == nil
        }
        var answers: [Answer] = diagnosis.views.map { ($0, [], .zero, []) }
        var failures: [ChainError] = []
        await withTaskGroup(of: (Int, Result<Answer, ChainError>).self) { group in
            for index in asked {
                group.addTask { [empty = answers[index]] in
                    let client: RPCClient = RPCClient(surveyor.addresses[index], timeout: surveyor.timeout)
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
        guard failures.count < asked.count else {
            throw failures.last ?? .unavailable(reason: nodes.compactMap(\.failure).last ?? "no node is running")
        }
        return answers
    }
}

extension HeightView {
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
        proofs = try await verify(faults, client).filter { !$0.isDrill }.map { $0.held(by: name) }
    }
}
