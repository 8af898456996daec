import Chain
public import EVM
public import Primitives
public import Validation

/// Asks the contract of a permissioned network who may seal the block after `parent`.
///
/// - Parameter ledger: The state after `parent`.
/// - Throws: `.invalid` where there is no such contract, or it names nobody.
public func validators<Ledger: LedgerReader>(
    namedBy contract: Address, after parent: EthereumHeader, reading ledger: Ledger, under rules: EthereumRules,
    machine: Machine = Machine()
) throws(EthereumFailure<Ledger.Failure>) -> [Address] {
    let environment = BlockEnvironment(parent, under: rules)
    var journal = Journal(ledger, fork: environment.fork)
    let outcome: SystemCallOutcome
    do throws(Ledger.Failure) {
        outcome = try journal.callFromSystem(contract, getValidators, in: environment, on: machine)
    } catch {
        throw .unreadable(error)
    }
    guard case .returned(let data) = outcome, let validators = addresses(data), !validators.isEmpty else {
        let found =
            switch outcome {
            case .absent: "no contract"
            case .failed: "a failed call"
            case .returned(let data): "\(data.count.counted("byte")) that name no validator"
            }
        throw .invalid(EthereumFault(.systemCall, expected: "a list of validators from \(contract)", found: found))
    }
    return validators
}

/// The selector of `getValidators()`.
private let getValidators: Bytes = [0xb7, 0xab, 0x4d, 0xb5]

/// An `address[]` as Solidity returns it: where it begins, its length, its elements, a word each.
private func addresses(_ data: Bytes) -> [Address]? {
    func word(_ position: Int) -> UInt256? {
        position + 32 <= data.count ? UInt256(bigEndian: data[position..<position + 32]) : nil
    }
    guard let start = word(0)?.asUInt64, start <= UInt64(data.count), let count = word(Int(start))?.asUInt64,
        count <= UInt64(data.count / 32)
    else { return nil }
    var addresses: [Address] = []
    for index in 0..<Int(count) {
        let position = Int(start) + 32 * (index + 1)
        guard position + 32 <= data.count else { return nil }
        addresses.append(Address(Bytes(data[position + 12..<position + 32])))
    }
    return addresses
}
