public import ABI
package import Chain
package import EVM
package import Primitives
public import Validation

/// A native contract as it is written: its functions, each with its body, and its events. The rest follows.
package protocol SystemContract: Sendable {
    /// As clients see it: an identifier.
    static var name: String { get }
    static var address: Address { get }
    static var events: [ABIEvent] { get }
    /// Further events that it has under the amendments of this chain.
    var amendedEvents: [ABIEvent] { get }

    /// The functions, for whatever state they are to run on. The same ones in the same order at every call.
    func functions<State: StateReader>() -> [SystemFunction<State>]
}

extension SystemContract {
    package var amendedEvents: [ABIEvent] { [] }
}

extension ChainSpec {
    /// The names, addresses and ABIs of the chain's native contracts, in ascending order of address.
    public var interfaces: [ContractInterface] {
        natives.addresses.compactMap { (natives[$0] as? any DescribedContract)?.interface }
    }
}

/// A native contract that says what it offers.
protocol DescribedContract: NativeContract {
    var interface: ContractInterface { get }
    var readsAllHeaderForms: Bool { get set }
}

extension FeatureContract {
    /// The contract as it runs on a chain with these rules.
    package func contract(under rules: ChainRules) -> any NativeContract {
        guard var described = contract as? any DescribedContract else { return contract }
        described.readsAllHeaderForms = rules.contractsReadAllHeaderForms
        return described
    }
}

/// A system contract on the EVM's hook: finds the function by the selector, and carries journal and gas to it.
struct DeployedContract<Contract: SystemContract>: DescribedContract {
    let interface: ContractInterface
    var readsAllHeaderForms: Bool = true
    private let contract: Contract
    /// In ascending order of selector, with the function's place.
    private let entries: [(selector: UInt32, position: Int)]

    /// By the type of their state. Every block calls some, and making the list takes longer than the call.
    private let lists: Memo<ObjectIdentifier, FunctionList> = Memo(generationMax: 32)

    /// `@unchecked`: the functions hold nothing but their contract, which is `Sendable`.
    private struct FunctionList: @unchecked Sendable {
        let functions: Any
    }

    init(_ contract: Contract) {
        self.contract = contract
        let functions = declarations(of: contract)
        interface = ContractInterface(
            name: Contract.name, address: Contract.address, functions: functions,
            events: Contract.events + contract.amendedEvents)
        entries = functions.enumerated().map { (selector: $0.element.selector, position: $0.offset) }
            .sorted { $0.selector < $1.selector }
    }

    func price(ofInput byteCount: Int) -> Gas {
        SystemGas.dispatch + SystemGas.words(byteCount)
    }

    func run<State: StateReader>(
        _ call: NativeCall, in journal: inout Journal<State>, gas: inout GasMeter
    ) throws(NativeFailure<State.Failure>) -> Bytes {
        // The call owns the journal while it runs, and gives it back however it ends.
        var system = SystemCall(call, of: Contract.name, journal: journal, gas: gas)
        let result: Result<Bytes, NativeFailure<State.Failure>> = HeaderForm.decoding(all: readsAllHeaderForms) {
            Result { () throws(NativeFailure<State.Failure>) in try answer(call.input, in: &system) }
        }
        gas = system.gas
        journal = system.journal
        return try result.get()
    }

    private func answer<State: StateReader>(
        _ input: Bytes, in call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bytes {
        // By DELEGATECALL or CALLCODE it would run on the storage and the balance of its caller.
        try call.require(call.address == Contract.address, "it must be called at its own address")
        guard let selector = UInt32(selectorOf: input) else { throw call.reverted("the call names no function") }
        guard let position = position(of: selector) else {
            throw call.reverted("it has no function \(selector.selectorBytes.hex)")
        }
        let output = try functions()[position].answer(&call, input[4...])
        try call.charge(SystemGas.words(output.count))
        return output
    }

    private func functions<State: StateReader>() -> [SystemFunction<State>] {
        if let known = lists[ObjectIdentifier(State.self)]?.functions as? [SystemFunction<State>] { return known }
        let functions: [SystemFunction<State>] = contract.functions()
        lists.keep(FunctionList(functions: functions), for: ObjectIdentifier(State.self))
        return functions
    }

    private func position(of selector: UInt32) -> Int? {
        var range = entries.indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            if entries[middle].selector == selector { return entries[middle].position }
            range =
                entries[middle].selector < selector ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return nil
    }
}

/// Not optimized: the compiler would make a second copy of every contract, for a state that nothing runs on.
@_optimize(none)
private func declarations(of contract: any SystemContract) -> [ABIFunction] {
    (contract.functions() as [SystemFunction<NoState>]).map(\.declaration)
}

/// The state of functions that are only listed. There is none.
private enum NoState: StateReader {
    func account(_ address: Address) throws(Never) -> Account? { switch self {} }
    func storage(_ address: Address, _ slot: UInt256) throws(Never) -> UInt256 { switch self {} }
    func code(_ hash: Hash32) throws(Never) -> Bytes { switch self {} }
    func hasStorage(_ address: Address) throws(Never) -> Bool { switch self {} }
    func blockHash(_ number: Height) throws(Never) -> Hash32 { switch self {} }
}
