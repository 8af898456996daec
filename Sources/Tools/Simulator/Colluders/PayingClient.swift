import Chain
import EVM
import Node
import Primitives
import Validation

/// The users of one side. They send each payment again until their node confirms it, and never after they have stopped.
struct PayingClient {
    /// The machines that they can reach.
    let machines: [Int]
    /// The machine whose receipts they rely on.
    let witness: Int
    let sequences: [PaymentLoad.Sequence]

    func isDone(in world: World) -> Bool { sequences.allSatisfy { rest(of: $0, in: world).isEmpty } }

    /// Offers one machine the next payments of each sender that has funds.
    func send(in world: inout World) {
        let open: [Int] = machines.filter { world.machines[$0].node?.isFrozen == false && !world.paused.contains($0) }
        guard !open.isEmpty else { return }
        let target: Int = world.generator.oneOf(open)
        for sequence in sequences where world.account(sequence[0].sender, at: witness).balance > 0 {
            for payment in rest(of: sequence, in: world).prefix(PaymentLoad.poolLimits.perSenderMax)
            where world.machines[target].node?.pool.contains(payment.transaction.hash) == false {
                world.offer(payment.transaction.envelope, at: target)
            }
        }
    }

    private func rest(of sequence: PaymentLoad.Sequence, in world: World) -> ArraySlice<SentTransaction> {
        sequence.dropFirst(Int(world.account(sequence[0].sender, at: witness).nonce))
    }
}

extension World {
    /// At the head of machine `index`.
    func account(_ address: Address, at index: Int) -> Account {
        readingWholeLedger { () throws(StateGap) in try machines[index].ledger.account(address) } ?? Account()
    }
}
