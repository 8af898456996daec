import Chain
import Crypto
import Lab
import Node
import Primitives

// Beside the account that may be censored, there is one for each honest reason to leave a transaction out.
extension ConductSimulation {
    static let gasLimit: Gas = 1_000_000
    private static let transferGas: Gas = 21_000
    private static let wallets: (filling: Int, gapped: Int, cheap: Int) = (0, 2, 3)
    private static let pendingMax: UInt64 = 4
    private static let gwei: UInt256 = 1_000_000_000

    var censoredAccount: Address { SimulatedNetwork.wallet(LabRun.censoredWallet).address }

    var fullBlocks: UInt64 {
        UInt64(lab.world.machines[0].chain.count { $0.block.header.gasUsed + Self.transferGas > Self.gasLimit })
    }

    var isBacklogGone: Bool {
        let account: Address = SimulatedNetwork.wallet(Self.wallets.filling).address
        return validators.allSatisfy { node($0)?.pool.content(of: account)?.pending.isEmpty != false }
    }

    mutating func sendTransactions() {
        send(from: LabRun.censoredWallet) { _ in }
        if isCongested {
            // The invalid opcode uses up all gas.
            send(from: Self.wallets.filling) {
                ($0.to, $0.data, $0.gasLimit, $0.maxPriorityFeePerGas) = (nil, [0xfe], Self.gasLimit, 2 * Self.gwei)
            }
        }
        let (gap, cap): (UInt64, UInt256) = (generator.oneOf([0, 1, 1, 2]), Self.gwei >> Int(generator.pick(0...12)))
        if generator.chance(15) { send(from: Self.wallets.gapped) { $0.nonce += gap } }
        if generator.chance(15) {
            send(from: Self.wallets.cheap) { ($0.maxFeePerGas, $0.maxPriorityFeePerGas) = (cap, cap) }
        }
    }

    /// Through a random node, with the nonce that this node suggests.
    private mutating func send(from wallet: Int, _ change: (inout Transaction.Content) -> Void) {
        let (key, index): (AccountKey, Int) = (SimulatedNetwork.wallet(wallet), generator.oneOf(lab.running))
        let sealed: UInt64 = lab.world.nextNonce(of: wallet, at: index)
        let nonce: UInt64 = lab.world.machines[index].node?.pendingNonce(of: key.address) ?? sealed
        // A client whose transactions are stuck sends the first one again.
        var content: Transaction.Content = .init(
            chainID: SimulatedNetwork.chainID, nonce: nonce < sealed + Self.pendingMax ? nonce : sealed,
            maxPriorityFeePerGas: Self.gwei,
            maxFeePerGas: 10_000 * Self.gwei, gasLimit: Self.transferGas, to: key.address, value: 0, data: [])
        change(&content)
        lab.world.offer(Transaction.signed(content, by: key).envelope, at: index)
    }
}
