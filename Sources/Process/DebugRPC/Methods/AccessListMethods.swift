import Calls
import Chain
package import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// eth_getBlockAccessList (EIP-7928), and anvil's other forms of it.
package func accessListMethods(_ context: RPCContext) -> [RPCMethod] {
    let forms: [(method: EthMethod, kind: Parameter.Kind)] = [
        (.eth_getBlockAccessList, .blockOrHash), (.eth_getBlockAccessListRaw, .blockOrHash),
        (.eth_getBlockAccessListByBlockHash, .hash), (.eth_getBlockAccessListByBlockNumber, .block),
    ]
    return forms.map { form in
        RPCMethod(
            form.method, "Returns the access list of a block (EIP-7928), and null before Amsterdam.",
            [.required("block", form.kind)], result: "array of objects (Raw: bytes), or null",
            .reading { arguments, writer throws(RPCError) in
                writer.mayGrow(context.largeAnswers, "use eth_getBlockAccessListRaw, which is shorter")
                try context.accessList(
                    of: arguments.blockOrHash(0), by: form.method, as: context.tool(arguments), to: &writer)
            })
    }
}

extension RPCContext {
    fileprivate func accessList(
        of reference: BlockReference, by method: EthMethod, as tool: ToolProfile, to writer: inout JSONWriter
    ) throws(RPCError) {
        if let block = try EarlierBlock(reference, in: self, includingLast: true), origin != nil {
            return writer.value(try block.result(of: method.rawValue, [block.selector]))
        }
        guard reference != .pending else { return writer.null() }
        guard let height = try height(of: reference) else {
            if case .hash(let hash) = reference {
                let request: RawRequest = RawRequest(method.rawValue, .string(hash.hex))
                return writer.value(try origin?.result(of: request, about: .blockHash(hash)) ?? .null)
            }
            if tool.refusesFutureAccessLists { _ = try stateHeight(reference) }
            return writer.null()
        }
        guard let list = try accessList(at: height) else { return writer.null() }
        if method == .eth_getBlockAccessListRaw { writer.hex(list.ethereumRLP) } else { try writer.accessList(list) }
    }

    /// Lists are not stored, so this executes the block again. Nil if its header commits to none.
    private func accessList(at height: Height) throws(RPCError) -> BlockAccessList? {
        let header: EthereumHeader? = try reading { () throws(ChainReadError) in try chain.header(at: height) }
        guard let hash = header?.blockAccessListHash else { return nil }
        guard hash != BlockAccessList.empty.ethereumHash else { return .empty }
        let list: BlockAccessList? = try reading { () throws(ChainReadError) in try chain.accessList(ofBlockAt: height)
        }
        guard let list else { throw .server("the access list of block \(height) is not available") }
        guard list.ethereumHash == hash else {
            throw .server(
                "executing block \(height) gives an access list with the hash \(list.ethereumHash), "
                    + "but its header has \(hash)")
        }
        return list
    }
}

extension JSONWriter {
    fileprivate mutating func accessList(_ list: BlockAccessList) throws(RPCError) {
        beginArray()
        for account in list.accounts {
            beginObject()
            name("address")
            hex(account[account.startIndex].address)
            name("storageChanges")
            array(BlockAccessList.slots(.storageWrite, in: account)) { writer, writes in
                writer.object { writer in
                    writer.name("key")
                    writer.hex(writes[writes.startIndex].key.slot.hash)
                    writer.changes("changes", Array(writes))
                }
            }
            name("storageReads")
            array(account.filter { $0.key.field == .storageRead }) { $0.hex($1.key.slot.hash) }
            changes("balanceChanges", account.filter { $0.key.field == .balance })
            changes("nonceChanges", account.filter { $0.key.field == .nonce })
            changes("codeChanges", account.filter { $0.key.field == .code })
            endObject()
            try checkSize()
        }
        endArray()
    }

    private mutating func changes(_ field: StaticString, _ writes: [BlockAccess]) {
        name(field)
        beginArray()
        for write in writes {
            beginObject()
            name("index")
            quantity(UInt64(write.key.index))
            name(write.key.field == .code ? "code" : "value")
            switch write {
            case .storageWrite(_, _, _, let value): hex(value.hash)
            case .balance(_, _, let value): quantity(value)
            case .nonce(_, _, let value): quantity(value)
            case .code(_, _, let code): hex(code)
            case .storageRead, .touched, .result: preconditionFailure("only writes have changes")
            }
            endObject()
        }
        endArray()
    }
}
