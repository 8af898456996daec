import Calls
import Chain
import EthRPC
import EthereumChain
import Follower
import NodeHost
import Primitives
import Seals
import Storage
import Validation

/// The chain of an Ethereum network as JSON-RPC reads it, from what was checked of it.
struct FollowedChain: FiledChain {
    let network: EthereumNetwork
    let board: FollowBoard
    let readers: StoreReaderPool

    var headHeight: Height { board.written }

    /// While no state is known, the head stands for the one that will be.
    var oldestState: Height { min(board.firstState ?? .max, headHeight) }

    /// Blocks that were not executed have no logs in the index, and a query for them must fail.
    var hasLogIndex: Bool { board.firstState == 0 }

    func checkState(at height: Height) throws(ChainReadError) {
        guard height < board.firstState ?? .max else { return }
        throw .stateBefore(board.firstState, at: height)
    }

    func block(at height: Height) throws(ChainReadError) -> EthereumBlock? {
        guard let stored = try read({ (view) throws(StorageError) in try view.foreignBlock(at: height) }) else {
            return nil
        }
        do throws(RLPError) {
            return try stored.block()
        } catch {
            throw .unreadable("block \(height): \(error)")
        }
    }

    func header(at height: Height) throws(ChainReadError) -> EthereumHeader? { try block(at: height)?.header }

    /// The seals are in the header.
    func certificate(at height: Height) throws(ChainReadError) -> CommitCertificate? { nil }

    func witness(ofBlockAt height: Height) throws(ChainReadError) -> ExecutionWitness? {
        try replay(height)?.witness
    }

    func accessList(ofBlockAt height: Height) throws(ChainReadError) -> BlockAccessList? {
        try replay(height)?.accessList
    }

    private typealias Replay = (witness: ExecutionWitness, accessList: BlockAccessList?)

    private func replay(_ height: Height) throws(ChainReadError) -> Replay? {
        guard height > 0, let block = try block(at: height) else { return nil }
        try checkState(at: height - 1)
        let recorded = try readFarBack { (view) throws(StorageError) -> Result<Replay, EthereumFault> in
            let recorder = WitnessRecorder(try view.foreignLedger(at: height - 1))
            do throws(EthereumFailure<StorageError>) {
                let result: EthereumBlockResult = try execute(
                    block, by: network.seals?.proposer(of: block.header), reading: recorder, under: network.rules)
                return .success((recorder.witness, result.accessList))
            } catch {
                switch error {
                case .invalid(let fault): return .failure(fault)
                case .unreadable(let failure): throw failure
                }
            }
        }
        do throws(EthereumFault) {
            return try recorded.get()
        } catch {
            throw .unreadable("block \(height) cannot be executed: \(error)")
        }
    }
}
