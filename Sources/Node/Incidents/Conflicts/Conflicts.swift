import Chain
package import Primitives

/// How the nodes' branches differ: the result of `conflicts` and `testnet_conflicts` (docs/guides/double-spend.md).
package struct Conflicts: Sendable {
    package struct Branch: Sendable {
        package let nodes: [String]
        /// From the first height with two blocks on.
        package let blocks: [StoredBranch.Block]
        package let head: Height
        /// Those that no other branch has.
        package fileprivate(set) var transactions: [StoredBranch.Transaction] = []

        package init(nodes: [String], blocks: [StoredBranch.Block], head: Height) {
            (self.nodes, self.blocks, self.head) = (nodes, blocks, head)
        }
    }

    /// One nonce of one account that the branches have used for different transactions.
    package struct DoubleSpend: Sendable {
        package let from: Address
        package let nonce: UInt64
        /// One for each branch. Nil if a third branch has not used the nonce.
        package let transactions: [StoredBranch.Transaction?]
    }

    private struct Nonce: Hashable {
        let from: Address
        let value: UInt64
    }

    /// The first height with two blocks.
    package private(set) var height: Height?
    package private(set) var signedBoth: [String] = []
    /// Only one if a proof is all that is left of the other.
    package private(set) var branches: [Branch] = []
    package private(set) var doubleSpends: [DoubleSpend] = []
    /// One value for each branch.
    package var balances: [(account: Address, values: [UInt256])] = []
    /// The nodes that have not responded, or are in an earlier era. They may have another branch.
    package var unchecked: [String] = []
    /// False if a limit has cut the lists short.
    package var isComplete: Bool = true

    /// No fork.
    package init() {}

    /// - Parameters:
    ///   - convicted: The validators that a proof of the fork names, for lack of a second branch.
    ///   - nodes: In the network's order.
    package init(at height: Height, between found: [Branch], convicted: [Address], among nodes: [Survey.Node]) {
        self.height = height
        let signers: [Address] = found.count > 1 ? Self.signersOfBoth(found) : convicted
        signedBoth =
            nodes.filter { signers.contains($0.address) }.map(\.name)
            + signers.filter { signer in !nodes.contains { $0.address == signer } }.map(\.hex)
        let order: [String] = nodes.map(\.name).filter { !signedBoth.contains($0) } + signedBoth
        func rank(_ branch: Branch) -> Int { order.firstIndex(where: branch.nodes.contains) ?? 0 }
        branches = found.sorted { rank($0) < rank($1) }
        let all: [[StoredBranch.Transaction]] = branches.map { $0.blocks.flatMap(\.transactions) }
        let counts: [Hash32: Int] = Dictionary(all.joined().map { ($0.hash, 1) }, uniquingKeysWith: +)
        for index in branches.indices { branches[index].transactions = all[index].filter { counts[$0.hash] == 1 } }
        let byNonce: [[Nonce: StoredBranch.Transaction]] = all.map { list in
            Dictionary(list.map { (Nonce(from: $0.from, value: $0.nonce), $0) }) { first, _ in first }
        }
        doubleSpends = all.joined().map { Nonce(from: $0.from, value: $0.nonce) }.distinct.compactMap { nonce in
            let uses: [StoredBranch.Transaction?] = byNonce.map { $0[nonce] }
            return uses.compactMap(\.self).distinct.count > 1
                ? DoubleSpend(from: nonce.from, nonce: nonce.value, transactions: uses) : nil
        }
    }

    private static func signersOfBoth(_ branches: [Branch]) -> [Address] {
        var (first, found): ([[UInt64]: [StoredBranch.Block]], [Address]) = ([:], [])
        for block in branches.flatMap(\.blocks) {
            let rivals: [StoredBranch.Block] = first[[block.height, block.round]] ?? []
            found += block.signers.filter { !found.contains($0) && rivals.flatMap(\.signers).contains($0) }
            first[[block.height, block.round]] = rivals + [block]
        }
        return found
    }

    /// The senders and recipients of the transactions that only one branch has, those of double spends first.
    package var accounts: [Address] {
        (doubleSpends.flatMap(\.transactions).compactMap(\.self) + branches.flatMap(\.transactions))
            .flatMap { [$0.from, $0.to] }.compactMap(\.self).distinct
    }

    /// Nil if that could not be checked.
    package var isForked: Bool? { height != nil ? true : unchecked.isEmpty ? false : nil }
}

extension Conflicts {
    private static let entriesShownMax: Int = 20

    /// For people, the double spends first.
    package var lines: [String] {
        guard let height else {
            return [
                unchecked.isEmpty
                    ? "No fork: all nodes are on one branch."
                    : "Not checked: the other nodes are on one branch, but \(unchecked.enumeration) could not be compared."
            ]
        }
        var lines: [String] = doubleSpends.prefix(Self.entriesShownMax).flatMap(Self.lines)
        lines += Self.rest(of: doubleSpends.count, "double spend")
        if doubleSpends.isEmpty { lines.append("No double spend.") }
        lines.append(
            "The branches part at block \(height)."
                + (signedBoth.isEmpty ? "" : " \(signedBoth.enumeration) sealed both."))
        lines += branches.enumerated().map { index, branch in
            "  branch \(index + 1): \(branch.nodes.listing); head \(branch.head), "
                + "\(branch.transactions.count.counted("transaction")) on this branch only"
        }
        if branches.count == 1 { lines.append("  No responding node has the other branch. A fault proof shows it.") }
        if !balances.isEmpty { lines.append("Balances, by branch:") }
        lines += balances.prefix(Self.entriesShownMax).map {
            // Rounding must not hide the difference.
            let rounded: [String] = $0.values.map(\.formattedKLAY)
            let isClear: Bool = rounded.distinct.count == $0.values.distinct.count
            let texts: [String] = isClear ? rounded : $0.values.map { "\($0.grouped) peb" }
            return "  \($0.account): \(texts.joined(separator: " | "))"
        }
        lines += Self.rest(of: balances.count, "balance")
        if !unchecked.isEmpty { lines.append("Not compared: \(unchecked.enumeration).") }
        return lines + (isComplete ? [] : ["The branches are too long to compare them whole."])
    }

    private static func lines(of spend: DoubleSpend) -> [String] {
        ["Double spend by \(spend.from), nonce \(spend.nonce):"]
            + spend.transactions.enumerated().compactMap { index, transaction in
                transaction.map {
                    "  branch \(index + 1): \($0.value.formattedKLAY) to \($0.to?.description ?? "a new contract"), in \($0.hash)"
                }
            }
    }

    private static func rest(of count: Int, _ noun: String) -> [String] {
        count > entriesShownMax ? ["--json lists \((count - entriesShownMax).counted("more \(noun)"))."] : []
    }
}
