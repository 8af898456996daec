import Chain
import Crypto
import FaultCatalog
import Primitives

extension Injection {
    /// Nil if the fault is neither a file nor an edited block.
    public var definition: FaultDefinition? {
        guard let settings = builtInSettings else { return custom }
        do { return try FaultDefinition(settings) } catch {
            preconditionFailure("the built-in fault \(fault.rawValue) is invalid: \(error)")
        }
    }

    private var builtInSettings: FaultSettings? {
        let klay: String = "1000000000000000000"
        let unfunded: FaultSettings = ["insert": "transfer", "from": "pauper", "set.value": klay]
        let sponsored: FaultSettings = [
            "insert": "klaytnTransfer", "from": "player", "feePayer": TransactionEdit.sponsor,
        ]
        let blob: FaultSettings = ["insert": "blob", "blobs": "1"]
        func transaction(_ base: FaultSettings, _ changes: FaultSettings = [:], at index: Int = 0) -> FaultSettings {
            base.merging(changes) { $1 }.nested(in: "transactions.\(index)")
        }
        return switch fault {
        case .wrongStateRoot: ["header.stateRoot": "hash"]
        case .wrongTransactionsRoot: ["header.transactionsRoot": "hash"]
        case .hiddenMint:
            ["address": drawnAddress("mint").hex, "balance": "+\(klay)000", "as": "hidden"].nested(in: "state.0")
        case .wrongStorageWrite: ["execution.xorFirstWrite": drawn("write").hex]
        case .wrongReward: ["execution.rewardTo": drawnAddress("payee").hex]
        case .overspend: transaction(unfunded)
        case .badTransactionSignature: transaction(unfunded, ["highS": "true"])
        case .nonceReplay: transaction(["insert": "previous"])
        case .wrongFeePayer: transaction(sponsored).merging(["execution.feeFromFund": "true"]) { $1 }
        case .forgedFeePayer: transaction(sponsored, ["feePayerSigner": "forger"])
        case .replacedKey:
            transaction(sponsored, ["insert": "klaytnAccountUpdate", "newKey": "successor"]).merging(
                transaction(sponsored, at: 1)
            ) { $1 }
        // No number of blobs has this gas, so it is wrong in every block.
        case .wrongBlobGas: ["header.blobGasUsed": "1"]
        case .wrongExcessBlobGas: ["header.excessBlobGas": "+\(GasSchedule.blob)"]
        case .tooManyBlobs: transaction(blob, ["blobs": "6", "copies": "\(BlobRules.blockBlobsLimit / 6 + 1)"])
        case .lowBlobFeeCap: transaction(blob, ["set.maxFeePerBlobGas": "-1"])
        case .unpaidBlobFee: transaction(blob).merging(["execution.freeBlobs": "true"]) { $1 }
        // There is no default, so that the compiler asks how a new fault is committed.
        case .wrongBlob, .unsignedWrongBlob, .withheldBlob, .wrongProposer, .tooFewSeals, .fork, .crossRoundFork,
            .equivocatingProposer, .doubleCommit, .amnesia, .silentValidator, .silentProposer, .unjustifiedProposal,
            .lyingRanger, .censorship, .custom:
            nil
        }
    }

    func drawnAddress(_ purpose: String) -> Address { Address(lastBytesOf: drawn(purpose)) }

    func drawn(_ purpose: String) -> Hash32 { keccak256(Bytes("firetower/injection/\(purpose)/\(seed)".utf8)) }
}

extension FaultSettings {
    func nested(in path: String) -> FaultSettings { Dictionary(uniqueKeysWithValues: map { ("\(path).\($0)", $1) }) }
}
