import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import NodeAPI
import Primitives
import RPCServer

extension RPCContext {
    /// A part ends after the first account or slot beyond this size.
    private static var partBytes: Int { 6 << 20 }
    /// Accounts of a chain, and slots of an account.
    private static var entriesMax: Int { 1 << 24 }

    private var stateVersion: String {
        "\(identity?.address ?? .zero)-\(chain.rollbacks.count)-\(chain.overrideVersion)"
    }

    /// A part of the JSON of a dump. The parts together are one document, however large the state is.
    ///
    /// - Parameter required: Accounts that are listed even if they no longer exist, so that loading the dump empties them.
    func dumpPart(from start: DumpCursor?, including required: Set<Address> = []) throws(RPCError) -> (
        text: Bytes, next: DumpCursor?
    ) {
        try RequestHold.holding(from: start?.height ?? chain.headHeight) { () throws(RPCError) in
            try readPart(from: start, including: required)
        }
    }

    private func readPart(from start: DumpCursor?, including required: Set<Address>) throws(RPCError) -> (
        text: Bytes, next: DumpCursor?
    ) {
        var cursor: DumpCursor = start ?? DumpCursor(height: chain.headHeight, version: stateVersion)
        var text: Bytes = start == nil ? Bytes(try opening(at: cursor.height).utf8) : []
        let addresses: [Address] = try reading { () throws(ChainReadError) in
            try chain.addresses(at: cursor.height, countMax: Self.entriesMax)
        }
        var (isFirst, isComplete): (Bool, Bool) = (start == nil, true)
        for address in required.union(addresses).filter({ $0 >= cursor.address }).sorted()
        where !AnvilDump.isChains(address) {
            let found: Account? = try account(address, at: cursor.height)
            // On a fork, what a dump leaves out would be the origin's again.
            guard let account = found ?? (required.contains(address) || origin != nil ? Account() : nil) else {
                continue
            }
            cursor.address = address
            isComplete = text.count < Self.partBytes
            if isComplete, cursor.slot == nil {
                text += #"\#(isFirst ? "" : ",")"\#(address.hex)":{"nonce":\#(account.nonce),"#.utf8
                text +=
                    #""balance":"\#(account.balance.quantity)","code":"\#(try code(of: account).hex)","storage":{"#.utf8
            }
            // An account without code or nonce has no storage.
            if isComplete, account.hasCode || account.nonce > 0 { isComplete = try addSlots(&cursor, to: &text) }
            guard isComplete else { break }
            text += "}}".utf8
            (isFirst, cursor.slot) = (false, nil)
        }
        guard cursor.version == stateVersion else {
            throw .server("a cheat code or a rollback has changed the state during the dump: start again")
        }
        return isComplete ? (text + "}}".utf8, nil) : (text, cursor)
    }

    /// - Returns: Whether the account has no more slots.
    private func addSlots(_ cursor: inout DumpCursor, to text: inout Bytes) throws(RPCError) -> Bool {
        let slots: [UInt256] = try reading { [cursor] () throws(ChainReadError) in
            try chain.slots(of: cursor.address, at: cursor.height, countMax: Self.entriesMax)
        }
        for slot in slots.filter({ slot in cursor.slot.map { slot > $0 } ?? true }).sorted() {
            let value: UInt256 = try word(slot, of: cursor.address, at: cursor.height)
            guard !value.isZero || origin != nil else { continue }
            text += #"\#(cursor.slot == nil ? "" : ",")"\#(slot.hash.hex)":"\#(value.hash.hex)""#.utf8
            cursor.slot = slot
            if text.count >= Self.partBytes { return false }
        }
        return true
    }

    /// `block` is revm's BlockEnv.
    private func opening(at height: Height) throws(RPCError) -> String {
        guard let head = try blocks.block(at: height)?.header else { throw .headerNotFound }
        return """
            {"block":{"number":"\(height.quantity)","beneficiary":"\(head.beneficiary.hex)",\
            "timestamp":"\(head.timestamp.quantity)","gas_limit":\(head.gasLimit),\
            "basefee":\(head.baseFee.asUInt64 ?? .max),"difficulty":"0x0","prevrandao":"\(head.prevRandao.hex)",\
            "blob_excess_gas_and_price":{"excess_blob_gas":0,"blob_gasprice":1}},\
            "best_block_number":\(height),"accounts":{
            """
    }
}
