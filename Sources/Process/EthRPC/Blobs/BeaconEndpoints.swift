import Blobs
import Calls
import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer

extension RPCContext {
    /// Serves the beacon API (blobs.md). A slot is a second since block 0, and a block root is a block hash.
    package func beaconAnswer(to request: BeaconRequest) async throws(BeaconError) -> HTTPAnswer {
        if case .spec = request.subject, !request.usesSlots {
            throw BeaconError(
                404, "This URL takes block numbers. For slots, append \(BeaconRequest.slotsPrefix) to it.")
        }
        let answer: HTTPAnswer?
        do throws(RPCError) {
            switch request.subject {
            case .genesis: answer = try genesisTime().map(request.answer(genesisTime:))
            case .spec: answer = request.answer(data: ["SECONDS_PER_SLOT": "1", "SLOT_DURATION_MS": "1000"])
            case .version: answer = request.answer(data: ["version": .string(clientVersion)])
            case .blobs(let block, let hashes):
                let wanted: Set<Hash32> = Set(hashes)
                if let slot = request.slot {
                    let heights: [Height] = try heights(inSlot: slot, holding: wanted)
                    let found: [Bytes] = try await blobs(at: heights, among: wanted)
                    answer = heights.last.map { request.answer(blobs: found, height: $0) }
                } else {
                    answer = try await blobs(in: .string(block), among: wanted).map { request.answer(blobs: $0) }
                }
            }
        } catch {
            throw BeaconError((error.cause as? BlobAbsence)?.httpStatus ?? 500, error.message)
        }
        guard let answer else { throw .blockNotFound }
        return answer
    }

    /// Sealed blocks are at least a millisecond apart, and each can be followed by one run of derived blocks.
    private static let slotBlocksMax: Int = 2_001
    /// 32 MiB of JSON.
    private static let slotBlobsMax: Int = 128

    private func genesisTime() throws(RPCError) -> UInt64? { try blocks.block(at: 0)?.header.timestamp }

    /// Clients count the blobs, so the first block that has all wanted ones answers alone.
    private func heights(inSlot slot: UInt64, holding wanted: Set<Hash32>) throws(RPCError) -> [Height] {
        let all: [Height] = try heights(inSlot: slot)
        for height in all where !wanted.isEmpty {
            let hashes: [Hash32] = try blocks.block(at: height)?.block.transactions.flatMap(\.blobVersionedHashes) ?? []
            if wanted.isSubset(of: hashes) { return [height] }
        }
        return all
    }

    /// The blocks with the slot's timestamp. One block stands for each run of derived blocks, which are empty.
    private func heights(inSlot slot: UInt64) throws(RPCError) -> [Height] {
        guard let start = try genesisTime(), slot <= .max - start else { return [] }
        let (time, head): (UInt64, Height) = (start + slot, chain.headHeight)
        return try reading { () throws(ChainReadError) in
            var (next, last): (Height, Height) = (firstHeight, head)
            while next < last {
                let middle: Height = next + (last - next) / 2
                // A follower can lack the earliest blocks.
                let isEarlier: Bool = try chain.header(at: middle).map { $0.timestamp < time } ?? true
                if isEarlier { next = middle + 1 } else { last = middle }
            }
            var found: [Height] = []
            while found.count < Self.slotBlocksMax, next <= head, try chain.header(at: next)?.timestamp == time {
                found.append(next)
                next = try (chain.emptyRun(at: next)?.upperBound ?? next) + 1
            }
            return found
        }
    }

    private func blobs(at heights: [Height], among wanted: Set<Hash32>) async throws(RPCError) -> [Bytes] {
        var found: [Bytes] = []
        for height in heights {
            found += try await blobs(in: .quantity(height), among: wanted) ?? []
            guard found.count <= Self.slotBlobsMax else {
                throw .server("this slot has more than \(Self.slotBlobsMax) blobs: select some with versioned_hashes")
            }
        }
        return found
    }

    /// The blobs in the order of the block, or nil if there is no such block. An empty `wanted` selects all.
    private func blobs(in block: JSONValue, among wanted: Set<Hash32>) async throws(RPCError) -> [Bytes]? {
        let arguments: Arguments = .init(values: [requestDialect?.adapt(block, of: .blockOrHash) ?? block])
        guard let transactions = try blobTransactions(in: arguments.blockOrHash(0)) else { return nil }
        var found: [CommittedBlob] = []
        for sealed in transactions {
            if wanted.isEmpty {
                found += try await sidecar(of: sealed.transaction, at: sealed.header.number)?.blobs ?? []
            } else if !wanted.isDisjoint(with: sealed.transaction.blobVersionedHashes) {
                found += try await requiredSidecar(of: sealed).blobs.filter { wanted.contains($0.versionedHash) }
            }
        }
        return found.map(\.data)
    }
}
