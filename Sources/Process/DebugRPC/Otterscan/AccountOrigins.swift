import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
package import Primitives
package import RPCServer

/// The least distance from 1 to `max` at which `holds` is true, if it is true at all greater ones; nil where it is true
/// at none. Asks about near ones first, and 2 log₂ of them at most.
func leastDistance(
    _ max: UInt64, at holds: (UInt64) throws(RPCError) -> Bool
) throws(RPCError) -> UInt64? {
    guard max > 0 else { return nil }
    var (below, above) = (UInt64(0), UInt64(1))
    while try !holds(above) {
        guard above < max else { return nil }
        (below, above) = (above, above > max / 2 ? max : 2 * above)
    }
    while above - below > 1 {
        let middle = below + (above - below) / 2
        if try holds(middle) { above = middle } else { below = middle }
    }
    return above
}

// Which transaction made an account what it is: every past state can be read, so halving the distance finds the block.
extension RPCContext {
    /// The sealed transaction of `sender` with that nonce; nil where there is none, or an authorization took it (EIP-7702).
    package func transaction(of sender: Address, nonce: UInt64) throws(RPCError) -> Hash32? {
        let found = try lastBlock(before: { ($0?.nonce ?? 0) <= nonce }, of: sender)
        guard let block = found else { return nil }
        let senders = try block.senders()
        return zip(block.block.transactions, senders).first { $0.nonce == nonce && $1 == sender }?.0.hash
    }

    /// Who created the contract at `address`, and in which transaction; nil where none is there, or the genesis put it
    /// there. Of a contract that was destroyed and created again this is most often the last time.
    func creation(of address: Address) throws(RPCError) -> (transaction: Hash32, creator: Address)? {
        guard let block = try lastBlock(before: { $0?.hasCode != true }, of: address) else { return nil }
        var found: (transaction: Hash32, creator: Address)?
        try eachCall(in: block) { index, call in
            if let creator = call.creator(of: address) { found = (block.block.transactions[index].hash, creator) }
        }
        return found
    }

    /// The block after which `isEarlier` is no longer true of the account; nil where it still is, or never was.
    private func lastBlock(
        before isEarlier: (Account?) -> Bool, of address: Address
    ) throws(RPCError) -> LoadedBlock? {
        let (head, oldest) = (chain.headHeight, chain.oldestState)
        guard try !isEarlier(account(address, at: head)) else { return nil }
        let distance = try leastDistance(head - oldest) { distance throws(RPCError) in
            try isEarlier(account(address, at: head - distance))
        }
        if let distance { return try blocks.block(at: head - distance + 1) }
        guard oldest == 0 else {
            throw .server("that happened in block \(oldest) or earlier, and the state of those blocks is not available")
        }
        return nil
    }

    /// Runs a block again and shows what each of its transactions began with.
    func eachCall(in block: LoadedBlock, _ look: (Int, CallTracer.Call) -> Void) throws(RPCError) {
        try visitCalls(in: block) { index, found in
            look(index, found.outermost)
            return true
        }
    }
}

extension CallTracer.Call {
    /// Who created the contract at `address` in this call, the last time if there were several.
    fileprivate func creator(of address: Address) -> Address? {
        guard status == .success else { return nil }
        for call in calls.reversed() {
            if let creator = call.creator(of: address) { return creator }
        }
        return isCreation && to == address ? from : nil
    }
}
