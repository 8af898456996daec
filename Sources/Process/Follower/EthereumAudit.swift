import Calls
import Chain
import EVM
import EthereumChain
import NodeAPI
import Primitives
import Seals
import Storage
import Validation

/// Goes over an Ethereum chain.
struct EthereumAudit: ChainAudit {
    private let network: EthereumNetwork
    let store: ForeignStore
    private var watch: SealWatch?
    private(set) var tally = AuditTally()
    private var parent: (header: EthereumHeader, hash: Hash32)
    var isStopped = false
    private(set) var firstState: Height?
    private let machine = Machine()

    /// Goes on where `store` stands.
    init(_ network: EthereumNetwork, _ store: ForeignStore) throws(StorageError) {
        (self.network, self.store) = (network, store)
        let genesis = network.genesis
        if store.height > 0, let note = try store.note() {
            do throws(RLPError) {
                var decoder = RLPDecoder(note)
                var list = try decoder.list()
                let header = try EthereumHeader(from: &list)
                parent = (header, try list.hash())
                tally = try AuditTally(from: &list)
                watch = try network.seals.map { settings throws(RLPError) in try SealWatch(settings, from: &list) }
                if !list.isAtEnd { firstState = try list.uint64() }
                try list.finish()
            } catch {
                throw .corrupted(
                    path: store.path, what: "the audit's progress record", expected: "a valid record", found: "\(error)"
                )
            }
            return
        }
        parent = (genesis.header, genesis.hash)
        if store.ledger.stateRoot == genesis.header.stateRoot { firstState = 0 }
        if let settings = network.seals {
            do throws(RLPError) {
                watch = SealWatch(settings, genesis: try settings.read(genesis.header))
            } catch {
                throw .corrupted(
                    path: store.path, what: "the genesis", expected: "a list of validators", found: "\(error)")
            }
        }
    }

    var next: Height { parent.header.number + 1 }

    /// A quorum's block is final at once; in Clique one signer makes a block, and more than half of them must have built
    /// on it.
    var depth: Height {
        guard let watch, watch.settings.format[next] == .clique else { return 0 }
        return Height(watch.validators.count / 2 + 1)
    }

    mutating func follow(
        _ prepared: PreparedBlock, conceding concedes: Bool
    ) throws(AuditFailure) -> BlockConsequences? {
        let block = prepared.block
        guard block.header.parentHash == parent.hash else { throw .flawed(.detached) }
        var watch = watch
        let report = try follow(prepared, &watch, under: network.rules, conceding: concedes)
        var result: EthereumBlockResult?
        if !isStopped {
            try check(block, conceding: concedes)
            if firstState == nil { try pass(prepared) } else { result = try execute(prepared) }
        }
        let permissioned = network.rules.permissioned?[block.header]
        tally.count(
            transactions: block.transactions.count,
            private: permissioned.map { block.transactions.count(where: $0.hides) } ?? 0, report)
        self.watch = watch
        parent = (block.header, block.hash)
        return result.map { BlockConsequences($0, of: block, under: permissioned) }
    }

    func quorum(of prepared: PreparedBlock) -> [Address]? {
        guard let sealed = prepared.sealed, let watch else { return nil }
        // If the contract cannot be asked, the validators of the previous block are the best that is known.
        let named = watch.settings.contract[sealed.header].flatMap {
            hasState ? try? validators(by: $0, under: network.rules) : nil
        }
        return watch.quorum(of: sealed, named: named)
    }

    /// Whether the state before the next block is known.
    private var hasState: Bool { !isStopped && firstState != nil }

    private func follow(
        _ prepared: PreparedBlock, _ watch: inout SealWatch?, under rules: EthereumRules, conceding concedes: Bool
    ) throws(AuditFailure) -> SealReport? {
        guard let sealed = prepared.sealed, watch != nil else { return nil }
        var named: [Address]?
        if let contract = watch?.settings.contract[sealed.header] {
            // Whom it names is not known where the state is not.
            guard hasState else {
                watch?.concede(sealed)
                return nil
            }
            named = try validators(by: contract, under: rules)
        }
        do throws(SealFault) {
            return try watch?.follow(sealed, named: named)
        } catch {
            guard concedes else { throw .flawed(BlockFlaw(error, under: network.seals)) }
            watch?.concede(sealed)
            return nil
        }
    }

    private func validators(by contract: Address, under rules: EthereumRules) throws(AuditFailure) -> [Address] {
        do throws(EthereumFailure<StorageError>) {
            return try EthereumChain.validators(
                namedBy: contract, after: parent.header, reading: store.ledger, under: rules, machine: machine)
        } catch {
            switch error {
            case .invalid(let fault): throw .flawed(BlockFlaw(.rules, fault))
            case .unreadable(let failure): throw .unreadable(failure)
            }
        }
    }

    private func check(_ block: EthereumBlock, conceding concedes: Bool) throws(AuditFailure) {
        do throws(EthereumFault) {
            try checkSealed(block, after: parent.header, hash: parent.hash, under: network.rules)
        } catch {
            var flaw = BlockFlaw(.rules, error)
            flaw.isEnforced = network.rules.permissioned?[block.header].unenforced.contains(error.rule) != true
            guard concedes, !flaw.isEnforced else { throw .flawed(flaw) }
        }
    }

    // MARK: Doubt

    var doubtAboutEncoding: String? { network.caveats.first { $0.covers(undecodableAt: next) }?.reason }

    func doubt(about prepared: PreparedBlock, _ flaw: BlockFlaw, following: UInt64?) throws(StorageError) -> String? {
        // Block 1 may come long after the genesis, so block 2 can be the first that shows the period.
        let header = prepared.block.header
        if flaw.rule == SealRule.period.rawValue, header.number <= 2, let following, following >= header.timestamp,
            let period = network.seals?.blockPeriod[header], following - header.timestamp < period
        {
            return "the chain has had a shorter block period than the genesis configures from its start"
        }
        for variant in network.variants(for: prepared.block) where flaw.kind == .result || !variant.isContradicted {
            if try accepts(prepared, under: variant) { return variant.cause }
        }
        return network.caveat(about: prepared.block, breaking: flaw.rule)
    }

    /// Whether the next block passes every check under `variant`.
    private func accepts(_ prepared: PreparedBlock, under variant: RuleVariant) throws(StorageError) -> Bool {
        var watch = watch
        if let seals = variant.seals { watch?.settings = seals }
        do throws(AuditFailure) {
            _ = try follow(prepared, &watch, under: variant.rules, conceding: false)
        } catch {
            if case .unreadable(let failure) = error { throw failure }
            return false
        }
        let block = prepared.block
        guard (try? checkSealed(block, after: parent.header, hash: parent.hash, under: variant.rules)) != nil else {
            return false
        }
        guard hasState else { return true }
        return try variant.reproduces(block, by: prepared.sealed?.proposer, reading: store.ledger)
    }

    // MARK: Execution

    /// Takes a block as it is, since the state before it is not there. The one that was given may be that after it.
    private mutating func pass(_ prepared: PreparedBlock) throws(AuditFailure) {
        do throws(StorageError) {
            let (senders, changes) = (prepared.senders.compactMap(\.self), StateChanges())
            try keep(prepared, [], by: senders, changes, settle(changes, on: store.ledger))
        } catch {
            throw .unreadable(error)
        }
        if prepared.block.header.stateRoot == store.ledger.stateRoot { firstState = prepared.height }
    }

    private func keep(
        _ prepared: PreparedBlock, _ receipts: [Receipt], by senders: [Address], _ changes: StateChanges,
        _ settlement: Settlement
    ) throws(StorageError) {
        if store.isFlushDue { try flush() }
        let (block, header) = (prepared.block, prepared.block.header)
        try store.append(
            prepared.stored, block.transactions, timestamp: header.timestamp, gasUsed: header.gasUsed,
            receipts: receipts, senders: senders, changes: changes, settlement: settlement)
    }

    private func execute(_ prepared: PreparedBlock) throws(AuditFailure) -> EthereumBlockResult {
        let result: EthereumBlockResult
        do throws(EthereumFailure<StorageError>) {
            result = try EthereumChain.execute(
                prepared.block, by: prepared.sealed?.proposer, from: prepared.senders, reading: store.ledger,
                under: network.rules, machine: machine)
        } catch {
            switch error {
            case .invalid(let fault): throw .flawed(BlockFlaw(.result, fault))
            case .unreadable(let failure): throw .unreadable(failure)
            }
        }
        do throws(EthereumFault) {
            try result.check(prepared.block.header)
        } catch {
            var flaw = BlockFlaw(.result, error)
            let block = prepared.block
            flaw.consequences = BlockConsequences(result, of: block, under: network.rules.permissioned?[block.header])
            throw .flawed(flaw)
        }
        do throws(StorageError) {
            try keep(prepared, result.receipts, by: result.senders, result.changes, result.settlement)
        } catch {
            throw .unreadable(error)
        }
        return result
    }

    /// Only what a block leads to can be shown without all that was before it.
    func bundle(_ prepared: PreparedBlock, against flaw: BlockFlaw) throws(StorageError) -> Bytes? {
        guard !isStopped, flaw.kind == .result else { return nil }
        let recorder = WitnessRecorder(store.ledger)
        do throws(EthereumFailure<StorageError>) {
            _ = try EthereumChain.execute(
                prepared.block, by: prepared.sealed?.proposer, from: prepared.senders, reading: recorder,
                under: network.rules, machine: machine)
        } catch {
            // A transaction that cannot run has read what shows that.
            if case .unreadable(let failure) = error { throw failure }
        }
        // `verify-fault` tries the same variants, and needs the state that they read.
        for variant in network.variants(for: prepared.block) {
            _ = try variant.reproduces(prepared.block, by: prepared.sealed?.proposer, reading: recorder)
        }
        var ancestors = [parent.header]
        let oldest = recorder.witness.oldestBlock ?? parent.header.number
        while let first = ancestors.first, first.number > oldest {
            guard let header = try? store.block(at: first.number - 1)?.block().header else { return nil }
            ancestors.insert(header, at: 0)
        }
        return BlockBundle(
            prepared.block, of: network, after: ancestors, recorder.witness.state + recorder.witness.codes
        ).rlp
    }

    var note: Bytes {
        var note = RLPEncoder()
        note.list { list in
            list.append(parent.header)
            list.append(parent.hash)
            list.append(tally)
            if let watch { list.append(watch) }
            if let firstState { list.append(firstState) }
        }
        return note.bytes
    }
}
