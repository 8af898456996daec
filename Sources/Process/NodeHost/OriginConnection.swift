import Calls
import Chain
package import Configuration
import EVM
package import EthRPC
package import Logging
import Primitives
import Storage
import Trie
package import Validation

/// A node's access to the origin of its fork.
package protocol OriginConnection: OriginService {
    func source(for reader: OriginReader) -> any OriginSource
    /// Makes everybody who waits for the origin fail.
    func end()
}

/// Opens the origin of a chain that is a fork, before the node reads its disk.
package typealias OriginConnector = @Sendable (NodeConfiguration, ChainSpec, Logger) throws -> any OriginConnection

/// Who reads the origin, which decides how long it waits.
package enum OriginReader: Sendable {
    /// Gets the error after the retries.
    case client
    /// Gives up after a moment, so that the block comes without that transaction.
    case proposer
    /// Waits until the value is there, because only then can it judge the block.
    case validator
}

extension ChainSpec {
    package func reading(_ origin: (any OriginConnection)?, as reader: OriginReader) -> ChainSpec {
        guard let origin, let fork else { return self }
        var chain: ChainSpec = self
        chain.fork = ForkedState(fork, reading: origin.source(for: reader))
        return chain
    }
}

/// The stored state after one block, which on a fork is the overlay. Each read takes a connection only for itself, so none
/// is held while fetching.
struct StoredOverlay: LedgerReader {
    let readers: StoreReaderPool
    let height: Height
    /// Shared by all reads instead, if the chain is not a fork.
    var session: StateSession?
    // Nobody asks a state without tries for its root.
    let stateRoot: Hash32 = .zero

    func account(_ address: Address) throws(StorageError) -> Account? {
        try (session ?? readers.session()).account(address, at: height)
    }

    func storage(_ address: Address, _ slot: UInt256) throws(StorageError) -> UInt256 {
        try (session ?? readers.session()).storage(address, slot, at: height)
    }

    func code(_ hash: Hash32) throws(StorageError) -> Bytes {
        try (session ?? readers.session()).code(hash)
    }

    func node(_ hash: Hash32, at path: TriePath, in owner: Hash32?) throws(StorageError) -> Bytes {
        throw .malformedNode(hash)
    }
}

extension FiledChain {
    func readOverlay<Answer>(at height: Height, _ body: (StoredOverlay) throws(StorageError) -> Answer)
        throws(ChainReadError) -> Answer
    {
        let overlay: StoredOverlay = .init(readers: readers, height: height, session: fork == nil ? session : nil)
        do { return try body(overlay) } catch {
            throw error.isOfOrigin ? .notRetained(error.description) : .unreadable(error.description)
        }
    }
}
