package import Chain
package import Primitives

/// The latest override that blocks have applied to each target, such as one account's balance.
///
/// An override that arrives after a later one for its target was sealed is void, because it would overwrite that one.
package struct SealedOverrides: Sendable {
    private enum Target: Hashable, Sendable {
        case balance(Address)
        case nonce(Address)
        case code(Address)
        case storage(Address, slot: UInt256)
        case miningMode, clock, timestampInterval, baseFee, gasLimit, coinbase, prevRandao, beaconRoot
    }

    private struct Write: Hashable, Sendable {
        let target: Target
        /// Two additions have the same result in either order.
        let isAddition: Bool
    }

    private var latest: [Write: (id: UInt64, height: Height)] = [:]

    package init() {}

    package mutating func add(_ overrides: [Override], at height: Height) {
        for entry in overrides {
            guard let write = Self.write(of: entry.change), entry.id > latest[write]?.id ?? 0 else { continue }
            latest[write] = (entry.id, height)
        }
    }

    /// - Parameter height: A head at which the override was pending. The blocks up to it do not count, so that a node
    ///   whose clock was ahead cannot void the requests that follow its own.
    package func supersedes(_ entry: Override, pendingAt height: Height) -> Bool {
        hasLater(than: entry, isAddition: false, above: height) || overtakes(entry, pendingAt: height)
    }

    /// Whether the entry sets a value, and is void only because of a later addition to that value.
    func overtakes(_ entry: Override, pendingAt height: Height) -> Bool {
        Self.write(of: entry.change)?.isAddition == false && hasLater(than: entry, isAddition: true, above: height)
            && !hasLater(than: entry, isAddition: false, above: height)
    }

    var isEmpty: Bool { latest.isEmpty }

    /// Adds only the additions, as if a block above every head had applied them.
    mutating func add(additionsAmong overrides: [Override]) {
        add(overrides.filter { Self.write(of: $0.change)?.isAddition == true }, at: .max)
    }

    private func hasLater(than entry: Override, isAddition: Bool, above height: Height) -> Bool {
        guard let target = Self.write(of: entry.change)?.target,
            let other = latest[Write(target: target, isAddition: isAddition)]
        else { return false }
        return other.id > entry.id && other.height > height
    }

    mutating func forget(through height: Height) { latest = latest.filter { $0.value.height > height } }

    /// Nil if it overwrites nothing.
    private static func write(of change: Override.Change) -> Write? {
        let target: Target
        switch change {
        case .mine, .timeIncrease(seconds: 0): return nil
        case .addedBalance(let address, _): return Write(target: .balance(address), isAddition: true)
        case .timeIncrease: return Write(target: .clock, isAddition: true)
        case .balance(let address, _): target = .balance(address)
        case .nonce(let address, _): target = .nonce(address)
        case .code(let address, _): target = .code(address)
        case .storage(let address, let slot, _): target = .storage(address, slot: slot)
        case .miningMode: target = .miningMode
        case .clockOffset, .timestamp: target = .clock
        case .timestampInterval: target = .timestampInterval
        case .baseFee: target = .baseFee
        case .gasLimit: target = .gasLimit
        case .coinbase: target = .coinbase
        case .prevRandao: target = .prevRandao
        case .beaconRoot: target = .beaconRoot
        }
        return Write(target: target, isAddition: false)
    }
}
