import JSON
import NIOHTTP1
import Primitives
import ServiceHost
import Testing

@testable import ChannelService

struct ChannelAPITests {
    @Test func `a missing amount is an error that names its path`() throws {
        var channel: JSONObject = try #require(ChannelReport().json.object)
        channel["spendable"] = nil
        let status: JSONValue = ChannelStatus().json.setting(["channels": [.object(channel)]])
        let mismatch: JSONMismatch? = #expect(throws: JSONMismatch.self) { try ChannelStatus(json: status) }
        #expect(mismatch?.path == "channels[0].spendable")
    }

    @Test func `the status of an earlier release is read, with the sign of a loss`() throws {
        let channel: ChannelReport = .init(net: NetAmount(gained: 2, lost: 7))
        var status: JSONObject = try #require(ChannelStatus(channels: [channel]).json.object)
        status["blocksNeeded"] = nil
        #expect(channel.json["net"] == "-5")
        #expect(try ChannelStatus(json: .object(status)).channels.map(\.net.lost) == [5])
    }

    @Test func `the server reads what a client sends`() throws {
        let call: RouteCall<ChannelReport?> = ChannelAPI.deposit("bob", (5, 7))
        let path: [Substring] = call.path.split(separator: "/")
        #expect(call.path == "/v1/channels/bob/deposit" && call.body == ["amount": "5", "id": 7])
        #expect(ChannelServer.handlers.compactMap { $0.route.match("POST", path) } == ["bob"])
        #expect(ChannelAPI.deposit.description.match("GET", path) == nil)
        let (partner, (amount, id)) = try ChannelAPI.deposit.input(parameter: "bob", body: call.body?.json() ?? [])
        #expect(partner == "bob" && amount == 5 && id == 7)
    }

    @Test(arguments: ["", "{", #"{"amount": null}"#, #"{"amount": "5", "ammount": "5"}"#])
    func `a malformed body is refused`(body: String) {
        let refusal: ServiceRefusal? = #expect(throws: ServiceRefusal.self) {
            try ChannelAPI.deposit.input(parameter: "bob", body: Bytes(body.utf8))
        }
        #expect(refusal?.status == .badRequest && refusal?.json["error"]?["code"] == "invalidRequest")
    }

    @Test func `a malformed id is not found`() {
        let refusal: ServiceRefusal? = #expect(throws: ServiceRefusal.self) {
            try ChannelAPI.payment.input(parameter: "x", body: [])
        }
        #expect(refusal?.status == .notFound && refusal?.code == "notFound")
    }

    @Test func `the OpenAPI document refers to exactly its released schemas`() throws {
        let names: [String] = ["Channel", "Error", "Event", "Invoice", "Payment", "Status"]
        let references: Set<String> = Set(
            try ChannelAPI.openAPI.valuesByPath().filter { $0.key.hasSuffix("$ref") }.values)
        #expect(references.sorted() == names.map { "#/components/schemas/\($0)" })
        #expect(ChannelAPI.openAPI["components"]?["schemas"]?.object?.members.map(\.name) == names)
        #expect(ChannelAPI.openAPI["paths"]?.object?.members.count == 13)
    }
}
