import Chain
import EVM
public import Primitives

/// The rules of a header by itself and against its parent (Yellow Paper, section 4.3.4, as changed by EIP-1559,
/// EIP-3675, EIP-4844 and EIP-7918).
///
/// - Throws: The first rule that it breaks.
public func checkHeader(
    _ header: EthereumHeader, after parent: EthereumHeader, under rules: EthereumRules
) throws(EthereumFault) {
    let phase = rules.phase(of: header)
    try require(.parentHash, header.parentHash, is: parent.hash)
    let (number, overflow) = parent.number.addingReportingOverflow(1)
    try require(.number, !overflow && header.number == number, expected: "\(number)", found: "\(header.number)")
    try require(
        .timestamp, header.timestamp > parent.timestamp, expected: "above \(parent.timestamp)",
        found: "\(header.timestamp)")
    try checkGas(header, after: parent)
    try require(
        .extraData, header.extraData.count <= EthereumRules.extraDataBytesMax,
        expected: "at most \(EthereumRules.extraDataBytesMax) bytes", found: "\(header.extraData.count)")
    try require(.difficulty, header.difficulty, is: 0)
    try require(.nonce, header.nonce, is: 0)
    try require(.ommersHash, header.ommersHash, is: Header.emptyOmmersHash)
    try checkForkFields(header, phase)
    try require(.excessBlobGas, header.excessBlobGas ?? 0, is: excessBlobGas(after: parent, under: phase))
}

/// The same for a block from before Cancun, or of a permissioned network: what is left of the rules where neither proof
/// of work nor seals are looked at.
///
/// - Parameter parentHash: The parent's, as its network computes it.
func checkEarlyHeader(
    _ header: EthereumHeader, after parent: EthereumHeader, hash parentHash: Hash32, under rules: EthereumRules
) throws(EthereumFault) {
    try require(.parentHash, header.parentHash, is: parentHash)
    try require(
        .number, header.number == parent.number + 1, expected: "\(parent.number + 1)", found: "\(header.number)")
    let permissioned = rules.permissioned?[header]
    // Where known validators seal, several blocks may come in one second.
    let earliest = permissioned == nil ? parent.timestamp &+ 1 : parent.timestamp
    try require(
        .timestamp, header.timestamp >= earliest, expected: "at least \(earliest)", found: "\(header.timestamp)")
    try checkGasUsed(header)
    if permissioned?.paysMiningRewards == false {
        try require(.ommersHash, header.ommersHash, is: Header.emptyOmmersHash)
    }
    // The rules that some clients do not enforce come last, so that breaking one hides no other fault.
    try checkEarlyGasLimit(header, after: parent, under: rules)
    guard rules.phase(of: header).fork >= .london else { return }
    switch permissioned?.baseFee ?? .market {
    case .market: try require(.baseFee, header.baseFee, is: rules.baseFee(after: parent))
    case .fixed(let fee): try require(.baseFee, header.baseFee, is: fee)
    case .chosen: break
    }
}

private func checkGas(_ header: EthereumHeader, after parent: EthereumHeader) throws(EthereumFault) {
    try checkGasLimit(header, near: parent.gasLimit)
    try checkGasUsed(header)
    try require(.baseFee, header.baseFee, is: baseFee(after: parent))
}

private func checkEarlyGasLimit(
    _ header: EthereumHeader, after parent: EthereumHeader, under rules: EthereumRules
) throws(EthereumFault) {
    let permissioned = rules.permissioned?[header]
    if let floor = permissioned?.gasLimitFloor, parent.gasLimit < header.gasLimit, header.gasLimit <= floor { return }
    // A client that does not check the limit also runs a genesis that starts above the maximum.
    if permissioned?.unenforced.contains(.gasLimit) == true, parent.gasLimit > EthereumRules.gasLimitMax,
        isNear(header.gasLimit, parent.gasLimit)
    {
        return
    }
    let isFirstOfLondon =
        header.baseFeePerGas != nil && (parent.baseFeePerGas == nil || rules.beginsLondon(after: parent))
    guard isFirstOfLondon else { return try checkGasLimit(header, near: parent.gasLimit) }
    // EIP-1559 doubles the limit once. Permissioned networks do not always, nor does a chain whose block 1 is the first
    // with a base fee.
    if permissioned != nil || parent.number == 0, isNear(header.gasLimit, parent.gasLimit) {
        return try checkGasLimit(header, near: parent.gasLimit)
    }
    try checkGasLimit(header, near: min(parent.gasLimit, EthereumRules.gasLimitMax) * EthereumRules.elasticity)
}

private func isNear(_ limit: Gas, _ parentLimit: Gas) -> Bool {
    max(limit, parentLimit) - min(limit, parentLimit) < parentLimit / EthereumRules.gasLimitBoundDivisor
}

private func checkGasLimit(_ header: EthereumHeader, near limit: Gas) throws(EthereumFault) {
    try require(
        .gasLimit, isNear(header.gasLimit, limit),
        expected: "less than \(limit / EthereumRules.gasLimitBoundDivisor) from \(limit)", found: "\(header.gasLimit)")
    try require(
        .gasLimit, header.gasLimit >= EthereumRules.gasLimitMin, expected: "at least \(EthereumRules.gasLimitMin)",
        found: "\(header.gasLimit)")
    try require(
        .gasLimit, header.gasLimit <= EthereumRules.gasLimitMax, expected: "at most \(EthereumRules.gasLimitMax)",
        found: "\(header.gasLimit)")
}

private func checkGasUsed(_ header: EthereumHeader) throws(EthereumFault) {
    try require(
        .gasUsed, header.gasUsed <= header.gasLimit, expected: "at most \(header.gasLimit)", found: "\(header.gasUsed)")
}

/// Which of the fields at the header's end its fork has.
private func checkForkFields(_ header: EthereumHeader, _ phase: EthereumRules.Phase) throws(EthereumFault) {
    func require(_ name: String, _ isPresent: Bool, _ isExpected: Bool) throws(EthereumFault) {
        guard isPresent != isExpected else { return }
        throw EthereumFault(
            .forkFields, expected: "\(isExpected ? "a" : "no") field \(name) at \(phase.fork.rawValue)",
            found: isPresent ? "one" : "none")
    }
    try require("baseFeePerGas", header.baseFeePerGas != nil, true)
    try require("withdrawalsRoot", header.withdrawalsRoot != nil, true)
    try require("blobGasUsed", header.blobGasUsed != nil, true)
    try require("excessBlobGas", header.excessBlobGas != nil, true)
    try require("parentBeaconBlockRoot", header.parentBeaconBlockRoot != nil, true)
    try require("requestsHash", header.requestsHash != nil, phase.fork >= .prague)
    try require("blockAccessListHash", header.blockAccessListHash != nil, phase.fork >= .amsterdam)
    try require("slotNumber", header.slotNumber != nil, phase.fork >= .amsterdam)
}

/// The base fee of the child of `parent`, in wei per gas (EIP-1559). It stops at 2²⁵⁶ − 1.
public func baseFee(after parent: EthereumHeader) -> UInt256 {
    let target = parent.gasLimit / EthereumRules.elasticity
    guard target > 0, parent.gasUsed != target else { return parent.baseFee }
    let distance = parent.gasUsed > target ? parent.gasUsed - target : target - parent.gasUsed
    let change =
        parent.baseFee.saturatingTimes(distance) / UInt256(target) / EthereumRules.baseFeeChangeDenominator
    guard parent.gasUsed > target else { return parent.baseFee - change }
    let (sum, overflow) = parent.baseFee.addingReportingOverflow(max(change, 1))
    return overflow ? .max : sum
}
