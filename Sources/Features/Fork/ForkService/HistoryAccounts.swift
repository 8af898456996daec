import Chain
import EVM
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

// Questions about an account that need both the fork's state and the origin's blocks.
extension ChainHistory {
    /// The transaction with this sender and nonce, or null if something else has used the nonce, such as an authorization.
    ///
    /// - Returns: Nil if the nonce was still unused at the last block.
    func transaction(from sender: Address, nonce: UInt64) throws(RPCError) -> JSONValue? {
        func isUsed(at height: Height) throws(RPCError) -> Bool {
            let request: RawRequest = .init(EthAPI.nonce.name, .string(sender.hex), .quantity(height))
            guard let next = try result(of: request, about: .height(height)).word else {
                throw .server("the origin has returned no nonce of \(sender) at block \(height)")
            }
            return next > UInt256(nonce)
        }
        guard try isUsed(at: lastBlock.number) else { return nil }
        var low: Height = 0
        var high: Height = lastBlock.number
        while low < high {
            let middle: Height = low + (high - low) / 2
            if try isUsed(at: middle) { high = middle } else { low = middle + 1 }
        }
        guard let transactions = try block(named: .height(low), isWhole: true)["transactions"]?.array else {
            throw .server("the origin has returned no transactions of block \(low)")
        }
        let found: JSONValue? = transactions.first {
            $0["from"]?.word == UInt256(sender) && $0["nonce"]?.word == UInt256(nonce)
        }
        return found ?? JSONValue.null
    }

    /// The result of `eth_getProof` at the last block. Nil unless the account is the same at the requested block.
    func proofOfUnchangedAccount(_ arguments: Arguments, in context: RPCContext) throws(RPCError) -> JSONValue? {
        let address: Address = try arguments.address(0)
        let reference: BlockReference = try arguments.blockOrHash(2)
        guard reference != .pending else { return nil }
        let height: Height = try context.stateHeight(reference)
        let request: RawRequest = .init(
            EthAPI.proof.name, .string(address.hex), try arguments.required(1), .quantity(lastBlock.number))
        let proof: JSONValue = try result(of: request, about: .height(lastBlock.number))
        // Some clients give an absent account zeros for both hashes.
        func hash(_ name: String, ifZero empty: Hash32) -> Hash32? {
            proof[name]?.word.map { $0.isZero ? empty : $0.hash }
        }
        let account: Account = try context.account(address, at: height) ?? Account()
        guard proof["balance"]?.word == account.balance, proof["nonce"]?.word == UInt256(account.nonce),
            hash("codeHash", ifZero: Account.emptyCodeHash) == account.codeHash,
            try hash("storageHash", ifZero: Header.emptyTrieRoot) == context.storageRoot(of: address, at: height)
        else { return nil }
        return proof
    }
}
