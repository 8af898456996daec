import Blobs
import Chain
import EthRPC
import Logging
import NIOCore
import Node
import Primitives
import RPCServer
import Storage
import Waiting

// Sidecars are verified, written and read on the crew's threads.
extension Host {
    /// How long a client waits for a sidecar that is being fetched.
    private static let sidecarWaitMax: Duration = .seconds(4)

    func perform(_ action: SidecarAction) {
        switch action {
        case .accept(let offer): crew.run { self.post(.sidecar(self.accept(offer))) }
        case .read(let held, let peer):
            crew.run {
                var sidecar: BlobSidecar?
                do { sidecar = try self.read(held) } catch { self.log.error("cannot serve a sidecar: \(error)") }
                self.post(.sidecar(.read(transaction: held.transaction, sidecar, for: peer)))
            }
        case .change(let change):
            // On the thread that appends blocks, which keeps the two in order.
            ledger.loop.execute {
                do { try self.sidecarStore.apply(change, patience: self.patience.chain) } catch {
                    self.post(.storageFailed("\(error)"))
                }
            }
        }
    }

    /// Stores sidecars that this node has computed itself. It blocks, so that the node holds them before its next event.
    func storeOwnSidecars(_ offers: [OfferedSidecar]) {
        for offer in offers {
            do throws(StorageError) {
                let held: HeldSidecar = try write(offer.sidecar, of: offer.transaction)
                handle(.sidecar(.stored(held)))
            } catch {
                handle(.sidecar(.notStored(offer, why: "\(error)")))
            }
        }
    }

    private nonisolated func accept(_ offer: OfferedSidecar) -> SidecarEvent {
        do { try offer.sidecar.verify(against: offer.versionedHashes) } catch {
            return .invalid(offer, why: error)
        }
        do { return .stored(try write(offer.sidecar, of: offer.transaction)) } catch {
            return .notStored(offer, why: "\(error)")
        }
    }

    private nonisolated func write(_ sidecar: BlobSidecar, of transaction: Hash32) throws(StorageError) -> HeldSidecar {
        try sidecarStore.insert(
            sidecar.rlp, of: transaction, versionedHashes: sidecar.versionedHashes, digests: sidecar.blobs.map(\.digest)
        )
    }

    /// Nil if the row is damaged or gone, which the node is told. Peers would disconnect this node for a damaged one.
    private nonisolated func read(_ held: HeldSidecar) throws(StorageError) -> BlobSidecar? {
        if let row = try sidecarStore.sidecar(of: held.transaction),
            let sidecar = BlobSidecar(stored: row.encoded, digests: row.digests)
        {
            return sidecar
        }
        post(.sidecar(.lost(held)))
        return nil
    }

    private func onCrew<Value: Sendable>(
        _ work: @escaping @Sendable () throws(StorageError) -> Value
    ) async throws(RPCError) -> Value {
        switch hasStopped ? nil : await crew.result(of: { Result(catching: work) }) {
        case .success(let value): return value
        case .failure(let error): throw .internalError("\(error)")
        case nil: throw .server("the node is stopping")
        }
    }

    private func hasExpired(_ versionedHash: Hash32) async throws(RPCError) -> Bool {
        // A block's changes of the store are written before it.
        await writeSealed()
        return try await onCrew { () throws(StorageError) in try self.sidecarStore.hasExpired(versionedHash) }
    }

    private func lookUp(_ status: () -> SidecarStatus, mayRetry: Bool = true) async throws(RPCError) -> SidecarLookup {
        _ = await changes.wait(atMost: Self.sidecarWaitMax) { hasStopped || status() != .fetching }
        switch status() {
        case .fetching, .unavailable: return .unavailable
        case .expired: return .expired
        case .unknown: return .unknown
        case .held(let held):
            if let sidecar = try await onCrew({ () throws(StorageError) in try self.read(held) }) {
                return .found(sidecar)
            }
            return mayRetry ? try await lookUp(status, mayRetry: false) : .unavailable
        }
    }
}

extension Host: SidecarService {
    func keep(_ sidecar: BlobSidecar, of transaction: Transaction) async throws(TransactionRefusal) {
        do throws(RPCError) {
            let held: HeldSidecar = try await onCrew { () throws(StorageError) in
                try self.write(sidecar, of: transaction.hash)
            }
            handle(.sidecar(.stored(held)))
        } catch {
            throw TransactionRefusal("cannot store the sidecar: \(error.message)")
        }
    }

    func sidecar(of transaction: Transaction, at height: Height?) async throws(RPCError) -> SidecarLookup {
        let found: SidecarLookup = try await lookUp { node.sidecarStatus(of: transaction, at: height) }
        guard case .unknown = found, let height, height <= node.blobsExpiredThrough,
            let hash = transaction.blobVersionedHashes.first
        else { return found }
        return try await hasExpired(hash) ? .expired : .unknown
    }

    func sidecar(containing versionedHash: Hash32) async throws(RPCError) -> SidecarLookup {
        let found: SidecarLookup = try await lookUp { node.sidecarStatus(containing: versionedHash) }
        guard case .unknown = found, node.blobsExpiredThrough > 0 else { return found }
        return try await hasExpired(versionedHash) ? .expired : .unknown
    }
}

extension BlobSidecar {
    /// Nil if the row is damaged.
    init?(stored encoded: Bytes, digests: [Hash32]) {
        guard let sidecar = try? BlobSidecar(rlp: encoded), sidecar.blobs.map(\.digest) == digests else { return nil }
        self = sidecar
    }
}
