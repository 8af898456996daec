package import Incidents
package import JSON
import Primitives

extension StoredBranch {
    package static let format: JSONFormat<Self> = .object("StoredBranch", blank: Self(eraID: .zero)) { fields in
        fields.required("eraId", \.eraID, .hash)
        fields.required("blocks", \.blocks, .array(block))
        fields.required("balances", \.balances, .array(.quantity), "Of the accounts, after the last of these blocks.")
    }

    private static let block: JSONFormat<Block> = .object("BranchBlock", blank: Block(height: 0, last: 0, hash: .zero))
    {
        fields in
        fields.required("height", \.height, .quantity)
        fields.required("last", \.last, .quantity, "Above height for a run of empty blocks that were sealed as one.")
        fields.required("hash", \.hash, .hash)
        fields.required("round", \.round, .quantity)
        fields.required("signers", \.signers, .array(.address))
        fields.required("transactions", \.transactions, .array(transaction))
    }

    private static let transaction: JSONFormat<Transaction> = .object(
        "BranchTransaction", blank: Transaction(hash: .zero, from: .zero, nonce: 0, to: nil, value: 0)
    ) { fields in
        fields.required("hash", \.hash, .hash)
        fields.required("from", \.from, .address)
        fields.required("nonce", \.nonce, .quantity)
        fields.nullable("to", \.to, .address)
        fields.required("value", \.value, .quantity)
    }
}

extension Conflicts: JSONDocument {
    package static let format: JSONFormat<Self> = .output("Conflicts") { fields in
        fields.derived("forked", .bool) { $0.height != nil }
        fields.derived("height", .nullable(.integer), "The first height with two blocks.") { $0.height }
        fields.derived(
            "signedBoth", .array(.string), "The validators that sealed both branches in one height and round."
        ) {
            $0.signedBoth
        }
        fields.derived("branches", .array(branch), "Ordered by their first honest node.") { $0.branches }
        fields.derived("doubleSpends", .array(doubleSpend)) { $0.doubleSpends }
        fields.derived("balances", .array(balance), "Those that differ, of the parties to the branches' transactions.")
        {
            $0.balances
        }
        fields.derived("unchecked", .array(.string), "The nodes that could not be compared.") { $0.unchecked }
        fields.derived("complete", .bool, "False if a limit has cut the lists short.") { $0.isComplete }
    }

    private static let branch: JSONFormat<Branch> = .output("ConflictBranch") { fields in
        fields.derived("nodes", .array(.string)) { $0.nodes }
        fields.derived("block", .hash, "Its block at the height of the fork.") { $0.blocks[0].hash }
        fields.derived("head", .integer) { $0.head }
        fields.derived("transactions", .array(.hash), "Those on this branch only.") { $0.transactions.map(\.hash) }
    }

    private static let doubleSpend: JSONFormat<DoubleSpend> = .output("DoubleSpend") { fields in
        fields.derived("from", .address) { $0.from }
        fields.derived("nonce", .integer) { $0.nonce }
        fields.derived("transactions", .array(.nullable(.hash)), "One for each branch.") {
            $0.transactions.map(\.?.hash)
        }
    }

    private static let balance: JSONFormat<(account: Address, values: [UInt256])> = .output("BranchBalances") {
        fields in
        fields.derived("account", .address) { $0.account }
        fields.derived("values", .array(.decimal), "In peb, one for each branch.") { $0.values }
    }
}
