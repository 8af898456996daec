import Chain
import EVM
import NativeCalls
import Primitives
import Validation

/// The states of a frozen chain and of its descendants, each after its last final block.
struct ProvenLine {
    let line: [UInt64]
    let states: [WitnessLedger]

    /// Reading one word from a witness.
    static let wordGas: Gas = 500

    var id: UInt64 { line[line.count - 1] }
    var state: WitnessLedger { states[states.count - 1] }
    /// - Precondition: The last chain is not the frozen one.
    var parentState: WitnessLedger { states[states.count - 2] }
}

extension SystemCall {
    mutating func proven<Value>(_ read: () throws(StateGap) -> Value) throws(Failure) -> Value {
        try charge(ProvenLine.wordGas)
        do { return try read() } catch { throw reverted("the witness is incomplete: \(error)") }
    }

    /// A word of another chain's mailbox.
    mutating func provenWord(_ slot: UInt256, in state: WitnessLedger) throws(Failure) -> UInt256 {
        try proven { () throws(StateGap) in try state.storage(Mailbox.address, slot) }
    }

    /// Whether an account of another chain has code, which may be an EIP-7702 delegation.
    mutating func isContract(_ account: Address, in state: WitnessLedger) throws(Failure) -> Bool {
        try proven { () throws(StateGap) in try state.account(account)?.hasCode ?? false }
    }
}
