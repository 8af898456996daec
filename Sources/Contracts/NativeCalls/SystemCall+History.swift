import Chain
import EVM
package import Primitives

extension SystemCall {
    /// The hash of a sealed block, as the chain remembers it (EIP-2935): at most `Predeploys.historyBlocksMax` old.
    package mutating func blockHash(_ height: Height) throws(Failure) -> Hash32 {
        guard height < block.number, height + Predeploys.historyBlocksMax >= block.number else { return .zero }
        return try storage(Predeploys.historySlot(of: height), of: SystemAddress.history).hash
    }
}
