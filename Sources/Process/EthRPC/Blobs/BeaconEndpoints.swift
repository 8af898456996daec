import Blobs
import Calls
import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

extension RPCContext {
    /// Serves the beacon API (blobs.md). Slots count from block 0, and a block root is a block hash.
    package func beaconAnswer(to request: BeaconRequest) async throws(BeaconError) -> HTTPAnswer {
        let slotSeconds: UInt64? = request.usesSlots ? 1 : defaultSlotSeconds
        if case .spec = request.subject, slotSeconds == nil {
            throw BeaconError(
                404, "This URL takes block numbers. For slots, append \(BeaconRequest.slotsPrefix) to it.")
        }
        let answer: HTTPAnswer?
        do throws(RPCError) {
            switch request.subject {
            case .genesis: answer = try genesisTime().map(request.answer(genesisTime:))
            case .spec:
                answer = slotSeconds.map {
                    request.answer(data: [
                        "SECONDS_PER_SLOT": .string(String($0)), "SLOT_DURATION_MS": .string(String($0 * 1_000)),
                    ])
                }
            case .version: answer = request.answer(data: ["version": .string(clientVersion)])
            case .blobs(let block, let hashes):
                let wanted: Set<Hash32> = Set(hashes)
                if let slot = request.slot, let slotSeconds {
                    let heights: [Height] = try heights(inSlot: slot, of: slotSeconds, holding: wanted)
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

    /// The length of a slot at the URL without a prefix: the configured block time, rounded up. Nil if a number means a
    /// block there.
    private var defaultSlotSeconds: UInt64? {
        guard cheatCodes.tool.hasSlotsOfBlockTime else { return nil }
        let blockTime: Duration? =
            switch cheatCodes.initialMining {
            case .every(let interval): .milliseconds(interval)
            // Mixed mining, whose block time is the period of empty blocks.
            case .configured: rhythm?.period
            case .onDemand, .byHand: nil
            }
        return blockTime.map { max(1, UInt64($0.components.seconds) + ($0.components.attoseconds > 0 ? 1 : 0)) }
    }

    /// Enough for any one second: sealed blocks are at least a millisecond apart, and each can be followed by one run of
    /// derived blocks.
    private static let slotBlocksMax: Int = 2_001
    /// 32 MiB of JSON.
    private static let slotBlobsMax: Int = 128

    private func genesisTime() throws(RPCError) -> UInt64? { try blocks.block(at: 0)?.header.timestamp }

    /// Clients count the blobs, so the first block that has all wanted ones answers alone.
    private func heights(inSlot slot: UInt64, of seconds: UInt64, holding wanted: Set<Hash32>) throws(RPCError)
        -> [Height]
    {
        let all: [Height] = try heights(inSlot: slot, of: seconds)
        guard all.count <= Self.slotBlocksMax else {
            throw .server("this slot has more than \(Self.slotBlocksMax.grouped) blocks: name a block by its hash")
        }
        for height in all where !wanted.isEmpty {
            if try wanted.isSubset(of: blobHashes(at: height)) { return [height] }
        }
        return all
    }

    private func blobHashes(at height: Height) throws(RPCError) -> [Hash32] {
        try blocks.block(at: height)?.block.transactions.flatMap(\.blobVersionedHashes) ?? []
    }

    /// The blocks with a timestamp in the slot. One block stands for each run of derived blocks, which are empty.
    private func heights(inSlot slot: UInt64, of seconds: UInt64) throws(RPCError) -> [Height] {
        guard let start = try genesisTime(), slot <= (.max - start) / seconds else { return [] }
        let time: UInt64 = start + slot * seconds
        let head: Height = chain.headHeight
        return try reading { () throws(ChainReadError) in
            var (next, last): (Height, Height) = (firstHeight, head)
            while next < last {
                let middle: Height = next + (last - next) / 2
                // A follower can lack the earliest blocks.
                let isEarlier: Bool = try chain.header(at: middle).map { $0.timestamp < time } ?? true
                if isEarlier { next = middle + 1 } else { last = middle }
            }
            var found: [Height] = []
            while found.count <= Self.slotBlocksMax, next <= head, let header = try chain.header(at: next),
                header.timestamp >= time, header.timestamp - time < seconds
            {
                found.append(next)
                next = try (chain.emptyRun(at: next)?.upperBound ?? next) + 1
            }
            return found
        }
    }

    private func blobs(at heights: [Height], among wanted: Set<Hash32>) async throws(RPCError) -> [Bytes] {
        var found: [Bytes] = []
        // Several blocks can have the same blob, and a client that names it expects it once.
        var missing: Set<Hash32> = wanted
        for height in heights where wanted.isEmpty || !missing.isEmpty {
            found += try await blobs(in: .quantity(height), among: missing) ?? []
            missing.subtract(try blobHashes(at: height))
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
