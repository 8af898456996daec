public import Chain
public import Crypto
import EVM
public import Primitives
import Validation

extension SampleChain {
    /// Peb per gas of its transactions of Klaytn: odd, so that shares do not come out even.
    public static let klaytnPrice: UInt256 = 2_000_000_003

    /// One with the sample contracts and Klaytn's transactions.
    public static func withKlaytn(extraAccounts: [GenesisAccount] = [], removesRoles: Bool = false) throws
        -> SampleChain
    {
        try withContracts(extraAccounts: extraAccounts) {
            $0.hasKlaytnTransactions = true
            if removesRoles { $0.features.append(.roleRemoval) }
        }
    }

    /// What account `from` says next, unsigned. Where the type has them, account 9 is fee payer, of 30 hundredths.
    public func klaytn(
        _ purpose: KlaytnType.Purpose, _ payment: KlaytnType.Payment = .bySender, from: Int = 0, to: Address? = nil,
        value: UInt256 = 0, input: Bytes = [], key: KlaytnKey = .unchanged, nonce: UInt64? = nil
    ) throws -> KlaytnTransaction {
        let sender = accountKeys[from].address
        let usual: Address =
            purpose == .smartContractExecution ? SampleContract.counter.address : accountKeys[8].address
        return KlaytnTransaction(
            KlaytnType(purpose, payment), chainID: Self.chainID, nonce: try nonce ?? ledger.account(sender)?.nonce ?? 0,
            gasPrice: Self.klaytnPrice, gasLimit: 1_000_003, from: sender,
            to: to ?? (purpose == .smartContractDeploy ? nil : usual), value: value, input: input, key: key,
            feeRatio: 30,
            feePayer: payment == .bySender ? nil : accountKeys[9].address)
    }

    /// Signed by the keys of these accounts; by default by those after which sender and fee payer are named.
    public func candidate(_ fields: KlaytnTransaction, by: [Int]? = nil, paidBy: [Int]? = nil) throws -> SentTransaction
    {
        func keys(_ chosen: [Int]?, of account: Address?) -> [AccountKey] {
            chosen?.map { accountKeys[$0] } ?? accountKeys.filter { $0.address == account }
        }
        let signed = fields.signed(by: keys(by, of: fields.from), paidBy: keys(paidBy, of: fields.feePayer))
        return SentTransaction(try Transaction(signed), from: fields.from)
    }

    /// A transaction of account 7 by which `authority` lends its name to the counter (EIP-7702).
    public func delegation(of authority: Int, nonce: UInt64) throws -> SentTransaction {
        var content = try content(from: 7, to: accountKeys[7].address, kind: .setCode)
        content.authorizations = [authorization(of: authority, to: SampleContract.counter.address, nonce: nonce)]
        content.gasLimit = 100_000
        return candidate(content, from: 7)
    }

    public func publicKey(_ index: Int) -> AccountPublicKey { accountKeys[index].signer.key }

    /// Of these accounts' keys, each with its number as its weight.
    public func multisig(_ threshold: UInt64, of indices: [Int]) -> KlaytnKey {
        .multisig(threshold: threshold, indices.map { KlaytnKey.Weighted(weight: UInt64($0), key: publicKey($0)) })
    }
}
