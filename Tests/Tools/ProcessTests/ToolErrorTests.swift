import Calls
import Chain
import EVM
import EthRPC
import JSON
import Node
import NodeHost
import Primitives
import RPCServer
import Testing
import ToolProfiles

struct ToolErrorTests {
    private let anvil: ErrorWording
    private let hardhat: ErrorWording

    init() throws {
        anvil = try #require(ToolProfile.anvil.errors)
        hardhat = try #require(ToolProfile.hardhat.errors)
    }

    private static func pool(_ refusal: PoolRefusal) -> RPCError { TransactionRefusal(pool: refusal).inRPCTerms }
    private static func call(_ error: CallError) -> RPCError { error.inRPCTerms(RPCLimits()) }

    private func numbers(inHardhats error: RPCError) -> [Int] {
        hardhat.translate(error).message.split { !$0.isNumber }.compactMap { Int($0) }
    }

    @Test func `a changed message leaves the tools' errors alone`() {
        let cases: [(error: RPCError, anvil: Int, hardhat: Int)] = [
            (Self.pool(.alreadyKnown), -32003, -32000),
            (Self.pool(.nonceTooLow(expected: 2, found: 1)), -32003, -32000),
            (Self.pool(.replacementUnderpriced), -32003, -32000),
            (Self.pool(.exceedsBlockGasLimit(limit: 1)), -32000, -32000),
            (Self.pool(.overdraft(balance: 1, waiting: .max, cost: 1)), -32003, -32000),
            (TransactionError.wrongChain(expected: 1, found: 2).inRPCTerms, -32003, -32602),
            (Self.call(.unbuildable(index: 0, .malformed(.tipAboveFeeCap(tip: 2, feeCap: 1)))), -32003, -32602),
            (Self.call(.gasAboveAllowance(1)), -32003, -32000),
            (Self.call(.valueAboveBalance), -32003, -32000),
            (Self.call(.failed(.reverted([]))), 3, -32603),
            (RPCError(code: 3, message: "a revert at the origin of a fork", data: "0x"), 3, -32603),
            (Self.call(.failed(.halted(.outOfGas, at: nil))), -32003, -32000),
            (Self.call(.failed(.halted(.codeTooLarge, at: nil))), -32003, -32603),
        ]
        for (error, anvilCode, hardhatCode) in cases {
            let reworded: RPCError = .init(code: error.code, message: "other", data: error.data, cause: error.cause)
            for (tool, code) in [(anvil, anvilCode), (hardhat, hardhatCode)] {
                #expect(tool.translate(reworded).code == code)
                #expect(tool.translate(reworded) == tool.translate(error))
            }
        }
    }

    @Test func `quoted text does not pass for a cause`() {
        for error in [.server("unknown parameter nonce too low"), Self.pool(.stopped("out of gas"))] {
            #expect(anvil.translate(error) == error)
            #expect(hardhat.translate(error).message == error.message)
        }
    }

    @Test func `the expected nonce of a call comes first`() {
        let low: CallObstacle.Reason = .nonceTooLow(expected: 5, found: 3)
        let high: CallObstacle.Reason = .nonceTooHigh(expected: 5, found: 7)
        #expect(numbers(inHardhats: .server("", cause: low.cause)) == [5, 3])
        #expect(numbers(inHardhats: .server("", cause: high.cause)) == [5, 7])
    }

    @Test func `the cost of an overdraft includes the new transaction`() {
        #expect(numbers(inHardhats: Self.pool(.overdraft(balance: 10, waiting: 7, cost: 5))) == [12, 10])
    }
}
