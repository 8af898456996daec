import Chain
import Primitives
import Testing

@testable import Storage

@Suite struct SidecarStoreTests {
    private let transaction: Hash32 = .init(0, 0, 0, 1)
    private let blob: Hash32 = .init(0, 0, 0, 2)

    @Test func `a chain without blobs gets no file`() throws {
        let scratch: Scratch = try .init()
        let store: SidecarStore = .init(in: scratch.path)
        #expect(try store.inventory() == SidecarInventory())
        #expect(try !store.hasExpired(blob))
        #expect(!scratch.exists("blobs.sqlite"))
    }

    @Test func `the write-ahead log shrinks again`() throws {
        let scratch: Scratch = try .init()
        let store: SidecarStore = .init(in: scratch.path)
        defer { store.close() }
        _ = try store.insert(
            Bytes(repeating: 1, count: Schema.walBytesKept), of: blob, versionedHashes: [], digests: [])
        _ = try store.insert([1], of: transaction, versionedHashes: [], digests: [])
        let size = try scratch.read("blobs.sqlite-wal").count
        #expect(size <= Schema.walBytesKept)
    }

    @Test func `a late deletion spares a sidecar that was stored again`() throws {
        let scratch: Scratch = try .init()
        let store: SidecarStore = .init(in: scratch.path)
        var change: SidecarChange = .init()
        change.deletedRows = [try store.insert([1], of: transaction, versionedHashes: [blob], digests: [.zero]).row]
        let again: HeldSidecar = try store.insert([2], of: transaction, versionedHashes: [blob], digests: [.zero])
        try store.apply(change, patience: nil)
        #expect(try store.sidecar(of: transaction)?.encoded == [2])
        #expect(try SidecarStore(in: scratch.path).inventory().held == [again])
    }

    @Test func `an expired hash is remembered until its block is rolled back`() throws {
        let scratch: Scratch = try .init()
        let store: SidecarStore = .init(in: scratch.path)
        let entry: BlobInclusion = .init(
            height: 5, block: .zero, transaction: transaction, versionedHashes: [blob], isRequired: true)
        var (sealing, expiry, rollback) = (SidecarChange(), SidecarChange(), SidecarChange())
        (sealing.included, rollback.expiredThrough) = ([entry], 4)
        (expiry.excluded, expiry.expired, expiry.expiredThrough) = ([transaction], [entry], 5)
        try store.apply(sealing, patience: nil)
        #expect(try store.inventory().inclusions == [entry])
        try store.apply(expiry, patience: nil)
        #expect(try store.hasExpired(blob))
        try store.apply(rollback, patience: nil)
        #expect(try !store.hasExpired(blob))
        #expect(try SidecarStore(in: scratch.path).inventory().expiredThrough == 4)
    }
}
