import Calls
import Chain
import DebugRPC
import EthRPC
import EthereumChain
import JSON
import Primitives
import RPCServer
import Synchronization

/// evm_snapshot, evm_revert and testnet_goOn: back to a block of the past, with the whole network.
func eraMethods(_ context: RPCContext, _ eras: any EraService) -> [RPCMethod] {
    let serial = Serial()
    // Another node may have confirmed a transaction in a block that this one is about to get.
    let snapshot = RPCMethod.Body.asking { _, writer throws(RPCError) in
        await context.node.catchUp()
        let head = try context.head()
        writer.quantity(ChainMoment(height: head.header.number, block: head.hash, serial: serial.next()).id)
    }
    let revert = RPCMethod.Body.asking { arguments, writer throws(RPCError) in
        let snapshot = try ChainMoment(id: arguments.read(0, looseWideQuantity))
        await context.node.catchUp()
        guard let snapshot, let block = try context.block(of: snapshot) else { return writer.bool(false) }
        let order = ContinuationOrder(height: snapshot.height, block: block, keepsTransactions: false)
        switch await eras.goOn(by: order) {
        case .failure(let refusal): throw .server(refusal.message)
        case .success: writer.bool(true)
        }
    }
    let (taking, going) = (
        "Takes a snapshot of the whole network and returns its id for evm_revert.",
        "Rolls the whole network back to a snapshot, discarding later blocks and pending transactions. A snapshot "
            + "can be reused. Returns false if its block is no longer in the chain."
    )
    let id: [Parameter] = [.required("snapshot", .wideQuantity)]
    return [
        RPCMethod("evm_snapshot", taking, result: "snapshot id", snapshot),
        RPCMethod("anvil_snapshot", taking, result: "snapshot id", snapshot),
        RPCMethod("evm_revert", going, id, result: "true or false", revert),
        RPCMethod("anvil_revert", going, id, result: "true or false", revert),
        RPCMethod(
            "debug_setHead", "Rolls the whole network back to the given block.",
            [.required("block", .block)], result: "null",
            .asking { arguments, writer throws(RPCError) in
                guard let head = try context.block(arguments.block(0)) else { throw context.noBlock }
                let order = ContinuationOrder(height: head.header.number, block: head.hash, keepsTransactions: false)
                if case .failure(let refusal) = await eras.goOn(by: order) { throw .server(refusal.message) }
                writer.null()
            }),
        RPCMethod(
            "testnet_goOn",
            "Rolls the whole network back to a block and resumes from there: {block, without?, keepTransactions?}. "
                + "Validators listed in without are removed from the council. keepTransactions returns the "
                + "transactions of the discarded blocks to the pool.",
            [.required("order", .continuation)], result: "object: era, height, hash",
            .asking { arguments, writer throws(RPCError) in
                switch await eras.goOn(by: try context.order(arguments)) {
                case .failure(let refusal): throw .server(refusal.message)
                case .success(let continuation):
                    writer.object { writer in
                        writer.name("era")
                        writer.quantity(continuation.era)
                        writer.name("height")
                        writer.quantity(continuation.height)
                        writer.name("hash")
                        writer.hex(continuation.block)
                    }
                }
            }),
    ]
}

/// A moment of the chain, told by its id alone: any node can go back to it, also after a restart.
private struct ChainMoment {
    let height: Height
    /// The first bytes of the block's hash.
    let prefix: UInt64
    /// Tells two snapshots of one block apart: clients keep lists of them.
    let serial: UInt64

    private static let (prefixBits, serialBits) = (UInt64(24), UInt64(16))

    init(height: Height, block: Hash32, serial: UInt64) {
        (self.height, prefix) = (height, block.word0 >> (64 - Self.prefixBits))
        self.serial = serial & (1 << Self.serialBits - 1)
    }

    init?(id: UInt256) {
        guard let number = id.asUInt64 else { return nil }
        serial = number & (1 << Self.serialBits - 1)
        prefix = number >> Self.serialBits & (1 << Self.prefixBits - 1)
        height = number >> (Self.serialBits + Self.prefixBits)
    }

    var id: UInt256 { UInt256(height << (Self.serialBits + Self.prefixBits) | prefix << Self.serialBits | serial) }
}

private final class Serial: Sendable {
    /// Where it begins is left to chance: another node's snapshots are others.
    private let last = Atomic<UInt64>(.random(in: 0..<1 << 16))

    func next() -> UInt64 { last.add(1, ordering: .relaxed).newValue }
}

extension RPCContext {
    fileprivate var noBlock: RPCError { .server("block not found: the latest block is \(chain.headHeight)") }

    /// The hash of the block at which `snapshot` was taken; nil where another one is there.
    fileprivate func block(of snapshot: ChainMoment) throws(RPCError) -> Hash32? {
        guard snapshot.height <= chain.headHeight,
            let hash = try reading({ () throws(ChainReadError) in try chain.hash(ofBlockAt: snapshot.height) }),
            ChainMoment(height: snapshot.height, block: hash, serial: snapshot.serial).prefix == snapshot.prefix
        else { return nil }
        return hash
    }

    fileprivate func order(_ arguments: Arguments) throws(RPCError) -> ContinuationOrder {
        let (reference, without, keepsTransactions) = try arguments.read(0, continuationOrder)
        guard let found = try block(reference) else { throw noBlock }
        return ContinuationOrder(
            height: found.header.number, block: found.hash, without: without, keepsTransactions: keepsTransactions)
    }
}

private func continuationOrder(
    _ value: JSONValue
) throws(ArgumentError) -> (block: BlockReference, without: [Address], keepsTransactions: Bool) {
    let object = try objectArgument(value)
    return (
        try required(value, "block", blockReferenceArgument), try elements(object, "without", addressArgument),
        try member(object, "keepTransactions", booleanArgument) ?? false
    )
}
