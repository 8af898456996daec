package import ABI
import Crypto
package import EVM
package import NativeCalls
package import Primitives

/// A state in memory that counts what is read, and can refuse to be.
package struct PlainState: StateReader {
    package struct Unreadable: Error, Equatable {
        package init() {}
    }

    package var accounts: [Address: Account] = [:]
    package var words: [Address: [UInt256: UInt256]] = [:]
    package var codes: [Hash32: Bytes] = [:]
    package var isUnreadable = false

    package init() {}

    package func account(_ address: Address) throws(Unreadable) -> Account? {
        if isUnreadable { throw Unreadable() }
        return accounts[address]
    }

    package func storage(_ address: Address, _ slot: UInt256) throws(Unreadable) -> UInt256 {
        if isUnreadable { throw Unreadable() }
        return words[address]?[slot] ?? 0
    }

    package func code(_ hash: Hash32) throws(Unreadable) -> Bytes {
        guard let code = codes[hash] else { throw Unreadable() }
        return code
    }

    package func hasStorage(_ address: Address) throws(Unreadable) -> Bool { words[address]?.isEmpty == false }
    package func blockHash(_ number: Height) throws(Unreadable) -> Hash32 { .zero }

    package mutating func put(_ address: Address, balance: UInt256 = 0, code: Bytes = []) {
        accounts[address] = Account(
            balance: balance, codeHash: code.isEmpty ? Account.emptyCodeHash : keccak256(code))
        codes[keccak256(code)] = code
    }
}

/// A contract that does whatever a contract can do, one thing a function.
package struct Notebook: SystemContract {
    package static let name = "Notebook"
    package static let address = Address(lastBytesOf: keccak256([1]))
    package static let events = [noted.declaration]

    package static let noted = ContractEvent<Address, String, UInt256, Bytes>(
        "Noted", .indexed("author"), .indexed("title"), .plain("page"), .plain("text"))

    package init() {}

    package func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(NotebookABI.read, body: read),
            SystemFunction(NotebookABI.write, body: write),
            SystemFunction(NotebookABI.writeInView) { call, slot throws(NativeFailure<State.Failure>) in
                try call.setStorage(slot, to: 1)
            },
            SystemFunction(NotebookABI.writeAndFail, body: writeAndFail),
            SystemFunction(NotebookABI.note, body: note),
            SystemFunction(NotebookABI.deposit, body: deposit),
            SystemFunction(NotebookABI.pay, body: pay),
        ]
    }

    private func read<State: StateReader>(
        _ call: inout SystemCall<State>, slot: UInt256
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        try call.storage(slot)
    }

    private func write<State: StateReader>(
        _ call: inout SystemCall<State>, slot: UInt256, words: [UInt256]
    ) throws(NativeFailure<State.Failure>) {
        for word in words { try call.setStorage(slot, to: word) }
    }

    private func writeAndFail<State: StateReader>(
        _ call: inout SystemCall<State>, slot: UInt256
    ) throws(NativeFailure<State.Failure>) {
        try call.setStorage(slot, to: 1)
        try call.emit(Notebook.noted, call.caller, "lost", 0, [])
        throw call.reverted("on purpose")
    }

    private func note<State: StateReader>(
        _ call: inout SystemCall<State>, title: String, page: UInt256, text: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try call.emit(Notebook.noted, call.caller, title, page, text)
    }

    private func deposit<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (UInt256, Bool) {
        let balance = try call.balance(of: call.address)
        return (balance, balance == call.value)
    }

    private func pay<State: StateReader>(
        _ call: inout SystemCall<State>, recipient: Address, amount: UInt256
    ) throws(NativeFailure<State.Failure>) {
        try call.transfer(amount, to: recipient)
    }

    package static let natives = NativeContracts([address: FeatureContract(Notebook()).contract])
    package static let someone = Address(Bytes(repeating: 0xaa, count: 20))

    /// The data of a call.
    package static func data(_ signature: String, _ values: [ABIValue] = []) -> Bytes {
        encodedCall(signature, values)
    }
}

extension BlockEnvironment {
    package static let sample = BlockEnvironment(
        chainID: 1, number: 7, timestamp: 1_700_000_000, beneficiary: .zero, gasLimit: 60_000_000,
        baseFeePerGas: 1, prevRandao: .zero)
}

/// How a call ended, with what it cost.
package struct Ending: Equatable {
    package var status: Outcome.Status
    package var gasUsed: Gas
    package var output: Bytes

    package init(status: Outcome.Status, gasUsed: Gas, output: Bytes) {
        (self.status, self.gasUsed, self.output) = (status, gasUsed, output)
    }
}

extension Journal<PlainState> {
    /// Calls a contract as an outermost call.
    package mutating func call(
        _ target: Address, _ data: Bytes, from caller: Address = Notebook.someone, value: UInt256 = 0,
        gas: Gas = 1_000_000, isStatic: Bool = false, natives: NativeContracts = Notebook.natives,
        height: UInt64? = nil
    ) throws -> Ending {
        let machine = Machine()
        var block = BlockEnvironment.sample
        // One a second.
        if let height { (block.number, block.timestamp) = (height, block.timestamp + height) }
        let outcome = try run(
            CallMessage(
                caller: caller, target: .call(target), value: value, input: data, gas: gas, isStatic: isStatic),
            in: Environment(block: block, origin: caller, natives: natives), on: machine)
        return Ending(status: outcome.status, gasUsed: gas - outcome.gasLeft, output: machine.output)
    }
}

extension Ending {
    /// Why a call has reverted; nil where it has not.
    package var reason: String? {
        guard status == .reverted, case .message(let text) = RevertReason(output) else { return nil }
        return text
    }
}

private enum NotebookABI {
    static let read = ABIMethod<UInt256, UInt256>.view("read", "slot", returns: "word")
    static let write = ABIMethod<(UInt256, [UInt256]), Void>.nonpayable("write", "slot", "words")
    static let writeInView = ABIMethod<UInt256, Void>.view("writeInView", "slot")
    static let writeAndFail = ABIMethod<UInt256, Void>.nonpayable("writeAndFail", "slot")
    static let note = ABIMethod<(String, UInt256, Bytes), Void>.nonpayable("note", "title", "page", "text")
    static let deposit = ABIMethod<Void, (UInt256, Bool)>.payable("deposit", returns: "balance", "isFirst")
    static let pay = ABIMethod<(Address, UInt256), Void>.nonpayable("pay", "recipient", "amount")
}
