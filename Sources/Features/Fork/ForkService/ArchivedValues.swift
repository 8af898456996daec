import Calls
import Chain
import EVM
import EthRPC
import Primitives
import RPCServer
import StateFiles
import Validation

/// On a fork, the accounts of a state file lie over those of the origin.
struct ArchivedValues: Sendable {
    let archive: StateArchive

    func value(of key: OriginKey) throws(OriginUnavailable) -> OriginValue? {
        do throws(ChainReadError) {
            switch key {
            case .account(let address): return try archive.account(address).map { OriginValue($0) }
            case .slot(let address, let slot):
                return try archive.storage(of: address)[slot].map { OriginValue(word: $0) }
            case .keyWord(let address, let index):
                let slot: UInt256 = StoredKey.slot(of: address, Int(index))
                return try archive.storage(of: SystemAddress.accountKeys)[slot].map { OriginValue(word: $0) }
            case .blockHash: return nil
            }
        } catch { throw OriginUnavailable(error.inRPCTerms.message) }
    }

    func code(_ hash: Hash32) throws(OriginUnavailable) -> Bytes? {
        do { return try archive.code(hash) } catch { throw OriginUnavailable(error.inRPCTerms.message) }
    }
}
