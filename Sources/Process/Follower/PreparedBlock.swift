import Chain
import EthereumChain
import Primitives
import Seals
import Storage

/// A block with all that can be found out about it without a state: that is done for several at once.
struct PreparedBlock: Sendable {
    /// As Ethereum has it.
    let block: EthereumBlock
    /// Its header with who signed it, where its seals are in there.
    let sealed: SignedHeader?
    /// The whole block, where it is one of this project's own.
    let certified: CertifiedBlock?
    /// By which such a block came about; nil in the era of the genesis.
    var decision: Decision?
    /// Set for a block of Klaytn or Kaia. `block` then has only its height, its hash and its parent's hash.
    private(set) var kaia: KaiaBlock?
    /// In the order of the transactions; nil for a signature that is none, which its execution names.
    let senders: [Address?]

    /// - Parameter named: The block's hash as the node has it; nil where it gave the encoding alone.
    /// - Throws: What the node gave that no block is.
    init(_ block: EthereumBlock, in network: EthereumNetwork, named: Hash32?) throws(RemoteFailure) {
        let height = block.header.number
        func failure(_ reason: String) -> RemoteFailure {
            network.formatMismatch(of: block.header, named: named).map { RemoteFailure(.unexpected, $0) }
                ?? RemoteFailure(.malformed, reason)
        }
        let hash: Hash32
        if let seals = network.seals {
            do throws(RLPError) {
                let sealed = try seals.read(block.header)
                hash = sealed.hash
                self.sealed = SignedHeader(sealed)
            } catch {
                throw failure(
                    "the extra data of block \(height) is not valid for \(seals.format[height].name): \(error)")
            }
        } else {
            (hash, sealed) = (block.header.hash, nil)
        }
        if let named, named != hash {
            throw failure("the reported hash of block \(height) is \(named), but its header hashes to \(hash)")
        }
        do throws(EthereumFault) {
            try checkContent(of: block)
        } catch {
            throw RemoteFailure(
                .malformed, "the body of block \(height) does not match its header: \(error)")
        }
        self.block = block.hash == hash ? block : block.named(hash)
        certified = nil
        let permissioned = network.rules.permissioned?[block.header] ?? PermissionedRules()
        senders = block.transactions.map { try? permissioned.sender(of: $0) }
    }

    /// A block of this project's own.
    ///
    /// - Throws: Where its parts do not belong together: a node says so, no validator did.
    init(_ certified: CertifiedBlock) throws(RemoteFailure) {
        let own = certified.block
        guard own.header.extraData == own.extension.hash.bytes, own.header.transactionsRoot == own.transactionsRoot
        else {
            throw RemoteFailure(.malformed, "the body of block \(own.number) does not match its header")
        }
        (block, self.certified, sealed) = (EthereumBlock(own), certified, nil)
        senders = own.transactions.map { try? $0.recoverSender() }
    }

    init(_ kaia: KaiaBlock) {
        let header: EthereumHeader = .init(
            parentHash: kaia.header.parentHash, stateRoot: .zero, number: kaia.header.number, gasLimit: 0, timestamp: 0,
            baseFeePerGas: nil)
        block = EthereumBlock(header: header, transactions: [], ommers: [], withdrawals: nil, hash: kaia.header.hash)
        (sealed, certified, senders) = (nil, nil, [])
        self.kaia = kaia
    }

    var height: Height { block.header.number }

    /// As the store takes it.
    var stored: ForeignBlock {
        if let certified { return ForeignBlock(certified.block, sealedBy: certified.certificate) }
        var (transactions, rest) = (RLPEncoder(), RLPEncoder())
        transactions.append(list: block.transactions)
        rest.list { list in
            list.append(list: block.ommers)
            if let withdrawals = block.withdrawals { list.append(list: withdrawals) }
        }
        return ForeignBlock(
            hash: block.hash, header: sealed?.foreign.hashedEncoding ?? block.header.rlp,
            transactions: transactions.bytes, rest: rest.bytes,
            seals: sealed == nil || height == 0 ? nil : block.header.extraData)
    }
}
