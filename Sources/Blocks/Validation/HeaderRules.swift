public import Chain
import Crypto
public import Primitives

/// The rules that a header must keep by itself, given its extension and those who may propose it.
///
/// - Parameters:
///   - committee: The committee of the header's height.
///   - council: The council that seals the header's height.
///   - chain: Says whether members of the council may come and go.
/// - Throws: `extraData`, `baseFee`, `fixedFields`, `nextCouncil`, `timestamp`, `gasUsed`, `overrides` or `proposer`.
public func checkHeader(
    _ header: Header, _ blockExtension: BlockExtension, committee: Committee, council: Council, round: RoundBound,
    on chain: ChainSpec
) throws(BlockFault) {
    try require(
        .extraData, header.extraData == blockExtension.hash.bytes, expected: "\(blockExtension.hash)",
        found: header.extraData.hex)
    try checkForm(of: header, under: chain.rules)
    try checkFixedFields(header, blockExtension, under: chain.rules)
    try checkNextCouncil(blockExtension, after: council, on: chain)
    try require(
        .timestamp, header.timestamp == blockExtension.timestampMilliseconds / 1_000,
        expected: "\(blockExtension.timestampMilliseconds / 1_000) s, the timestamp in the header extension",
        found: "\(header.timestamp) s")
    try require(
        .gasUsed, header.gasUsed <= header.gasLimit, expected: "at most \(header.gasLimit.grouped)",
        found: header.gasUsed.grouped)
    try checkCheats(blockExtension.cheats, under: chain.rules)
    if let coinbase = blockExtension.cheats.coinbase { return try require(.proposer, header.beneficiary, is: coinbase) }
    try checkProposer(header, committee: committee, round: round)
}

/// A block names the council that seals it, and all members of the next one where that is another. Whether the state says
/// so is seen when the block is executed.
private func checkNextCouncil(
    _ blockExtension: BlockExtension, after council: Council, on chain: ChainSpec
) throws(BlockFault) {
    try require(.nextCouncil, blockExtension.councilHash, is: council.hash)
    guard let next = blockExtension.nextCouncil else { return }
    try require(
        .nextCouncil, chain.succession != nil && next != council,
        expected: "only the hash of the unchanged council, \(council.hash)",
        found: "the full validator list of \(next.hash)")
}

/// The rules between a header and its parent.
///
/// - Parameter chain: What it is above the parent.
/// - Throws: `parentHash`, `number`, `nextCouncil`, `overrides`, `timestamp`, `gasLimit`, `baseFee`,
///   `fixedFields` or `rulesVersion`.
public func checkHeader(
    _ header: Header, _ blockExtension: BlockExtension, after parent: Header, _ parentExtension: BlockExtension,
    parentHash: Hash32, on chain: ChainSpec
) throws(BlockFault) {
    try require(.parentHash, header.parentHash, is: parentHash)
    let (number, overflow) = parent.number.addingReportingOverflow(parentExtension.runLength + 1)
    try require(.number, header.number == number && !overflow, expected: "\(number)", found: "\(header.number)")
    let council = chain.eras.recovery(beginningAt: header.number)?.council.hash ?? parentExtension.nextCouncilHash
    try require(.nextCouncil, blockExtension.councilHash, is: council)
    try checkCheats(blockExtension.cheats, after: parentExtension.cheats)
    try checkTimestamp(of: blockExtension, after: parentExtension, under: chain.rules)
    let overridden = blockExtension.cheats.settings
    if let gasLimit = overridden.gasLimit {
        try require(.gasLimit, header.gasLimit, is: gasLimit)
    } else if let gasLimit = chain.gas.gasLimit {
        try require(
            .gasLimit, header.gasLimit == gasLimit, expected: "\(gasLimit.grouped), as voted by the council",
            found: header.gasLimit.grouped)
    } else if chain.rules.hasBoundedBlocks {
        // Otherwise colluding proposers could lower it until no claim against them fits into a block.
        try require(.gasLimit, header.gasLimit, is: parent.gasLimit)
    } else {
        try checkGasLimit(header, after: parent, under: chain.rules)
    }
    try require(.baseFee, header.baseFeePerGas, is: overridden.baseFee ?? chain.baseFee(after: parent))
    if chain.rules.blobs != nil {
        let excess: Gas = chain.rules.excessBlobGas(after: parent, runLength: parentExtension.runLength)
        try require(
            .fixedFields, header.excessBlobGas == excess, expected: "excessBlobGas \(excess.grouped)",
            found: header.excessBlobGas.grouped)
    }
    let (next, inForce) = (blockExtension.rulesVersion, parentExtension.rulesVersion)
    try require(
        .rulesVersion, next ?? 0 >= inForce ?? 0 && next.map { $0 > chain.genesis.rules.version } ?? true,
        expected: "at least version \(inForce ?? chain.genesis.rules.version) of the rules",
        found: "version \(next ?? chain.genesis.rules.version)")
}

private func checkTimestamp(
    of blockExtension: BlockExtension, after parent: BlockExtension, under rules: ChainRules
) throws(BlockFault) {
    let (time, before) = (blockExtension.timestampMilliseconds, parent.lastMilliseconds)
    try require(.timestamp, time > before, expected: "later than \(before) ms", found: "\(time) ms")
    if let due = parent.clock.due(after: before) {
        try require(.timestamp, time, is: due)
    } else if let due = blockExtension.cheats.dueMilliseconds(after: before, under: rules) {
        try require(.timestamp, time / 1_000, is: due / 1_000)
    }
}

/// Yellow Paper, section 4.3.4: the gas limit moves by less than one part in `gasLimitBoundDivisor`.
private func checkGasLimit(_ header: Header, after parent: Header, under rules: ChainRules) throws(BlockFault) {
    let bound = parent.gasLimit / rules.gasLimitBoundDivisor
    let change = header.gasLimit.distance(from: parent.gasLimit)
    try require(
        .gasLimit, change < bound || change == 0,
        expected: "a gas limit that differs from \(parent.gasLimit.grouped) by less than \(bound.grouped)",
        found: header.gasLimit.grouped)
    try require(
        .gasLimit, header.gasLimit >= rules.gasLimitMin || (change == 0 && rules.hasExtendedOverrides),
        expected: "at least \(rules.gasLimitMin.grouped)",
        found: header.gasLimit.grouped)
}

private func checkForm(of header: Header, under rules: ChainRules) throws(BlockFault) {
    let expected: HeaderForm = rules.headerForm
    let found: HeaderForm = header.form
    try require(
        expected == .istanbul && found == .london ? .baseFee : .fixedFields, found == expected,
        expected: "a header of \(expected.fieldCount) fields", found: "\(found.fieldCount) fields")
}

private func checkFixedFields(
    _ header: Header, _ blockExtension: BlockExtension, under rules: ChainRules
) throws(BlockFault) {
    let hasBlobs: Bool = rules.blobs != nil
    func demand<Value: Equatable>(_ name: String, _ found: Value, _ expected: Value) throws(BlockFault) {
        try require(.fixedFields, found == expected, expected: "\(name) \(expected)", found: "\(found)")
    }
    try demand("difficulty", header.difficulty, rules.difficulty(prevRandao: header.prevRandao))
    try demand("nonce", header.nonce, 0)
    try demand("ommersHash", header.ommersHash, Header.emptyOmmersHash)
    try demand("withdrawalsRoot", header.withdrawalsRoot, Header.emptyTrieRoot)
    if !hasBlobs || header.transactionsRoot == Header.emptyTrieRoot { try demand("blobGasUsed", header.blobGasUsed, 0) }
    try require(
        .fixedFields, header.blobGasUsed.isMultiple(of: GasSchedule.blob),
        expected: "a multiple of \(GasSchedule.blob.grouped) as blobGasUsed", found: header.blobGasUsed.grouped)
    if !hasBlobs { try demand("excessBlobGas", header.excessBlobGas, 0) }
    try demand(
        "parentBeaconBlockRoot", header.parentBeaconBlockRoot, blockExtension.cheats.settings.beaconRoot ?? .zero)
    try demand("requestsHash", header.requestsHash, Header.emptyRequestsHash)
    try demand("slotNumber", header.slotNumber ?? 0, rules.slotNumber(at: header.number) ?? 0)
    try demand(
        "prevRandao", header.prevRandao,
        blockExtension.cheats.settings.prevRandao ?? prevRandao(parentHash: header.parentHash, number: header.number))
    try demand(
        "extension version", blockExtension.version,
        blockExtension.expectedVersion)
}

/// The block pays the proposer of the round in which it was first proposed, and that round is not above the bound.
private func checkProposer(
    _ header: Header, committee: Committee, round: RoundBound
) throws(BlockFault) {
    let latest = round.round
    var first: UInt64 = 0
    if case .proposedFresh = round { first = latest }
    // Proposers rotate, so the rounds repeat themselves after one turn.
    let turns = min(latest - first, UInt64(committee.count - 1))
    var isProposer = false
    for turn in 0...turns {
        let proposer = committee.proposer(height: header.number, round: latest - turn)
        if proposer.rewardAddress == header.beneficiary { isProposer = true }
    }
    let expected = committee.proposer(height: header.number, round: latest).rewardAddress
    try require(
        .proposer, isProposer,
        expected: first == latest
            ? "beneficiary \(expected), for round \(latest)"
            : "beneficiary \(expected), for round \(latest), or the beneficiary of an earlier round",
        found: "\(header.beneficiary)")
}

/// What EIP-1559 makes of the base fee `fee`, in peb per gas, after a block that has used `gasUsed` of its `gasLimit`.
///
/// It stops at 2²⁵⁶ − 1, which only an absurd genesis can reach.
func baseFee(after fee: UInt256, gasUsed: Gas, gasLimit: Gas, under rules: ChainRules) -> UInt256 {
    let target = gasLimit / rules.elasticity
    guard target > 0, gasUsed != target else { return fee }
    let distance = UInt256(gasUsed.distance(from: target))
    let (product, overflow) = fee.multipliedReportingOverflow(by: distance)
    let change = (overflow ? .max : product) / UInt256(target) / UInt256(rules.baseFeeChangeDenominator)
    if gasUsed > target {
        let (sum, overflow) = fee.addingReportingOverflow(max(change, 1))
        return overflow ? .max : sum
    }
    return change > fee ? 0 : fee - change
}

/// What PREVRANDAO reads in a block (EIP-4399): keccak(parentHash ‖ number as eight bytes).
///
/// Nobody draws lots here and proposers must not choose it; so it is a fixed function that differs in every block.
/// Contracts must not take it for randomness: whoever seals the parent can compute it.
public func prevRandao(parentHash: Hash32, number: Height) -> Hash32 {
    keccak256(parentHash.bytes + (0..<8).map { UInt8(truncatingIfNeeded: number >> (56 - 8 * $0)) })
}

extension UInt64 {
    func distance(from other: UInt64) -> UInt64 {
        self > other ? self - other : other - self
    }
}
