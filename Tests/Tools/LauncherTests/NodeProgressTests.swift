import Configuration
import Incidents
import JSON
import Primitives
import Testing

@testable import Launcher
@testable import NodeAPI

struct `The progress of a node` {
    @Test(arguments: [
        ("0x7", String?.none, "cn1 has block 7"),
        (
            "0x2", "sealed block 3 breaks stateRoot",
            "cn1 is still at block 2 (sealed block 3 breaks stateRoot) and has seen block 5"
        ),
    ])
    func `is what it has, not what was awaited`(head: String, stopped: String?, words: String) async throws {
        var report: WatchReport = .init()
        report.condition.stopped = stopped.map { StopReport(reason: $0) }
        let watch: WatchReport = report
        let ranger: RangerReport = .init(
            validatedHeight: 2, followedHeight: 5, faultCount: 0, rejectedReports: 0, penalisedPeers: 0)
        let server = try await StubServer.start { request in
            let status: JSONValue = request.contains(RangerAPI.status.name) ? ranger.json : watch.json
            let result: JSONValue = request.contains(EthAPI.blockNumber.name) ? .string(head) : status
            return .ok(#"{"jsonrpc":"2.0","id":1,"result":\#(String(decoding: result.json(), as: UTF8.self))}"#)
        }
        let network = server.network(of: "cn1", .council)
        #expect(try await network.progress(of: network.record.nodes[0], at: 5).text == words)
        try await server.stop()
    }
}
