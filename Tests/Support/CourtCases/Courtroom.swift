public import ABI
public import Chain
public import CourtContracts
import EVM
public import Primitives
import SampleChain
import SystemContracts
import Validation

/// What a law of the court says where it is broken.
public struct CourtBreach: Error, CustomStringConvertible {
    public let description: String
}

/// The court on a state of its own: calls, one after another, and a block a second.
public final class Courtroom {
    public struct Answer {
        public let output: Bytes
        /// Nil where the call has succeeded.
        public let refusal: String?
        /// As a transaction, with its data (EIP-7623).
        public let gas: Gas
    }

    public static let deposit: UInt256 = SampleChain.klay
    public static let wealth: UInt256 = 1_000 * deposit
    public static let people: [Address] = (1...4).map { Address(Bytes(repeating: $0, count: 20)) }
    private static let chain = Result { try SampleChain(changingRules: { $0.hasCourt = true }).spec }

    public var height: Height = 1
    public var baseFee: UInt256 = 1_000_000_000
    public let rules: ChainRules
    private let natives: NativeContracts
    private let machine = Machine()
    private var journal = Journal(Emptiness())

    private struct Emptiness: StateReader {
        func account(_ address: Address) throws(Never) -> Account? { nil }
        func storage(_ address: Address, _ slot: UInt256) throws(Never) -> UInt256 { 0 }
        func code(_ hash: Hash32) throws(Never) -> Bytes { [] }
        func hasStorage(_ address: Address) throws(Never) -> Bool { false }
        func blockHash(_ number: Height) throws(Never) -> Hash32 { .zero }
    }

    public init() throws {
        let chain = try Self.chain.get()
        (rules, natives) = (chain.rules, chain.natives)
        journal.setAccount(SystemAddress.court, to: Account(nonce: 1))
        journal.setCode(SystemAddress.court, to: SystemAddress.nativeCode)
        for person in Self.people { journal.credit(person, Self.wealth) }
        _ = journal.closeTransaction()
    }

    public func balance(of account: Address) -> UInt256 { journal.peek(account)?.balance ?? 0 }

    public func call(_ data: Bytes, from caller: Address = people[0], value: UInt256 = 0) -> Answer {
        let block = BlockEnvironment(
            chainID: rules.chainID, number: height, timestamp: height, beneficiary: .zero, gasLimit: 60_000_000,
            baseFeePerGas: baseFee, prevRandao: .zero)
        let tokens = Gas(data.count + 3 * data.count { $0 != 0 })
        let (limit, intrinsic): (Gas, Gas) = (1 << 24, 21_000 + 4 * tokens)
        let outcome = journal.run(
            CallMessage(
                caller: caller, target: .call(SystemAddress.court), value: value, input: data, gas: limit - intrinsic),
            in: Environment(block: block, origin: caller, natives: natives), on: machine)
        _ = journal.closeTransaction()
        let reason =
            outcome.succeeded ? nil : (try? String(answer: Bytes(machine.output.dropFirst(4)))) ?? "\(outcome.status)"
        return Answer(output: machine.output, refusal: reason, gas: max(limit - outcome.gasLeft, 21_000 + 10 * tokens))
    }

    /// A call that must succeed.
    public func ask<Value: ABICodable>(_ data: Bytes, from caller: Address = people[0], value: UInt256 = 0) throws
        -> Value
    {
        let answer = call(data, from: caller, value: value)
        if let refusal = answer.refusal { throw CourtBreach(description: refusal) }
        return try Value(answer: answer.output)
    }

    @discardableResult
    public func send(_ reply: CourtReply, to entry: DocketEntry, from caller: Address) -> Answer {
        call(reply.data(to: entry), from: caller, value: reply.takesDeposit ? Self.deposit : 0)
    }

    public func entry(_ id: UInt64) throws -> DocketEntry {
        try DocketEntry(id, answer: call(CourtCall.move(id)).output)
    }

    public func undecided() throws -> [DocketEntry] { try (ask(CourtCall.open(from: 1)) as [UInt64]).map(entry) }
}
