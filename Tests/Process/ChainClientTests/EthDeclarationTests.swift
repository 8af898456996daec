import ChainAccess
import JSON
import NodeAPI
import Primitives
import Testing

struct EthDeclarationTests {
    @Test func `a block reference survives its format`() throws {
        for block: BlockReference in [.latest, .pending, .height(0), .height(.max), .hash(.zero)] {
            #expect(try EthAPI.blockReceipts.readParameters(EthAPI.blockReceipts(block).raw.parameters) == block)
        }
    }

    @Test func `a pool selection survives its format`() throws {
        for selection: PoolSelection in [.all, .transaction(.zero), .sender(.zero)] {
            #expect(try PoolSelection(json: selection.json) == selection)
        }
        #expect(throws: JSONMismatch.self) { try PoolSelection(json: ["hash": .null]) }
    }

    @Test func `a call leaves out what is absent`() {
        let request: RawRequest = EthAPI.call((ContractCall(to: nil), sender: nil), .latest, nil, nil).raw
        #expect(request.parameters == [["data": "0x", "value": "0x0"], "latest"])
    }

    @Test func `a block needs its number but none of our own fields`() throws {
        let hash: JSONValue = .string(Hash32.zero.hex)
        let block: JSONValue = [
            "number": "0x7", "hash": hash, "parentHash": hash, "timestamp": "0x1", "gasLimit": "0x2", "size": "0x3",
            "transactions": [hash],
        ]
        let request: RPCRequest<RPCBlock<Hash32>?> = EthAPI.block(.latest)
        #expect(try request.value(of: block)?.lastHeightOfRun == 7)
        #expect(try request.value(of: block.setting(["runEnd": "0x9"]))?.lastHeightOfRun == 9)
        #expect(throws: JSONMismatch.self) { try request.value(of: block.setting(["number": .null])) }
    }

    @Test func `a cheat code is confirmed in the way of either tool`() throws {
        for result: JSONValue in [.null, true] { try CheatCodeAPI.setAutomine(true).value(of: result) }
    }
}
