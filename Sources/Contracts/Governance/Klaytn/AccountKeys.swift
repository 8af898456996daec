import ABI
import Chain
import EVM
import NativeCalls
import Primitives

/// Keeps the keys of accounts that have changed theirs. Only account updates write here; contracts may read.
struct AccountKeys: SystemContract {
    static let name = "AccountKeys"
    static let address = SystemAddress.accountKeys
    static let events: [ABIEvent] = []

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [SystemFunction(AccountKeysABI.keyOf, body: key)]
    }

    private func key<State: StateReader>(
        _ call: inout SystemCall<State>, _ account: Address
    ) throws(NativeFailure<State.Failure>) -> Bytes {
        try StoredKey(of: account) { (slot) throws(NativeFailure<State.Failure>) in try call.storage(slot) }.key
            .encoding
    }
}
