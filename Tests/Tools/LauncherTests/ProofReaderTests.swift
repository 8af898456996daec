import Configuration
import Incidents
import JSON
import Lab
import Primitives
import Testing

@testable import FaultProofs
@testable import LabRunner
@testable import Launcher
@testable import NodeAPI

struct `The proofs of a run` {
    /// Each read brings another fault, as with a repeating injection on a busy machine.
    @Test(arguments: [UInt8(3), 100])
    func `include those of faults that are seen meanwhile, up to a limit`(count: UInt8) async throws {
        let faults = (1...count).map { Hash32(Bytes(repeating: $0, count: 32)) }
        let notebook = LabNotebook(nodes: [])
        @Sendable func see(_ id: Hash32) {
            notebook.tell { seen in
                seen.tell(
                    ObservedFault(
                        FaultReport(id: id, kind: .pair, rule: "E1", era: 0, height: 9, block: .zero, guilty: []),
                        heldBy: "rn1", at: .zero))
            }
        }
        let server = try await StubServer.start { request in
            if let asked = faults.firstIndex(where: { request.contains($0.hex) }), asked + 1 < faults.count {
                see(faults[asked + 1])
            }
            var report: FaultReport = .blank
            report.proofSize = 1
            report.evidence = [1, 2]
            let response: JSONValue = ["id": 0, "result": report.json]
            return .ok(String(decoding: response.json(), as: UTF8.self))
        }
        let network = server.network(of: "rn1", .ranger)
        see(faults[0])
        let seen = await ProofReader(network: network, notebook: notebook) { evidence in
            #expect(evidence == [1, 2])
            return (
                ProvenFault(
                    kind: .pair, rule: "E1", height: 9, round: nil, block: .zero, guilty: [], expected: "", found: "",
                    isSealed: false, transactionIndex: nil), .zero
            )
        }.run()
        #expect(seen.troubles.isEmpty && seen.proofs.allSatisfy { $0.refusal == nil && $0.byteCount == 1 })
        let read = Array(faults.prefix(3))
        #expect(seen.faults.map(\.report.id) == read && seen.proofs.map(\.id) == read)
        try await server.stop()
    }
}
