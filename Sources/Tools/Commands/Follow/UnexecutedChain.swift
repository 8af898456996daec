import Calls
import Chain
import EthRPC
import EthereumChain
import NodeHost
import Primitives
import Validation

/// A Klaytn or Kaia chain as JSON-RPC reads it. The audit has its height, but no bodies or state to serve.
struct UnexecutedChain: FiledChain {
    let board: FollowBoard
    let readers: StoreReaderPool

    private static let refusal: ChainReadError = .notRetained(
        "an audit of Klaytn or Kaia serves only its progress and findings; ask a node of the network")

    var headHeight: Height { board.written }
    var oldestState: Height { headHeight }
    var hasLogIndex: Bool { false }

    func checkState(at height: Height) throws(ChainReadError) { throw Self.refusal }
    func block(at height: Height) throws(ChainReadError) -> EthereumBlock? { throw Self.refusal }
    func header(at height: Height) throws(ChainReadError) -> EthereumHeader? { throw Self.refusal }
    func certificate(at height: Height) throws(ChainReadError) -> CommitCertificate? { nil }
    func witness(ofBlockAt height: Height) throws(ChainReadError) -> ExecutionWitness? { throw Self.refusal }
    func entries(_ query: AddressQuery) throws(ChainReadError) -> [AddressEntry] { throw Self.refusal }
    func location(ofTransaction hash: Hash32) throws(ChainReadError) -> TransactionLocation? { throw Self.refusal }
}
