import ABI
import Crypto
import OffChain
package import Primitives

/// What a wallet stores about a coin. Everything else follows from the chain and the coin's entries.
package struct WalletCoin: Sendable {
    package let id: CoinID
    package let amount: UInt256
    /// The block that gave it to the wallet, or 0 for a deposit.
    package internal(set) var receivedAt: UInt64
    /// False while its history has a gap, or an exit is open that was not yet refuted.
    package internal(set) var isAccepted: Bool
    /// A wallet never signs a second transfer of the same holding.
    package internal(set) var outgoing: CoinTransfer?
    package internal(set) var wantsExit = false
    /// The block to which the checkpoint should be moved.
    package internal(set) var checkpointGoal: UInt64 = 0
}

extension WalletCoin: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(id, amount, receivedAt, isAccepted, outgoing?.packed ?? [], wantsExit, checkpointGoal)
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let packed: Bytes
        (id, amount, receivedAt, isAccepted, packed, wantsExit, checkpointGoal) = try decoder.fields()
        outgoing = CoinTransfer(id, packed: packed[...])
    }
}

/// It is kept after its coins have left the wallet, because it must be made again after a rollback.
struct WalletDeposit: Sendable {
    /// Of each coin.
    let amount: UInt256
    let salt, start, count: UInt64

    func coin(_ index: UInt64, of owner: Address) -> CoinID {
        keccak256(ABIValue.encode([owner.abiValue, amount.abiValue, start.abiValue, salt.abiValue, index.abiValue]))
            .word0
    }

    func coins(of owner: Address) -> [WalletCoin] {
        (0..<count).map { WalletCoin(id: coin($0, of: owner), amount: amount, receivedAt: 0, isAccepted: true) }
    }
}

extension WalletDeposit: RLPCodable {
    func encode(into encoder: inout RLPEncoder) { encoder.fields(amount, salt, start, count) }

    init(from decoder: inout RLPDecoder) throws(RLPError) { (amount, salt, start, count) = try decoder.fields() }
}

/// An entry, with the root against which it was verified.
struct StoredEntry: Sendable {
    let block: UInt64
    let root: Hash32
    let bytes: Bytes

    static func key(_ coin: CoinID, _ block: UInt64) -> Bytes { PlasmaTable.entry.key(coin) + block.keyBytes }
}

extension StoredEntry: RLPCodable {
    func encode(into encoder: inout RLPEncoder) { encoder.fields(block, root, bytes) }

    init(from decoder: inout RLPDecoder) throws(RLPError) { (block, root, bytes) = try decoder.fields() }
}
