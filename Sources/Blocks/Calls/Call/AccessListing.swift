public import Chain
import Crypto
import EVM
public import Primitives
import Validation

/// Finds the access list that a call needs (EIP-2930): runs it with all that it has touched so far, until it touches
/// nothing else. What it touches can depend on the gas it is charged, and so on the list.
public struct AccessListing {
    let run: CallRun
    let gas: Gas
    let runsMax: Int

    /// - Parameters:
    ///   - gas: For each run.
    ///   - runsMax: The list is given up after so many.
    public init(_ run: CallRun, gas: Gas, runsMax: Int) {
        (self.run, self.gas, self.runsMax) = (run, gas, runsMax)
    }

    public struct Result {
        public let accessList: [AccessListEntry]
        public let gasUsed: Gas
        /// Why the call failed in the end, if it did.
        public let failure: CallFailure?
    }

    public func find() throws(CallError) -> Result {
        let unlisted = Set(
            [run.request.from, recipient] + Precompiles.addresses(of: run.fork)
                + run.content.authorizations.compactMap { $0.recoverAuthority() })
        var known = Touched(run.content.accessList)
        for _ in 0..<runsMax {
            let attempt = CallRun(run, accessList: known.entries)
            if let obstacle = try attempt.obstacle(gas: gas) {
                throw .obstacle(obstacle, gas: gas)
            }
            var tracer = AccessListTracer(after: known.entries, leavingOut: unlisted)
            let result = try attempt.run(gas: gas, tracer: &tracer)
            if tracer.touched == known {
                return Result(
                    accessList: known.entries, gasUsed: result.outcome.gasUsed,
                    failure: try attempt.failure(of: result, gas: gas))
            }
            known = tracer.touched
        }
        throw .unsettledAccessList(runs: runsMax)
    }

    /// Whom the call goes to; the new contract where it makes one.
    private var recipient: Address {
        run.content.to ?? createAddress(sender: run.request.from, nonce: run.content.nonce)
    }
}

/// Accounts and slots.
private struct Touched: Equatable {
    private var slots: [Address: Set<UInt256>] = [:]

    init(_ entries: [AccessListEntry]) {
        for entry in entries { slots[entry.address, default: []].formUnion(entry.storageKeys.map { UInt256($0) }) }
    }

    mutating func insert(_ address: Address) {
        if slots[address] == nil { slots[address] = [] }
    }

    mutating func insert(_ slot: UInt256, of address: Address) {
        slots[address, default: []].insert(slot)
    }

    /// In ascending order, so that one question has one answer.
    var entries: [AccessListEntry] {
        slots.sorted { $0.key < $1.key }.map { address, slots in
            AccessListEntry(address: address, storageKeys: slots.sorted().map(\.hash))
        }
    }
}

/// Writes down what opcodes access that would cost less had the transaction named it.
private struct AccessListTracer: Tracer {
    private(set) var touched: Touched
    /// Accessed from the start: not worth a place in the list.
    private let unlisted: Set<Address>

    init(after entries: [AccessListEntry], leavingOut unlisted: Set<Address>) {
        touched = Touched(entries)
        self.unlisted = unlisted
    }

    mutating func begin(_ call: TracedCall) {}

    mutating func step(_ step: borrowing TracedStep) {
        switch step.opcode {
        // SLOAD, SSTORE
        case 0x54, 0x55:
            if let slot = step.stackWord(0) { touched.insert(slot, of: step.address) }
        // BALANCE, EXTCODESIZE, EXTCODECOPY, EXTCODEHASH, SELFDESTRUCT
        case 0x31, 0x3b, 0x3c, 0x3f, 0xff: insert(step.stackWord(0))
        // CALL, CALLCODE, DELEGATECALL, STATICCALL
        case 0xf1, 0xf2, 0xf4, 0xfa:
            if step.stackCount >= 5 { insert(step.stackWord(1)) }
        default: break
        }
    }

    mutating func end(_ result: TracedResult) {}

    private mutating func insert(_ word: UInt256?) {
        guard let address = word.map({ Address(lastBytesOf: $0.hash) }), !unlisted.contains(address) else { return }
        touched.insert(address)
    }
}
