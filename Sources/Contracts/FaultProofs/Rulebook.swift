import Chain
import EVM
import Primitives
import Validation

/// Finds the rule that evidence shows to be broken. Signatures and hashes are checked elsewhere.
///
/// Prover and verifier both ask here, so that what is published is what convinces.
struct Rulebook {
    let chain: ChainSpec
    let councils: ProvenCouncils

    /// - Parameter councils: Those of genesis where nil.
    init(_ chain: ChainSpec, councils: ProvenCouncils?) {
        self.chain = chain
        self.councils = councils ?? ProvenCouncils(chain.genesis)
    }

    private var rules: ChainRules { chain.rules }
    /// What votes about the block at `height` are signed for.
    func identity(at height: Height) -> ChainIdentity { chain.eras.identity(at: height) }

    /// Those who agree on the child of `parent` at `height`.
    func committee(at height: Height, parent: Hash32) -> Committee {
        councils.council(at: height).committee(at: height, parent: parent, sizeMax: rules.committeeSizeMax)
    }

    /// What a header breaks by itself, given what its signers say of it.
    func fault(of header: Header, _ blockExtension: BlockExtension, accusation: Accusation) -> BlockFault? {
        guard header.number == accusation.height else {
            return BlockFault(
                rule: .number, expected: "\(accusation.height), the height that was signed", found: "\(header.number)")
        }
        if header.number == chain.genesis.height + 1, header.parentHash != chain.genesis.lastHash {
            return BlockFault(
                rule: .parentHash, expected: "genesis \(chain.genesis.lastHash)", found: "\(header.parentHash)")
        }
        if let recovery = chain.eras.recovery(beginningAt: header.number),
            header.parentHash != recovery.block
        {
            return BlockFault(
                rule: .parentHash, expected: "\(recovery.block), the block that the chain was rolled back to",
                found: "\(header.parentHash)")
        }
        let committee = committee(at: header.number, parent: header.parentHash)
        if case .proposed(let proposal) = accusation {
            let proposer = committee.proposer(height: header.number, round: proposal.vote.round).address
            guard proposal.validator == proposer else {
                return BlockFault(
                    rule: .proposer, expected: "a proposal by \(proposer)", found: "one by \(proposal.validator)")
            }
        }
        return caught { () throws(BlockFault) in
            try checkHeader(
                header, blockExtension, committee: committee, council: councils.council(at: header.number),
                round: accusation.roundBound, on: chain)
        }
    }

    /// What a header breaks against the parent that it names.
    func fault(
        of header: Header, _ blockExtension: BlockExtension, childOf parent: Header, _ parentExtension: BlockExtension
    ) -> BlockFault? {
        caught { () throws(BlockFault) in
            try checkHeader(
                header, blockExtension, after: parent, parentExtension, parentHash: header.parentHash,
                on: chain.inForce(after: parentExtension))
        }
    }

    /// What the body of a block breaks as a whole. Its transactions by themselves are another matter.
    func faultOfBody(_ block: Block) -> BlockFault? {
        let extensionHash = block.extension.hash
        guard block.header.extraData == extensionHash.bytes else {
            return BlockFault(rule: .extraData, expected: "\(extensionHash)", found: block.header.extraData.hex)
        }
        return caught { () throws(BlockFault) in try checkBodyAsWhole(block, under: rules) }
    }

    /// The senders of the transactions of a block with `header`, or the first rule that one breaks by itself.
    func senders(of transactions: [Transaction], in header: Header) -> Result<[Address], BlockFault> {
        do throws(BlockFault) {
            return .success(try TransactionRules(header, under: rules).checkAll(transactions))
        } catch {
            return .failure(error)
        }
    }

    /// The sender of the transaction at `position` of a block with `header`, or the rule that it breaks by itself.
    func sender(
        of transaction: Transaction, at position: Int, in header: Header
    ) -> Result<Address, BlockFault> {
        do throws(BlockFault) {
            return .success(try TransactionRules(header, under: rules).sender(of: transaction, at: position))
        } catch {
            return .failure(error)
        }
    }

    /// What a transaction does on the state that its witness shows.
    func run(
        _ subject: TransactionCase, committedTo blockExtension: BlockExtension,
        _ execution: TransactionEvidence.Execution
    ) throws(ReplayFailure) -> TransactionReplay {
        try replay(
            subject, stateRoot: execution.parent.stateRoot, accessListRoot: blockExtension.accessListRoot,
            witness: execution.witness, on: chain.inForce(after: execution.parentExtension))
    }

    /// What a block breaks against the state, having kept all other rules.
    func fault<Ledger: LedgerReader>(
        of block: Block, after parent: Header, _ parentExtension: BlockExtension, accusation: Accusation,
        senders: [Address], reading ledger: RecordingLedger<Ledger>
    ) throws(Ledger.Failure) -> BlockFault? {
        let known = Dictionary(zip(block.transactions.map(\.hash), senders), uniquingKeysWith: { first, _ in first })
        let ancestry = Ancestry(
            parent: parent, parentExtension: parentExtension, council: councils.council(at: block.number),
            committee: committee(at: block.number, parent: block.header.parentHash))
        do throws(ValidationFailure<Ledger.Failure>) {
            _ = try validate(
                block, after: ancestry, reading: ledger, on: chain, round: accusation.roundBound, senders: known)
            return nil
        } catch {
            if let overflow = ledger.overflow { return overflow }
            switch error {
            case .invalid(let fault): return fault
            case .unreadable(let failure): throw failure
            }
        }
    }

    private func caught(_ check: () throws(BlockFault) -> Void) -> BlockFault? {
        do throws(BlockFault) {
            try check()
            return nil
        } catch {
            return error
        }
    }
}
