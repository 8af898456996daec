import ChainAccess
import OffChain
package import Primitives

/// Lets a wallet that creates its own store tell its first start from the loss of that store.
///
/// Receiving a coin leaves no trace of the wallet on chain. So before it takes any, it deploys a contract of one byte at
/// an address that depends on its account. If a new store finds that contract, there has been an earlier store.
package struct WalletRegistration: Sendable {
    /// What a host writes into a store that is either the first one or replaces a lost one.
    package static let undecidedRecord: (key: Bytes, value: Bytes?) = (key, false.rlp)

    private static let key: Bytes = [PlasmaTable.isFirstStore.rawValue]
    /// PUSH1 1, PUSH1 0, RETURN.
    private static let constructor: Bytes = [0x60, 0x01, 0x60, 0x00, 0xf3]

    let call: ContractCall
    private(set) var isOnChain: Bool = false
    private let address: Address
    private var isFirstStore: Bool

    /// Nil if the store was created together with the wallet's configuration.
    init?(of account: Address, _ contract: PlasmaContract, records: any DurableRecords) throws(RecordFailure) {
        guard let isFirstStore: Bool = try records.value(at: Self.key) else { return nil }
        let code: Bytes = Self.constructor + contract.address.bytes + account.bytes
        (call, address) = (contract.proxy.call(deploying: code), contract.proxy.address(of: code))
        self.isFirstStore = isFirstStore
    }

    mutating func noteRollback() { isOnChain = false }

    /// The result is stored before `call` is sent, so a wallet that restarts recognizes its own registration.
    ///
    /// - Returns: Whether it has found that an earlier store was lost.
    mutating func detectLoss(on chain: some ChainView, records: any DurableRecords) async throws -> Bool {
        guard !isOnChain else { return false }
        isOnChain = try await !chain.code(of: address, at: .latest).isEmpty
        guard !isFirstStore else { return false }
        try records.commit(isOnChain ? [plasmaLossRecord, (Self.key, nil)] : [(Self.key, true.rlp)])
        isFirstStore = !isOnChain
        return isOnChain
    }
}
