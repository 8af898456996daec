import Chain
import EVM
import EthereumChain
import Primitives
import Validation

/// The cases of one transaction test: bytes that each fork takes, with hash, sender and intrinsic gas, or refuses
/// without any state.
func transactionCases(_ id: String, _ entry: FixtureObject) throws -> [ConformanceCase] {
    try entry.object("result").sorted { $0.key < $1.key }.map { name, value in
        guard let result = value as? FixtureObject else { throw FixtureError("result.\(name) is no object") }
        return ConformanceCase(id: "\(id) [\(name)]") { _ throws in
            guard let fork = namedFork(name) else { return .notApplicable("fork \(name)") }
            return try compareTransaction(entry, result, fork: fork.fork)
        }
    }
}

private func compareTransaction(
    _ entry: FixtureObject, _ result: FixtureObject, fork: Fork
) throws -> CaseOutcome {
    let rules = TransactionRules(chainID: 1, fork: fork, policy: .ethereum(fork))
    let exception = result["exception"] as? String
    do {
        let transaction = try Transaction(envelope: entry.bytes("txbytes"))
        let sender = try rules.sender(of: transaction, at: 0)
        // Gas that no balance can pay is refused without looking at one.
        let cost = transaction.maxFeePerGas.multipliedReportingOverflow(by: UInt256(transaction.gasLimit))
        guard !cost.overflow else {
            return exception == nil ? .failed("expected that it is accepted, refused: its cost") : .passed
        }
        if let exception { return .failed("expected \(exception), accepted") }
        var lines: [String] = []
        func compare<Value: Equatable>(_ name: String, _ found: Value, _ expected: Value) {
            if found != expected { lines.append("\(name): expected \(expected), found \(found)") }
        }
        try compare("hash", transaction.hash, result.hash("hash"))
        try compare("sender", sender, result.address("sender"))
        if result["intrinsicGas"] != nil {
            // Upstream gives the least gas limit that is valid.
            let least: Gas = max(
                transaction.intrinsicGas(at: fork, from: sender), transaction.floorGas(at: fork, from: sender))
            try compare("intrinsic gas", least, result.number("intrinsicGas"))
        }
        return lines.isEmpty ? .passed : .failed(lines.joined(separator: "\n"))
    } catch let error as TransactionError {
        return exception == nil ? .failed("expected that it is accepted, refused: \(error)") : .passed
    } catch let fault as BlockFault {
        return exception == nil ? .failed("expected that it is accepted, refused: \(fault)") : .passed
    }
}
