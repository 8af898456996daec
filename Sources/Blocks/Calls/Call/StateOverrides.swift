import Chain
import Crypto
import EVM
public import Primitives

/// What a caller wants supposed about accounts while a call runs.
public struct StateOverrides: Sendable {
    /// What is supposed about one account; what is nil stays as it is.
    public struct AccountOverride: Sendable {
        let address: Address
        let nonce: UInt64?
        let balance: UInt256?
        let code: Bytes?
        /// All that the storage holds.
        let state: [Word]?
        /// What some slots hold; the others keep what they have.
        let stateDiff: [Word]?
        /// Where the precompiled contract of this address shall be found instead.
        let movePrecompileTo: Address?

        public init(
            _ address: Address, nonce: UInt64? = nil, balance: UInt256? = nil, code: Bytes? = nil,
            state: [Word]? = nil, stateDiff: [Word]? = nil, movePrecompileTo: Address? = nil
        ) {
            (self.address, self.nonce, self.balance, self.code) = (address, nonce, balance, code)
            (self.state, self.stateDiff, self.movePrecompileTo) = (state, stateDiff, movePrecompileTo)
        }
    }

    public struct Word: Sendable {
        let slot: UInt256
        let value: UInt256

        public init(slot: UInt256, value: UInt256) {
            (self.slot, self.value) = (slot, value)
        }
    }

    /// Sorted by address. If several precompiles move to one address, the last of them answers there.
    let accounts: [AccountOverride]
    private var conventions: SimulationConventions = .geth

    public static let none = StateOverrides([])

    /// - Parameter accounts: Each address once.
    public init(_ accounts: [AccountOverride]) {
        self.accounts = accounts.sorted { $0.address < $1.address }
    }

    /// The same overrides, with that implementation's rules for precompiles.
    public func following(_ conventions: SimulationConventions) -> StateOverrides {
        var overrides: StateOverrides = self
        overrides.conventions = conventions
        return overrides
    }
}

extension StateOverrides.AccountOverride {
    /// Whether anything is supposed of the account itself; then there is one.
    fileprivate var makesAccount: Bool {
        nonce != nil || balance != nil || code != nil || state != nil || stateDiff?.isEmpty == false
    }
}

// MARK: Putting them into effect

extension StateOverrides {
    /// Supposes all of it in `state`.
    ///
    /// - Parameter natives: Loses those whose code is replaced.
    /// - Returns: Where precompiled contracts are found then. In geth, any override of a precompile's account
    ///   disables it. In anvil, only new code or a move does.
    func apply(
        to state: CallState, at fork: Fork, natives: inout NativeContracts
    ) throws(CallError) -> PrecompileMoves {
        var moves = PrecompileMoves.none
        guard !accounts.isEmpty else { return moves }
        let precompiles = Set(Precompiles.addresses(of: fork))
        let named = Set(accounts.map(\.address))
        for override in accounts {
            let address = override.address
            if let destination = override.movePrecompileTo {
                guard precompiles.contains(address) else { throw .noPrecompile(address) }
                guard conventions == .geth || destination != address else {
                    throw .simulation(.precompileMovedToItself(address))
                }
                guard !named.contains(destination) else {
                    throw .taken(destination)
                }
                moves.move(address, to: destination)
            }
            if precompiles.contains(address), conventions == .geth || override.code != nil { moves.vacate(address) }
            try override.apply(to: state, natives: &natives)
        }
        return moves
    }
}

extension StateOverrides.AccountOverride {
    fileprivate func apply(to state: CallState, natives: inout NativeContracts) throws(CallError) {
        guard self.state == nil || stateDiff == nil else { throw .ambiguousStorage(address) }
        if code != nil { natives = natives.without(address) }
        guard makesAccount else { return }
        var account = try reading { () throws(CallState.Failure) in try state.account(address) } ?? Account()
        if let nonce { account.nonce = nonce }
        if let balance { account.balance = balance }
        if let code {
            account.codeHash = code.isEmpty ? Account.emptyCodeHash : keccak256(code)
            state.suppose(code, hash: account.codeHash)
        }
        state.suppose(account, at: address)
        if let words = self.state {
            state.clearStorage(of: address)
            for word in words { state.suppose(word.value, in: word.slot, of: address) }
        }
        for word in stateDiff ?? [] { state.suppose(word.value, in: word.slot, of: address) }
    }
}
