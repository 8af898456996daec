import ABI
package import Chain
package import ChainAccess
package import ChildChainContracts
package import Primitives

// What the registry of a chain says about its child chains.
extension ChainView {
    /// Nil if no child with this chain id is registered.
    package func registration(
        of child: UInt64, at block: BlockID = .latest
    ) async throws(ChainError) -> RegistryCall.Standing? {
        do throws(ChainError) {
            return RegistryCall.standing(in: try await call(Self.registry, RegistryCall.child(child), at: block))
        } catch {
            guard error.rejection == .reverted else { throw error }
            return nil
        }
    }

    /// The child's last block with a checkpoint.
    package func checkpointHeight(of child: UInt64, at block: BlockID = .latest) async throws(ChainError) -> Height {
        try await checkpoint(RegistryCall.latest(child), at: block)
    }

    /// The child's last block whose checkpoint can no longer be refuted.
    package func finalizedHeight(of child: UInt64, at block: BlockID = .latest) async throws(ChainError) -> Height {
        try await checkpoint(RegistryCall.finalized(child), at: block)
    }

    private func checkpoint(_ query: Bytes, at block: BlockID) async throws(ChainError) -> Height {
        guard let height = RegistryCall.height(in: try await call(Self.registry, query, at: block)) else {
            throw .failed(
                "chain \(chainID) has no chain registry", reason: "it was created without support for child chains")
        }
        return height
    }

    /// The accounts whose endorsement makes a checkpoint of the child final. Requires the `chainTree` amendment.
    package func rangers(of child: UInt64) async throws(ChainError) -> [Address] {
        try await read(RegistryABI.rangers, child, of: Self.registry)
    }

    /// The registry's rollback, in a block up to `height`, that ended the era in which a child signed for `identity`.
    package func verdict(
        on child: UInt64, ending identity: Hash32, through height: Height
    ) async throws(ChainError) -> RegistryCall.Verdict? {
        try await verdict(on: child, through: height) { $0.previous == identity }
    }

    /// The registry's rollback of a child, in a block up to `height`, whose recovery record meets `condition`.
    func verdict(
        on child: UInt64, through height: Height, where condition: (RecoveryRecord) -> Bool
    ) async throws(ChainError) -> RegistryCall.Verdict? {
        let query = LogQuery(contract: Self.registry, topics: [[RegistryCall.wentBackTopic], [UInt256(child).hash]])
        var found: RegistryCall.Verdict?
        try await readLogs(matching: query, in: 0...height, backwards: true) { logs in
            found = logs.compactMap { RegistryCall.verdict(in: $0.data) }.first { condition($0.recovery) }
            return found == nil
        }
        return found
    }

    /// A block of a child that was recently published on this chain. An older publication has to be requested again.
    func publishedBlock(_ height: Height, of child: UInt64) async throws(ChainError) -> CertifiedBlock? {
        let topics = [RegistryCall.shownTopics, [UInt256(child).hash], [UInt256(height).hash]]
        let head = try await self.height()
        let logs = try await allLogs(
            matching: LogQuery(contract: Self.registry, topics: topics),
            in: head - min(head, Self.publicationBlocksMax)...head)
        return RegistryCall.block(in: logs.map { ($0.topics[0], $0.data) })
    }

    /// The trie nodes that prove, after block `height`, a child's checkpoint for `block` and all later ones.
    package func checkpointWitness(
        for block: Hash32, of child: UInt64, at height: Height
    ) async throws(ChainError) -> [Bytes] {
        let terms = RegistryCall.termsSlot(of: child)
        let slots = RegistryCall.commitmentSlots(
            of: child, by: try await storage(of: Self.registry, [terms], at: .height(height))[0])
        let blocks = try await storage(of: Self.registry, slots.map(\.block), at: .height(height))
        guard let index = blocks.firstIndex(of: UInt256(block)) else {
            throw .failed(
                "chain \(child) has no checkpoint for block \(block.hex)", reason: "it may have been rolled back")
        }
        return try await witness(
            of: Self.registry, [terms] + slots[...index].flatMap { [$0.block, $0.heights] }, at: height)
    }

    /// The highest block up to `head` that the council of block `first` sealed. A light client that knows only that
    /// council cannot verify a later one.
    package func lastBlock(sealedByCouncilOf first: Height, through head: Height) async throws(ChainError) -> Height {
        let council = try await council(sealing: .height(first)).hash
        var (low, high) = (first, head)
        while low < high {
            let middle = low + (high - low + 1) / 2
            if try await self.council(sealing: .height(middle)).hash == council {
                low = middle
            } else {
                high = middle - 1
            }
        }
        return low
    }

    /// The hash that votes are signed for in the current era.
    package func eraIdentity(since genesis: ChainIdentity) async throws(ChainError) -> Hash32 {
        (try await latestRecovery()?.identity(of: genesis) ?? genesis).genesis
    }

    private static var registry: Address { SystemAddress.chainRegistry }
    /// How far back `publishedBlock` searches.
    private static var publicationBlocksMax: Height { 1_000 }
}

extension ContractCall {
    package static func registry(_ data: Bytes, value: UInt256 = 0) -> ContractCall {
        ContractCall(to: SystemAddress.chainRegistry, data: data, value: value)
    }
}
