import Calls
import EVM
import Primitives
import RPCServer

/// Accounts that were read in the state of the head: wallets and tests ask for the same few again and again.
struct LatestAccounts: Sendable {
    private struct Question: Hashable {
        let address: Address
        let height: Height
        let rollbackCount: Int
        let overrideVersion: Int
    }

    private let chain: any ChainReader
    private let answers: Memo<Question, Account> = Memo(generationMax: 3_072)

    init(_ chain: any ChainReader) { self.chain = chain }

    /// Nil where the disk would have to be asked. An account that does not exist is an empty one.
    func known(_ address: Address) -> Account? { answers[question(about: address)] }

    /// May block.
    func read(_ address: Address) throws(ChainReadError) -> Account {
        let question = question(about: address)
        return try answers.value(for: question) { () throws(ChainReadError) in
            try chain.account(address, at: question.height) ?? Account()
        }
    }

    /// The count comes first: what is read while the chain goes back stands under one that nobody asks for again.
    private func question(about address: Address) -> Question {
        let (rollbackCount, version) = (chain.rollbacks.count, chain.overrideVersion)
        return Question(
            address: address, height: chain.headHeight, rollbackCount: rollbackCount, overrideVersion: version)
    }
}
