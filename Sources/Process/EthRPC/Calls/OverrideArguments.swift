package import Calls
import Chain
package import EthereumChain
package import JSON
import Primitives
package import RPCServer

/// geth's state override set.
extension StateOverrides {
    package init(_ argument: JSONValue) throws(JSONMismatch) {
        var accounts: [AccountOverride] = []
        var seen: Set<Address> = []
        // Of two members with one name the later counts.
        for override in try objectArgument(argument).members.reversed() {
            let address = try addressArgument(.string(override.name))
            guard seen.insert(address).inserted else { continue }
            do {
                accounts.append(try AccountOverride(address, override.value))
            } catch {
                throw JSONMismatch("\(address): \(error.description)")
            }
        }
        self.init(accounts.reversed())
    }
}

extension StateOverrides.AccountOverride {
    fileprivate init(_ address: Address, _ value: JSONValue) throws(JSONMismatch) {
        let object = try objectArgument(value)
        self.init(
            address, nonce: try member(object, "nonce", quantityArgument),
            balance: try member(object, "balance", wideQuantityArgument),
            code: try member(object, "code", dataArgument), state: try member(object, "state", wordsArgument),
            stateDiff: try member(object, "stateDiff", wordsArgument),
            movePrecompileTo: try member(object, "movePrecompileToAddress", addressArgument))
    }
}

/// An object of slots and what they hold, both 32 bytes.
private func wordsArgument(_ value: JSONValue) throws(JSONMismatch) -> [StateOverrides.Word] {
    var words: [StateOverrides.Word] = []
    for word in try objectArgument(value).members {
        words.append(
            StateOverrides.Word(
                slot: UInt256(try hashArgument(.string(word.name))), value: UInt256(try hashArgument(word.value))))
    }
    return words
}

/// geth's block overrides.
extension BlockOverrides {
    package init(_ argument: JSONValue) throws(JSONMismatch) {
        let object = try objectArgument(argument)
        self.init(
            number: try member(object, "number", quantityArgument),
            difficulty: try member(object, "difficulty", wideQuantityArgument),
            time: try member(object, "time", quantityArgument),
            gasLimit: try member(object, "gasLimit", quantityArgument),
            feeRecipient: try member(object, "feeRecipient", addressArgument),
            prevRandao: try member(object, "prevRandao", hashArgument),
            baseFeePerGas: try member(object, "baseFeePerGas", wideQuantityArgument),
            blobBaseFee: try member(object, "blobBaseFee", wideQuantityArgument),
            beaconRoot: try member(object, "beaconRoot", hashArgument),
            withdrawals: try optionalElements(object, "withdrawals", withdrawalArgument))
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
    Withdrawal(
        index: try required(value, "index", quantityArgument),
        validatorIndex: try required(value, "validatorIndex", quantityArgument),
        address: try required(value, "address", addressArgument),
        amount: try required(value, "amount", quantityArgument))
}
