import Calls
import ClientProfiles
import EthRPC
import Fixtures
import Foundation
import JSON
import Primitives
import RPCCases
import Testing

@testable import Commands

/// What Otterscan is told of chains that others have made.
@Suite(.enabled(if: Fixtures.arePresent), .timeLimit(.minutes(5)))
struct ImportedHistoryTests {
    private static func explorer(state: String?) throws -> Explorer {
        func path(_ name: String) throws -> String {
            let folder = try #require(Fixtures.folder)
            return folder.appending(path: "rpc/all-forks-2026-07/\(name)").path(percentEncoded: false)
        }
        let accounts = try state.map { try StateDump.accounts(in: path($0)) }
        let genesis: EthereumGenesis = try .init(file: path("genesis.json"))
        let chain = try ImportedChain(genesis, [ChainFile(path("chain.rlp"), under: genesis.rules)], state: accounts)
        return Explorer(chain, node: ImportedNode(chain), profile: ChainProfile(chain.rules))
    }

    @Test(arguments: [nil, "state_after_block_41.json.gz"])
    func `an account's pages are all that concerns it since the first known state`(state: String?) async throws {
        #expect(try await Self.explorer(state: state).differences(pageSize: 4) == [])
    }

    @Test func `a search fails where it reaches blocks that were not executed`() async throws {
        let explorer = try Self.explorer(state: "state_after_block_41.json.gz")
        let block = try #require(try explorer.chain.block(at: 42))
        let sender = try #require(try explorer.chain.senders(of: block).first)
        let account: JSONValue = .string(sender.hex)
        #expect(try await explorer.answer("ots_searchTransactionsAfter", account, "0x0", "0x19")["error"] != nil)
        let page = try await explorer.answer("ots_searchTransactionsBefore", account, "0x0", "0x3e8")["result"]
        #expect(page?["txs"]?.array?.last?["blockNumber"] == "0x2a" && page?["lastPage"] == false)
        #expect(try await explorer.answer("ots_searchTransactionsBefore", account, "0x2a", "0x19")["error"] != nil)
        #expect(try await explorer.answer("ots_getTransactionBySenderAndNonce", account, "0x0")["error"] != nil)
    }
}
