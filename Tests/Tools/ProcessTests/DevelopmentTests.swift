import Chain
import ChainClient
import Configuration
import JSON
import Primitives
import Testing

@testable import Launcher

extension Processes {
    /// What hardhat and anvil can do, done by a whole network.
    @Suite(.timeLimit(.minutes(2)))
    struct `Time and state at will` {
        private func head(_ network: TestNetwork) async throws -> (number: Height, timestamp: UInt64) {
            let block = try await network.call(network.node("cn1"), "eth_getBlockByNumber", "latest", false)
            return (try #require(block["number"]?.unsigned), try #require(block["timestamp"]?.unsigned))
        }

        /// Blocks go on coming by themselves, so the one that was ordered need not be the last.
        private func timestamps(_ network: TestNetwork, above height: Height) async throws -> [UInt64] {
            var timestamps: [UInt64] = []
            for number in height + 1...(try await head(network).number) {
                let block = try await network.call(
                    network.node("cn1"), "eth_getBlockByNumber", .string("0x" + String(number, radix: 16)), false)
                timestamps.append(try #require(block["timestamp"]?.unsigned))
            }
            return timestamps
        }

        @Test
        func `return from a send with automine only when a slow validator has mined it`() async throws {
            try await TestNetwork.run(council: 1, rangers: 1, blockTime: .realTime) { network in
                let (rn1, validator) = (try network.node("rn1"), network.network.process(try network.node("cn1")))
                let account = JSONValue.string(network.record.accounts[0].address.hex)
                _ = try await network.call(rn1, "evm_setAutomine", true)
                try await validator.setPaused(true)
                let stall = Task {
                    try await Task.sleep(for: .milliseconds(1_800))
                    try await validator.setPaused(false)
                }
                let hash = try await network.call(rn1, "eth_sendTransaction", ["from": account, "to": account])
                #expect(try await network.call(rn1, "eth_getTransactionReceipt", hash)["status"] == "0x1")
                try await stall.value
            }
        }

        @Test
        func `leave transactions waiting until a block is ordered, through orders, a way back and a stop`() async throws
        {
            try await TestNetwork.run(blockTime: .realTime) { network in
                let cn1 = try network.node("cn1")
                func call(_ method: String, _ parameters: JSONValue...) async throws -> JSONValue {
                    let client = RPCClient(cn1.rpc, timeout: .seconds(10))
                    defer { client.close() }
                    return try await client.batch([RawRequest(method, parameters: parameters)])[0].get()
                }
                _ = try await call("evm_setAutomine", false)
                let nobody = JSONValue.string(Address.zero.hex)
                _ = try await call("hardhat_setBalance", nobody, "0xde0b6b3a7640000")
                _ = try await call("anvil_impersonateAccount", nobody)
                let hash = try await call("eth_sendTransaction", ["from": nobody, "to": nobody, "value": "0x1"])
                _ = try await call("hardhat_setNonce", .string(network.record.accounts[3].address.hex), "0x9")
                #expect(try await call("eth_getTransactionReceipt", hash).isNull)
                let rewind = try await NodeProgram.run(
                    "rollback", "\(try await head(network).number)", "--keep-transactions", "--dir", network.folder.path
                )
                #expect(rewind.succeeded, "\(rewind.testDescription)")
                try await until("the transaction waits again", within: TestNetwork.blockDeadline) {
                    try await !call("eth_getTransactionByHash", hash).isNull
                }
                let last = try await head(network)
                // By the clocks the second that is asked for has to be past.
                try await Task.sleep(for: .milliseconds(2_100))
                _ = try await call("evm_setNextBlockTimestamp", .integer(Int64(last.timestamp) + 1))
                _ = try await call("evm_mine")
                let receipt = try await call("eth_getTransactionReceipt", hash)
                let block = try await call("eth_getBlockByNumber", try #require(receipt["blockNumber"]), false)
                #expect(receipt["status"] == "0x1" && block["timestamp"]?.unsigned == last.timestamp + 1)
                _ = try await network.network.down()
                _ = try await network.up()
                _ = try await call("evm_mine")
                for node in network.record.nodes {
                    #expect(try await network.call(node, "ranger_getFaults").array == [], "by \(node.name)")
                }
            }
        }

        @Test
        func `are the same on all nodes, and nobody finds a fault in them`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                let (cn1, rn1) = (try network.node("cn1"), try network.node("rn1"))
                let whale: JSONValue = "0x00000000000000000000000000000000000a11ce"
                #expect(try await network.call(rn1, "hardhat_setBalance", whale, "0xde0b6b3a7640000") == true)
                #expect(try await network.call(rn1, "eth_getBalance", whale, "latest") == "0xde0b6b3a7640000")
                let before = try await head(network)
                #expect(try await network.call(cn1, "evm_increaseTime", 86_400) == 86_400)
                _ = try await network.call(cn1, "evm_mine")
                let after = try await head(network)
                #expect(after.timestamp >= before.timestamp + 86_400 && after.timestamp < before.timestamp + 86_500)
                _ = try await network.call(cn1, "evm_setNextBlockTimestamp", .integer(Int64(after.timestamp) + 777))
                _ = try await network.call(cn1, "evm_mine")
                #expect(try await timestamps(network, above: after.number).contains(after.timestamp + 777))
                _ = try await network.call(cn1, "hardhat_mine", "0xa", "0x3c")
                #expect(try await network.call(cn1, "eth_blockNumber").unsigned ?? 0 >= after.number + 11)

                let receiver = JSONValue.string(network.record.accounts[1].address.hex)
                let transfer: JSONValue = ["from": whale, "to": receiver, "value": "0x5"]
                await #expect(throws: RPCRefusal.self) { try await network.call(cn1, "eth_sendTransaction", transfer) }
                #expect(try await network.call(cn1, "anvil_impersonateAccount", whale).isNull)
                let hash = try await network.call(cn1, "eth_sendTransaction", transfer)
                try await until("the whale has sent", within: TestNetwork.blockDeadline) {
                    try await network.call(rn1, "eth_getTransactionReceipt", hash)["from"] == whale
                }

                #expect(try await network.call(cn1, "evm_setAutomine", true) == true)
                let still = try await head(network)
                // So long several blocks would come by themselves.
                try await Task.sleep(for: TestNetwork.blockTime * 4)
                #expect(try await head(network).number == still.number)
                let snapshot = try await network.call(cn1, "evm_snapshot")
                let sent = try await network.call(
                    cn1, "eth_sendTransaction",
                    ["from": .string(network.record.accounts[0].address.hex), "to": receiver, "value": "0x5"])
                #expect(try await network.call(cn1, "eth_getTransactionReceipt", sent)["status"] == "0x1")
                #expect(try await network.head(of: cn1) == still.number + 1)
                #expect(try await network.call(cn1, "evm_revert", snapshot) == true)
                #expect(try await head(network).number == still.number)
                // Time goes on where the clocks are, not where the left blocks were.
                _ = try await network.call(cn1, "evm_mine")
                let clock = try await network.call(cn1, "council_status")["clock"]
                let ahead = (clock?["aheadMilliseconds"]?.unsigned ?? 0) / 1_000
                #expect(try await head(network).timestamp <= System.wallMilliseconds() / 1_000 + ahead + 2)
                #expect(try await network.call(cn1, "anvil_getAutomine") == true)
                #expect(
                    try await network.network.fund(Address(hex: "0x00000000000000000000000000000000000a11ce"), with: 7)
                        > 7)
                _ = try await network.call(cn1, "evm_setIntervalMining", 100)
                try await network.advance(5, network.record.nodes)
                let height = try await network.head(of: cn1) - 1
                try await network.reach(height)
                var hashes: Set<String> = []
                for node in network.record.nodes {
                    hashes.insert(try await network.hash(ofBlock: height, at: node))
                    #expect(try await network.call(node, "ranger_getFaults").array == [], "by \(node.name)")
                }
                #expect(hashes.count == 1)
                try await network.nobodyIsPenalised()
            }
        }
    }
}
