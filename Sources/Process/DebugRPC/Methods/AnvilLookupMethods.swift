import Calls
import Chain
import Crypto
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// In geth's database, the key of a contract's code is this byte and the code hash.
private let codeKeyPrefix: UInt8 = 0x63

/// anvil's methods that look up code, and the two that it accepts without any effect.
func anvilLookupMethods(_ context: RPCContext) -> [RPCMethod] {
    let code: [RPCMethod] = [
        RPCMethod(
            DebugMethod.debug_codeByHash, "Returns the code with this hash. The block is ignored.",
            [.required("hash", .hash), .optional("block", .blockOrHash)], result: "bytes or null",
            .reading { arguments, writer throws(RPCError) in writer.value(try context.code(withHash: arguments.hash(0)))
            }),
        RPCMethod(
            DebugMethod.debug_dbGet, "Returns code by its key in geth's database: 0x63 and the code hash.",
            [.required("key", .data)], result: "bytes or null",
            .reading { arguments, writer throws(RPCError) in
                let key: Bytes = try arguments.data(0)
                guard key.count == 33, key.first == codeKeyPrefix else {
                    throw .invalidArgument(0, "expected the byte 0x63 and a code hash of 32 bytes")
                }
                writer.value(try context.code(withHash: Hash32(Bytes(key.dropFirst()))))
            }),
    ]
    guard context.cheatCodes.tool.acceptsIdleDebugMethods else { return code }
    let summary: String = "Has no effect and returns null, as in anvil."
    let range: [Parameter] = [.required("first", .count), .optional("last", .count)]
    return code + context.cheatCode(DebugMethod.debug_freeOSMemory.withAliases, summary) { _ in }
        + context.cheatCode(DebugMethod.debug_getModifiedAccountsByNumber.withAliases, summary, range) { _ in }
}

extension RPCContext {
    fileprivate func code(withHash hash: Hash32) throws(RPCError) -> JSONValue {
        if let code = try reading({ () throws(ChainReadError) in try chain.knownCode(hash) }), !code.isEmpty {
            return .string(code.hex)
        }
        guard let pin = origin?.pinned.pin, let history = origin else { return .null }
        let request = RawRequest(DebugMethod.debug_codeByHash.rawValue, .string(hash.hex), .null)
        let result: JSONValue = try history.result(of: request, about: .blockHash(pin.hash))
        guard result.isNull || result.string.flatMap(Bytes.init(hexText:)).map({ keccak256($0) }) == hash else {
            throw .server("the origin returned code whose hash is not \(hash.hex)")
        }
        return result
    }
}
