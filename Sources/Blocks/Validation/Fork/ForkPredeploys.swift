package import Chain
import Primitives

/// The contracts of EIP-4788 and EIP-2935 in the genesis of a fork, which also answer for the origin's blocks.
///
/// Every block writes to both. If they inherited the origin's storage, even an empty block would wait for the origin.
/// So they start empty, and where the standard code finds nothing, theirs reads a slot from `window` on. `ForkedState`
/// fills those slots from the origin.
package enum ForkPredeploys {
    /// For the beacon roots, the origin's slots follow from here. For the history, the hashes by block number.
    static let window: UInt256 = UInt256(1) << 64
    /// The size of each of the two ring buffers of EIP-4788: the timestamps, and then the roots.
    static let beaconRingSize: UInt256 = 8_191

    package static func accounts(under hardfork: Hardfork) -> [GenesisAccount] {
        // As in `Predeploys`, RETURNDATASIZE stands in for PUSH0.
        let zero: UInt8 = hardfork < .shanghai ? 0x3d : 0x5f
        let pushWindow: Bytes = [0x68, 1] + Bytes(repeating: 0, count: 8)
        return Predeploys.accounts(under: hardfork).compactMap { account in
            switch account.address {
            case SystemAddress.beaconRoots:
                // Instead of the revert for another timestamp, with the slot on the stack. If this chain has written the
                // slot, revert. Otherwise compare the origin's timestamp, and continue where the root is returned.
                let unwritten: Bytes = [0x80, 0x54, 0x60, 0x49, 0x57]
                let comparison: Bytes = [0x01, 0x80, 0x54, zero, 0x35, 0x14, 0x60, 0x3c, 0x57, zero, zero, 0xfd]
                return diverting(account, at: 0x39, to: unwritten + pushWindow + comparison)
            case SystemAddress.history:
                // Instead of returning the hash on the stack. If that is zero, load the origin's hash first.
                let end: UInt8 = UInt8(account.code.count + 20)
                let known: Bytes = [0x80, 0x60, end, 0x57, 0x50, zero, 0x35]
                let output: Bytes = [0x5b, zero, 0x52, 0x60, 0x20, zero, 0xf3]
                return diverting(account, at: 0x3c, to: known + pushWindow + [0x01, 0x54] + output)
            default: return nil
            }
        }
    }

    /// Appends `tail` to the code, and replaces the three bytes at `offset` with a jump to it.
    private static func diverting(_ account: GenesisAccount, at offset: Int, to tail: Bytes) -> GenesisAccount {
        var account: GenesisAccount = account
        account.code.replaceSubrange(offset..<offset + 3, with: [0x60, UInt8(account.code.count), 0x56])
        account.code += [0x5b] + tail
        return account
    }
}
