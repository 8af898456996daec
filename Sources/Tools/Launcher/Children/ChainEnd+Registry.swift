public import Chain
public import ChainClient
internal import Configuration
internal import Crypto
internal import FaultProofs
public import Primitives
public import SystemContracts

// What a chain says of those below it.
extension ChainEnd {
    /// What a chain has to know that is made to stand below this one.
    ///
    /// - Parameter taken: Chain ids of others, which may not be registered yet.
    public func placement(besides taken: [UInt64] = []) async throws(TestnetError) -> Placement {
        guard
            try await results([RPCRequest("eth_getCode", .string(SystemAddress.chainRegistry.hex), "latest")])[0]
                .text != "0x"
        else {
            throw .operation(
                "chain \(id) cannot have child chains",
                reason: "\"children\" is not set to true in its manifest or genesis")
        }
        let line = try await lineage()
        // What somebody signs for one chain must not hold on another.
        let known = Set(taken + line.map(\.id)).union(await line[0].descendantIDs(levels: ParentTerms.lineMax + 1))
        var child = line[0].id + 1
        while try await standing(of: child) != nil || known.contains(child) { child += 1 }
        let genesis = try await line[0].genesis()
        let (identity, council) = try await line[0].sealers(of: genesis.identity)
        var terms = ParentTerms(
            chainID: genesis.rules.chainID, identity: identity, council: council,
            committeeSizeMax: UInt64(genesis.rules.committeeSizeMax))
        terms.line = line.dropFirst().map(\.id)
        guard terms.line.count <= ParentTerms.lineMax else {
            throw .operation(
                "chain \(id) cannot have child chains",
                reason: "it has \(terms.line.count.counted("ancestor")), and the maximum is \(ParentTerms.lineMax)")
        }
        return Placement(parent: terms, chainID: child)
    }

    /// JSON-RPC of all nodes of this network, as its launcher knows them; none where it has none.
    public func nodes() async -> [RPCAddress] {
        let network = try? await client.call("testnet_network")
        return (network?["nodes"]?.items ?? []).compactMap { $0["url"]?.text.flatMap { try? RPCAddress(parsing: $0) } }
    }

    /// The last block that a child has committed to.
    public func committedHeight(of child: UInt64, inNextBlock: Bool = false) async throws(TestnetError) -> Height {
        try await commitment(RegistryCall.latest(child), inNextBlock: inNextBlock)
    }

    /// The last block of a child that is final.
    func finalHeight(of child: UInt64, inNextBlock: Bool = false) async throws(TestnetError) -> Height {
        try await commitment(RegistryCall.finalized(child), inNextBlock: inNextBlock)
    }

    private func commitment(_ question: Bytes, inNextBlock: Bool) async throws(TestnetError) -> Height {
        let answer = try await ask(SystemAddress.chainRegistry, question, inNextBlock: inNextBlock)
        guard let height = RegistryCall.height(in: answer) else {
            throw .operation(
                "chain \(id) has no chain registry", reason: "it was created without support for child chains")
        }
        return height
    }

    /// Chain ids of those below, as far as their nodes answer.
    private func descendantIDs(levels: Int) async -> Set<UInt64> {
        guard levels > 0, let children = try? await results([RPCRequest("council_children")])[0].items else {
            return []
        }
        var found: Set<UInt64> = []
        for child in children {
            if let id = child["chainId"]?.number.asUInt64 { found.insert(id) }
            guard let url = child["url"]?.text, let address = try? RPCAddress(parsing: url),
                let end = try? await ChainEnd(address)
            else { continue }
            found.formUnion(await end.descendantIDs(levels: levels - 1))
        }
        return found
    }

    /// This chain and those above it, from the top down.
    package func lineage() async throws(TestnetError) -> [ChainEnd] {
        var line = [self]
        while line.count <= ParentTerms.lineMax + 1 {
            let above = try await line[0].results([RPCRequest("council_parent")])[0]
            guard !above.isNull else { break }
            guard let node = above["node"]?.text, let address = try? RPCAddress(parsing: node) else {
                throw .operation(
                    "\(line[0].client.endpoint) does not report the URL of its parent chain",
                    reason: "its configuration has no \"parentNode\"")
            }
            line.insert(try await ChainEnd(address), at: 0)
        }
        return line
    }

    /// The id of the first chain in a `lineage` that the one above it has frozen.
    package static func firstFrozen(in line: [ChainEnd]) async throws(TestnetError) -> UInt64? {
        for (upper, lower) in zip(line, line.dropFirst()) where try await upper.standing(of: lower.id)?.isFrozen == true
        {
            return lower.id
        }
        return nil
    }

    /// What votes are signed for here by now, and the hash of the council that seals the next block.
    package func sealers(
        of genesis: ChainIdentity
    ) async throws(TestnetError) -> (identity: Hash32, council: Hash32) {
        let answers = try await results([RPCRequest("council_decision", "latest"), RPCRequest("council_members")])
        guard let council = answers[1]["councilHash"]?.text.flatMap({ try? Hash32(hex: $0) }) else {
            throw .operation("\(client.endpoint) did not return the council of chain \(id)", reason: answers[1].summary)
        }
        guard !answers[0].isNull, let decision = try? Decision(rlp: Self.bytes(answers[0])) else {
            return (genesis.genesis, council)
        }
        return (decision.continuation.identity(of: genesis).genesis, council)
    }

    /// What the registry of this chain says of a chain below it; nil where it knows none of that chain id.
    ///
    /// - Parameter height: After which block; after the latest where nil.
    public func standing(
        of child: UInt64, at height: Height? = nil
    ) async throws(TestnetError) -> RegistryCall.Standing? {
        let call: JSONTree = [
            "to": .string(SystemAddress.chainRegistry.hex), "data": .string(RegistryCall.child(child).hex),
        ]
        let block: JSONTree = height.map { .string($0.quantity) } ?? "latest"
        let answer: JSONTree
        do throws(RPCClientError) {
            answer = try await client.call("eth_call", call, block)
        } catch {
            // It reverts where there is none.
            if case .refused = error { return nil }
            throw .operation(Self.silence, reason: "\(error)")
        }
        return RegistryCall.standing(in: try Self.bytes(answer))
    }

    /// Makes the chain of `genesis` a child of this one, with `bond` peb at stake.
    ///
    /// - Parameter window: Blocks of this chain after which a commitment is final.
    public func register(_ genesis: Genesis, window: UInt64, bond: UInt256) async throws(TestnetError) {
        try await send(RegistryCall.register(genesis, window: window), to: SystemAddress.chainRegistry, value: bond)
    }

    /// The registry's decision, in a block up to `height`, that has ended the era in which a child signed for `identity`.
    public func verdict(
        on child: UInt64, ending identity: Hash32, through height: Height
    ) async throws(TestnetError) -> RegistryCall.Verdict? {
        let topics: [JSONTree] = [.string(RegistryCall.wentBackTopic.hex), .string(UInt256(child).hash.hex)]
        var found: RegistryCall.Verdict?
        try await readLogs(of: SystemAddress.chainRegistry, topics, in: 0...height, backwards: true) {
            (logs) throws(TestnetError) in
            found = try logs.compactMap { $0["data"] }.map(Self.bytes).compactMap(RegistryCall.verdict)
                .first { $0.continuation.previous == identity }
            return found == nil
        }
        return found
    }

    /// Nodes of the state after block `height` that show that a child has committed to a block.
    func witness(
        that block: Hash32, of child: UInt64, isFinalAt height: Height
    ) async throws(TestnetError) -> [Bytes] {
        let registry = SystemAddress.chainRegistry
        let terms = RegistryCall.termsSlot(of: child)
        let slots = RegistryCall.commitmentSlots(
            of: child, by: try await storage(of: registry, [terms], at: height)[0])
        let blocks = try await storage(of: registry, slots.map(\.block), at: height)
        guard let index = blocks.firstIndex(of: UInt256(block)) else {
            throw .operation(
                "chain \(child) has no checkpoint for block \(block.hex)", reason: "it may have been rolled back")
        }
        return try await witness(
            of: registry, [terms, slots[index].heights] + slots[...index].map(\.block), at: height)
    }

    /// The highest block up to `head` that the council of `first` has sealed: the one after it would be strange to those
    /// who know that council alone.
    func lastSealed(bySameCouncilAs first: Height, through head: Height) async throws(TestnetError) -> Height {
        let council = try await council(at: first).hash
        var (low, high) = (first, head)
        while low < high {
            let middle = low + (high - low + 1) / 2
            if try await self.council(at: middle).hash == council { low = middle } else { high = middle - 1 }
        }
        return low
    }

    // MARK: A chain below another one

    /// What the chain began with.
    package func genesis() async throws(TestnetError) -> Genesis {
        let encoded = try Self.bytes(try await results([RPCRequest("council_genesis")])[0])
        do throws(RLPError) {
            return try Genesis(rlp: encoded)
        } catch {
            throw .operation("\(client.endpoint) did not return a valid genesis", reason: "\(error)")
        }
    }

    /// The proof that the council has sealed something wrong, which made the node stop; nil where it goes on.
    func proofOfStandstill() async throws(TestnetError) -> FaultProof? {
        guard let id = try await results([RPCRequest("ranger_status")])[0]["stopped"]?["fault"], !id.isNull else {
            return nil
        }
        guard let proof = try await results([RPCRequest("ranger_getFault", id)])[0]["proof"] else { return nil }
        let encoded = try Self.bytes(proof)
        do throws(ProofRejection) {
            return try FaultProof(checking: encoded)
        } catch {
            throw .operation("\(client.endpoint) returned an invalid proof for fault \(id.summary)", reason: "\(error)")
        }
    }
}
