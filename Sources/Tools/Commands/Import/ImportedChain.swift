import Calls
import Chain
import ChainClient
import ClientProfiles
import Crypto
import EVM
import EthRPC
import EthereumChain
import Primitives
import RPCServer
import Seals
import Trie
import Validation

/// An Ethereum chain that others have sealed, held in memory and served as it is.
final class ImportedChain: Sendable {
    let rules: EthereumRules
    private let seals: SealSettings?
    private let blocks: [EthereumBlock]
    private let heights: [Hash32: Height]
    private let locations: [Hash32: TransactionLocation]
    /// From the block after `archive.firstHeight` on.
    private let receipts: [[Receipt]]
    private let senders: [[Address]]
    private let archive: EthereumArchive
    private let addressEntries: [Address: [AddressEntry]]

    /// Replays the chain.
    ///
    /// - Parameters:
    ///   - files: All blocks from the genesis or block 1 on.
    ///   - state: The accounts after some block, from which on blocks are executed; nil starts from the genesis.
    init(_ genesis: EthereumGenesis, _ files: [ChainFile], state: [GenesisAccount]?) throws(ImportProblem) {
        (rules, seals) = (genesis.rules, genesis.seals)
        let blocks = try ChainFile.chain(
            from: genesis.block, files.map { file throws(ImportProblem) in try file.named(by: genesis.seals) })
        self.blocks = blocks
        heights = Dictionary(blocks.map { ($0.hash, $0.header.number) }) { first, _ in first }
        var locations: [Hash32: TransactionLocation] = [:]
        for block in blocks {
            for (index, transaction) in block.transactions.enumerated() {
                locations[transaction.hash] = TransactionLocation(height: block.header.number, index: index)
            }
        }
        self.locations = locations
        let accounts = state ?? genesis.accounts
        let root = GenesisState(holding: accounts).settlement.stateRoot
        // The last such block: those after it, if any, have changed the state.
        guard let start = blocks.last(where: { $0.header.stateRoot == root })?.header.number else {
            throw .strangeState(root: root)
        }
        let first = state == nil ? 0 : start
        var archive = EthereumArchive(holding: accounts, after: blocks[...Int(first)].map(\.hash))
        var receipts: [[Receipt]] = []
        var senders: [[Address]] = []
        var entries: [AddressEntry] = []
        for block in blocks.dropFirst(Int(first) + 1) {
            let result = try ImportedChain.replay(
                block, by: genesis.seals?.proposer(of: block.header), after: blocks[Int(block.header.number) - 1],
                archive, rules)
            archive.append(result, hash: block.hash)
            receipts.append(result.receipts)
            senders.append(result.senders)
            var addresses: BlockAddresses = .init(
                at: block.header.number, block.transactions, senders: result.senders, receipts: result.receipts)
            addresses.add(untraced: result.changes.accounts)
            entries += addresses.entries
        }
        addressEntries = Dictionary(grouping: entries, by: \.address)
        (self.archive, self.receipts, self.senders) = (archive, receipts, senders)
    }

    private static func replay(
        _ block: EthereumBlock, by proposer: Address?, after parent: EthereumBlock, _ archive: EthereumArchive,
        _ rules: EthereumRules
    ) throws(ImportProblem) -> EthereumBlockResult {
        let height = block.header.number
        guard let ledger = archive.state(at: height - 1) else {
            throw .invalidBlock(height: height, reason: "the state of its parent block is not available")
        }
        do throws(EthereumFailure<StateGap>) {
            return try EthereumChain.replay(block, by: proposer, after: parent, reading: ledger, under: rules)
        } catch {
            throw .invalidBlock(height: height, reason: "\(error.readableDescription)")
        }
    }

    /// The height from which on states and receipts are known.
    var firstState: Height { archive.firstHeight }

    private func state(at height: Height) throws(ChainReadError) -> EthereumArchiveState {
        guard let state = archive.state(at: height) else {
            throw .stateBefore(firstState, at: height)
        }
        return state
    }

    private func reading<Answer>(_ body: () throws(StateGap) -> Answer) throws(ChainReadError) -> Answer {
        do {
            return try body()
        } catch {
            throw .unreadable("\(error.readableDescription)")
        }
    }

    /// What is known of an executed block; nil above the head.
    private func executed<Fact>(_ facts: [Fact], at height: Height, _ name: String) throws(ChainReadError) -> Fact? {
        guard height > firstState else {
            throw .notRetained(
                "\(name) of block \(height) are not available: execution began after block \(firstState)")
        }
        let index = Int(height - firstState - 1)
        return facts.indices.contains(index) ? facts[index] : nil
    }
}

extension ChainReadError {
    /// - Parameter first: The block after which execution began; nil where it has not.
    static func stateBefore(_ first: Height?, at height: Height) -> ChainReadError {
        let reason =
            first.map { "execution began after block \($0)" } ?? "the imported state belongs to a later block"
        return .notRetained("the state of block \(height) is not available: \(reason)")
    }
}

extension ImportedChain: ChainReader {
    var headHeight: Height { Height(blocks.count - 1) }
    var oldestState: Height { firstState }

    func block(at height: Height) throws(ChainReadError) -> EthereumBlock? {
        height <= headHeight ? blocks[Int(height)] : nil
    }

    func header(at height: Height) throws(ChainReadError) -> EthereumHeader? { try block(at: height)?.header }
    func hash(ofBlockAt height: Height) throws(ChainReadError) -> Hash32? { try block(at: height)?.hash }
    func height(ofBlock hash: Hash32) throws(ChainReadError) -> Height? { heights[hash] }
    func certificate(at height: Height) throws(ChainReadError) -> CommitCertificate? { nil }

    func receipts(at height: Height) throws(ChainReadError) -> [Receipt]? {
        // A block without transactions has none, whether it was executed or not.
        if try block(at: height)?.transactions.isEmpty == true { return [] }
        return try executed(receipts, at: height, "the receipts")
    }

    func senders(of block: EthereumBlock) throws(ChainReadError) -> [Address] {
        let height = block.header.number
        if height > firstState, let known = try executed(senders, at: height, "the senders") { return known }
        var senders: [Address] = []
        for transaction in block.transactions {
            do throws(TransactionError) {
                senders.append(try transaction.recoverSender())
            } catch {
                throw .unreadable("cannot recover the sender of \(transaction.hash): \(error.readableDescription)")
            }
        }
        return senders
    }

    func location(ofTransaction hash: Hash32) throws(ChainReadError) -> TransactionLocation? { locations[hash] }

    func entries(_ query: AddressQuery) throws(ChainReadError) -> [AddressEntry] {
        query.result(among: addressEntries[query.address] ?? [])
    }

    func account(_ address: Address, at height: Height) throws(ChainReadError) -> Account? {
        let state = try state(at: height)
        return try reading { () throws(StateGap) in try state.account(address) }
    }

    func storage(_ address: Address, _ slot: UInt256, at height: Height) throws(ChainReadError) -> UInt256 {
        let state = try state(at: height)
        return try reading { () throws(StateGap) in try state.storage(address, slot) }
    }

    func hasStorage(_ address: Address, at height: Height) throws(ChainReadError) -> Bool {
        let state = try state(at: height)
        return try reading { () throws(StateGap) in try state.hasStorage(address) }
    }

    func slots(of address: Address, at height: Height, countMax: Int) throws(ChainReadError) -> [UInt256] {
        _ = try state(at: height)
        let slots = archive.slots(of: address)
        guard slots.count <= countMax else {
            throw .notRetained("the request needs more than \(countMax.grouped) storage slots of \(address)")
        }
        return slots
    }

    func stateRoot(at height: Height, after writes: StateWrites, on layer: inout StateLayer)
        throws(ChainReadError) -> Hash32
    {
        let state = try state(at: height)
        return try reading { () throws(StateGap) in try layer.add(writes, on: state) }
    }

    func witness(ofBlockAt height: Height) throws(ChainReadError) -> ExecutionWitness? {
        try replay(height)?.witness
    }

    func accessList(ofBlockAt height: Height) throws(ChainReadError) -> BlockAccessList? {
        try replay(height)?.accessList
    }

    private func replay(
        _ height: Height
    ) throws(ChainReadError) -> (witness: ExecutionWitness, accessList: BlockAccessList?)? {
        guard height > 0, height <= headHeight else { return nil }
        let recorder = WitnessRecorder(try state(at: height - 1))
        let block = blocks[Int(height)]
        do throws(EthereumFailure<StateGap>) {
            let result: EthereumBlockResult = try EthereumChain.replay(
                block, by: seals?.proposer(of: block.header), after: blocks[Int(height) - 1], reading: recorder,
                under: rules)
            return (recorder.witness, result.accessList)
        } catch {
            throw .unreadable("block \(height) cannot be executed: \(error.readableDescription)")
        }
    }

    func code(_ hash: Hash32) throws(ChainReadError) -> Bytes {
        guard let code = archive.code(hash) else { throw .unreadable("no code was found for the hash \(hash)") }
        return code
    }

    func proof(of address: Address, slots: [UInt256], at height: Height) throws(ChainReadError) -> AccountProof {
        let state = try state(at: height)
        do throws(TrieFailure<StateGap>) {
            let key = keccak256(address)
            let nodes = try MerkleTrie.proof(of: key, root: state.stateRoot, owner: nil, source: state)
            let value = try MerkleTrie.value(of: key, root: state.stateRoot, owner: nil, source: state)
            let leaf = value.flatMap { try? AccountLeaf(rlp: $0) }
            let root = leaf?.storageRoot ?? MerkleTrie.emptyRoot
            var proofs: [AccountProof.Slot] = []
            for slot in slots {
                let slotKey = keccak256(slot.hash)
                let proof = try MerkleTrie.proof(of: slotKey, root: root, owner: key, source: state)
                let word = try MerkleTrie.value(of: slotKey, root: root, owner: key, source: state)
                proofs.append(AccountProof.Slot(value: word.flatMap { try? UInt256(rlp: $0) } ?? 0, proof: proof))
            }
            return AccountProof(leaf: leaf, nodes: nodes, slots: proofs)
        } catch {
            throw .unreadable("\(error.readableDescription)")
        }
    }
}
