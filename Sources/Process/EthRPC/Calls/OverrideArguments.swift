package import Calls
import Chain
package import EthereumChain
package import JSON
import NodeAPI
import Primitives
package import RPCServer

/// geth's state override set.
extension StateOverrides {
    package init(_ argument: JSONValue) throws(JSONMismatch) {
        var accounts: [AccountOverride] = []
        var seen: Set<Address> = []
        // Of two members with one name the later counts.
        for override in try JSONReader(argument).fields.members.reversed() {
            let address = try addressArgument(.string(override.name))
            guard seen.insert(address).inserted else { continue }
            do {
                accounts.append(try AccountOverride(address, override.value))
            } catch {
                throw JSONMismatch("\(address): \(error.description)")
            }
        }
        self.init(accounts)
    }
}

extension StateOverrides.AccountOverride {
    fileprivate init(_ address: Address, _ value: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(value)
        self.init(
            address, nonce: try object.optional("nonce", .quantityArgument),
            balance: try object.optional("balance", .quantityArgument),
            code: try object.optional("code", .dataArgument), state: try object.optional("state", with: wordsArgument),
            stateDiff: try object.optional("stateDiff", with: wordsArgument),
            movePrecompileTo: try object.optional("movePrecompileToAddress", .addressArgument))
    }
}

/// An object of slots and what they hold, both 32 bytes.
private func wordsArgument(_ value: JSONValue) throws(JSONMismatch) -> [StateOverrides.Word] {
    var words: [StateOverrides.Word] = []
    for word in try JSONReader(value).fields.members {
        words.append(
            StateOverrides.Word(
                slot: UInt256(try hashArgument(.string(word.name))), value: UInt256(try hashArgument(word.value))))
    }
    return words
}

/// geth's block overrides.
extension BlockOverrides {
    package init(_ argument: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(argument)
        self.init(
            number: try object.optional("number", .quantityArgument),
            difficulty: try object.optional("difficulty", .quantityArgument),
            time: try object.optional("time", .quantityArgument),
            gasLimit: try object.optional("gasLimit", .quantityArgument),
            feeRecipient: try object.optional("feeRecipient", .addressArgument),
            prevRandao: try object.optional("prevRandao", .hashArgument),
            baseFeePerGas: try object.optional("baseFeePerGas", .quantityArgument),
            blobBaseFee: try object.optional("blobBaseFee", .quantityArgument),
            beaconRoot: try object.optional("beaconRoot", .hashArgument),
            withdrawals: try object.items("withdrawals", withdrawalArgument))
        for entry in try object.object("blockHashes")?.fields.members ?? [] {
            blockHashes[try looseQuantity(.string(entry.name))] = try hashArgument(entry.value)
        }
    }

    /// The overrides for a single call, which begins and ends no block.
    package func checkedForCall() throws(RPCError) -> BlockOverrides {
        for (name, isThere) in [("beaconRoot", beaconRoot != nil), ("withdrawals", withdrawals != nil)] where isThere {
            throw .server("block override \"\(name)\" is not supported for this RPC method")
        }
        return self
    }
}

package func withdrawalArgument(_ value: JSONValue) throws(JSONMismatch) -> Withdrawal {
    let object: JSONReader = try .init(value)
    return Withdrawal(
        index: try object.required("index", .quantityArgument),
        validatorIndex: try object.required("validatorIndex", .quantityArgument),
        address: try object.required("address", .addressArgument),
        amount: try object.required("amount", .quantityArgument))
}
