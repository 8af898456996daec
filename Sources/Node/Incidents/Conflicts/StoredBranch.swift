package import Primitives

/// A stretch of the sealed blocks that one node has stored, whether or not it serves them: the result of `council_branch`.
package struct StoredBranch: Sendable {
    package struct Block: Sendable {
        package var height: Height
        /// Above `height` for a run of empty blocks that were sealed as one.
        package var last: Height
        package var hash: Hash32
        package var round: UInt64 = 0
        package var signers: [Address] = []
        package var transactions: [Transaction] = []

        package init(height: Height, last: Height, hash: Hash32) {
            (self.height, self.last, self.hash) = (height, last, hash)
        }
    }

    package struct Transaction: Sendable, Hashable {
        package var hash: Hash32
        package var from: Address
        package var nonce: UInt64
        package var to: Address?
        package var value: UInt256

        package init(hash: Hash32, from: Address, nonce: UInt64, to: Address?, value: UInt256) {
            (self.hash, self.from, self.nonce, self.to, self.value) = (hash, from, nonce, to, value)
        }
    }

    package static let blocksMax: UInt64 = 256
    /// The response ends with the block that reaches this number.
    package static let transactionsMax: Int = 4_096
    package static let accountsMax: Int = 1_024

    package var eraID: Hash32
    package var blocks: [Block] = []
    /// Of the requested accounts, after the last of these blocks.
    package var balances: [UInt256] = []

    package init(eraID: Hash32) { self.eraID = eraID }
}
