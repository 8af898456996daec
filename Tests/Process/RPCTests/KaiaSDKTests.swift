import Calls
import Chain
import Crypto
import EthRPC
import EthereumChain
import JSON
import Primitives
import Synchronization
import Testing
import Validation

/// What Kaia's SDKs expect of a node beyond Ethereum's methods.
@Suite(.timeLimit(.minutes(5))) struct KaiaSDKTests {
    /// Runs `body` on a development chain with Klaytn's transaction types, whose node signs for account 0.
    private func run(
        _ change: (inout ChainRules) -> Void = { _ in }, _ body: (TestServer) async throws -> Void
    ) async throws {
        var rules = World.rules
        (rules.hasKlaytnTransactions, rules.isForDevelopment) = (true, true)
        change(&rules)
        let (profile, key) = (ChainProfile(try World.spec(rules)), try World.account(0))
        try await TestServer.run({ ($0.profile, $0.developmentAccounts) = (profile, [key]) }, body)
    }

    @Test(arguments: ["klay", "kaia"], [#""gasPrice":"0x5d21dba00""#, #""maxFeePerGas":"0x5d21dba00""#])
    func `a call lends the fee, and nothing more`(family: String, price: String) async throws {
        try await run { world in
            // The contract returns the balance of its caller.
            let overrides =
                #"{"\#(World.contract)":{"code":"0x33315f5260205ff3"},"\#(World.stranger)":{"balance":"0x7"}}"#
            func call(value: Int) -> String {
                #"[{"from":"\#(World.stranger)","to":"\#(World.contract)","value":"0x\#(value)",\#(price)},"latest","#
                    + overrides + "]"
            }
            let balance = try await world.result("\(family)_call", call(value: 2))
            #expect(balance == .string(UInt256(5).hash.hex))
            #expect(try await world.error("\(family)_call", call(value: 8)).code == -32000)
            #expect(try await world.error("eth_call", call(value: 2)).code == -32000)
        }
    }

    @Test(arguments: ["0x28", "0x29", "0x2a"])
    func `a deployment with a zero recipient is estimated as a deployment`(type: String) async throws {
        try await run { world in
            let fields = #""type":"\#(type)","from":"\#(try World.account(0).address)","data":"0x60015ff3""#
            for method in ["eth_estimateGas", "kaia_estimateGas"] {
                let expected = try await world.result(method, "[{\(fields)}]")
                #expect(try await world.result(method, #"[{\#(fields),"to":"\#(Address.zero)"}]"#) == expected)
                #expect(try await world.error(method, #"[{\#(fields),"to":"\#(World.stranger)"}]"#).code == -32000)
            }
        }
    }

    @Test func `the node signs a deployment with a zero recipient as one without`() async throws {
        try await run { world in
            let fields = #""typeInt":40,"from":"\#(try World.account(0).address)","value":"0x0","input":"0x60015ff3""#
            let expected = try await world.result("kaia_signTransaction", "[{\(fields)}]")
            #expect(
                try await world.result("kaia_signTransaction", #"[{\#(fields),"to":"\#(Address.zero)"}]"#) == expected)
        }
    }

    @Test(arguments: ["klay", "kaia"])
    func `the gas price at a block is its base fee`(family: String) async throws {
        try await run { world in
            let head = EthereumHeader(try world.chain.append([]).header)
            let next = TestChain.baseFee(after: head)
            for (block, fee) in [("", head.baseFee), (#""0x0""#, 1_000_000_000), (#""pending""#, next)] {
                #expect(try await world.result("\(family)_gasPriceAt", "[\(block)]") == .string(fee.quantity))
            }
            for name in ["gasPriceAt", "getChainConfig"] {
                #expect(try await world.error("\(family)_\(name)", #"["0x2"]"#).code == -32000)
            }
        }
    }

    @Test(arguments: ["klay", "kaia"], [false, true])
    func `the bounds and the chain configuration follow the rules`(family: String, isFixed: Bool) async throws {
        try await run { rules in
            rules.hasFixedBaseFee = isFixed
        } _: { world in
            let fee = try World.spec().genesis.baseFeePerGas
            let (lower, upper) = isFixed ? (fee, fee) : (0, UInt256(UInt64.max))
            #expect(try await world.result("\(family)_lowerBoundGasPrice") == .string(lower.quantity))
            #expect(try await world.result("\(family)_upperBoundGasPrice") == .string(upper.quantity))
            let config = try await world.result("\(family)_getChainConfig")
            #expect(config["chainId"] == .integer(8_217) && config["magmaCompatibleBlock"] == .integer(0))
            #expect(config["istanbul"]?["sub"] == .integer(22))
            let governance = try config.member("governance")
            #expect(governance["reward"]?["mintingAmount"] == .number("9600000000000000000"))
            #expect(governance["reward"]?["ratio"] == .string("34/54/12"))
            #expect(governance["kip71"]?["lowerboundbasefee"] == .number("\(lower)"))
            #expect(governance["kip71"]?["upperboundbasefee"] == .number("\(upper)"))
            #expect(governance["kip71"]?["gastarget"] == .integer(30_000_000))
        }
    }

    @Test(arguments: ["eth", "kaia"])
    func `the node waits for gossip before it chooses a nonce`(family: String) async throws {
        try await run { world in
            let from = try World.account(0).address
            world.node.set { $0.gossipedNonces = [from: 3] }
            let type = family == "kaia" ? #","typeInt":8"# : ""
            let request = #"[{"from":"\#(from)","to":"\#(World.stranger)","value":"0x1"\#(type)}]"#
            _ = try await world.result("\(family)_sendTransaction", request)
            #expect(world.node.contents.withLock { $0.pool.values.map(\.transaction.nonce) } == [3])
        }
    }
}
