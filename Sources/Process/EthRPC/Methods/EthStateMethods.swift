import Calls
import Chain
import EVM
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// eth_* about accounts in the state after any block.
package func ethStateMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthAPI.balance.description,
            .asking { arguments, writer throws(RPCError) in
                let context = try await context.at(arguments.blockOrHash(1))
                writer.quantity(try context.account(arguments)?.balance ?? .zero)
            }
        ).recalling { context.knownAccount($0)?.balance },
        RPCMethod(
            EthAPI.nonce.description,
            .asking { arguments, writer throws(RPCError) in
                guard try arguments.blockOrHash(1) == .pending else {
                    return writer.quantity(try context.account(arguments)?.nonce ?? 0)
                }
                writer.quantity(try await context.nextNonce(of: arguments.address(0)))
            }
        ).recalling { context.knownAccount($0).map { UInt256($0.nonce) } },
        RPCMethod(
            EthAPI.code.description,
            .asking { arguments, writer throws(RPCError) in
                let context = try await context.at(arguments.blockOrHash(1))
                writer.hex(try context.code(of: context.account(arguments)))
            }),
        RPCMethod(
            EthAPI.storage.description,
            .asking { arguments, writer throws(RPCError) in
                let address = try arguments.address(0)
                let slot = try arguments.storageKey(1).slot
                let reference = try arguments.blockOrHash(2)
                let context = try await context.at(reference)
                let height = try context.stateHeight(reference)
                let word = try reading { () throws(ChainReadError) in
                    try context.chain.storage(address, slot, at: height)
                }
                writer.hex(word.hash)
            }),
        RPCMethod(
            EthMethod.eth_getStorageValues, "Returns the values of storage slots of several accounts.",
            [.required("requests", .storageRequests), .optional("block", .blockOrHash)],
            result: "object of 32-byte values",
            .asking { arguments, writer throws(RPCError) in try await context.storageValues(arguments, &writer) }),
        RPCMethod(
            EthAPI.proof.description,
            .asking { arguments, writer throws(RPCError) in
                let view: RPCContext = try await context.at(arguments.blockOrHash(2))
                var outcome: Result<Void, RPCError> = .success(())
                try await context.consistentReads.write(to: &writer) { writer in
                    outcome = Result { () throws(RPCError) in try view.proof(arguments, &writer) }
                }
                try outcome.get()
            }),
    ]
}

extension Arguments {
    /// A storage key; the reason stands alone, as geth words it.
    fileprivate func storageKey(_ index: Int) throws(RPCError) -> (slot: UInt256, isFull: Bool) {
        try storageKey(required(index))
    }

    fileprivate func storageKey(_ value: JSONValue) throws(RPCError) -> (slot: UInt256, isFull: Bool) {
        do {
            return try storageKeyArgument(value)
        } catch {
            throw .invalidParameters(error.description)
        }
    }
}

extension RPCContext {
    /// The account of argument 0 in the state of argument 1.
    fileprivate func account(_ arguments: Arguments) throws(RPCError) -> Account? {
        let (address, block) = try (arguments.address(0), arguments.blockOrHash(1))
        guard block == .latest else { return try account(address, at: stateHeight(block)) }
        return try reading { () throws(ChainReadError) in try latestAccounts.read(address) }
    }

    /// The same where memory has it. What is wrong with the arguments, `account` says.
    fileprivate func knownAccount(_ arguments: Arguments) -> Account? {
        guard let address = try? arguments.address(0), (try? arguments.blockOrHash(1)) == .latest else { return nil }
        return latestAccounts.known(address)
    }

    fileprivate func storageValues(_ arguments: Arguments, _ writer: inout JSONWriter) async throws(RPCError) {
        let requests = try arguments.required(0)
        guard let requests = requests.object else {
            throw .invalidArgument(0, "expected an object, found \(requests.kind)")
        }
        var wanted: [(address: Address, slots: [UInt256])] = []
        let count: Int = requests.members.reduce(0) { $0 + ($1.value.array?.count ?? 0) }
        guard count <= limits.storageValuesMax else {
            let error: RPCError = .invalidParameters("too many slots (max \(limits.storageValuesMax))")
            let cause: ErrorCause = .tooManySlots(limit: limits.storageValuesMax, found: count)
            throw RPCError(code: error.code, message: error.message, cause: cause)
        }
        for member in requests.members {
            let address: Address
            do {
                address = try addressArgument(.string(member.name))
            } catch {
                throw .invalidArgument(0, error.description)
            }
            guard let keys = member.value.array else {
                throw .invalidArgument(0, "expected an array of storage keys, found \(member.value.kind)")
            }
            var slots: [UInt256] = []
            for key in keys { try slots.append(arguments.storageKey(key).slot) }
            wanted.append((address, slots))
        }
        guard count > 0 || (!wanted.isEmpty && tool(arguments).takesEmptySlotLists) else {
            throw .invalidParameters("empty request")
        }
        let reference: BlockReference = try arguments.blockOrHash(1)
        let earlier: EarlierBlock? = try EarlierBlock(reference, in: self)
        let view: RPCContext = tool(arguments).alwaysBuildsPendingState ? try await at(reference) : self
        let height: Height = earlier == nil ? try view.stateHeight(reference) : firstHeight
        var members: [JSONObject.Member] = []
        for (address, slots) in wanted {
            var words: [JSONValue] = []
            for slot in slots {
                if let earlier {
                    // Few providers have the method for several slots.
                    let parameters: [JSONValue] = [.string(address.hex), .string(slot.hash.hex), earlier.selector]
                    words.append(try earlier.result(of: EthAPI.storage.name, parameters))
                } else {
                    words.append(.string(try view.word(slot, of: address, at: height).hash.hex))
                }
            }
            members.append(JSONObject.Member(address.hex, .array(words)))
        }
        writer.value(.object(JSONObject(members)))
    }

    fileprivate func proof(_ arguments: Arguments, _ writer: inout JSONWriter) throws(RPCError) {
        let address = try arguments.address(0)
        guard let keys = try arguments.required(1).array else {
            throw .invalidArgument(1, "expected an array of storage keys")
        }
        guard keys.count <= limits.proofSlotsMax else {
            throw .invalidParameters("too many slots (max \(limits.proofSlotsMax))")
        }
        var slots: [(slot: UInt256, isFull: Bool)] = []
        for key in keys { try slots.append(arguments.storageKey(key)) }
        let reference: BlockReference = try arguments.blockOrHash(2)
        let height: Height = try stateHeight(reference)
        // The proof for a number or a hash always matches the state root of that block.
        let hasOverrides: Bool = tool(arguments).provesCheatCodes && (reference == .latest || reference == .pending)
        let hasEmptyHashes: Bool = tool(arguments).provesAbsenceWithEmptyHashes
        let proof = try reading { () throws(ChainReadError) in
            guard hasOverrides else { return try chain.proof(of: address, slots: slots.map(\.slot), at: height) }
            return try chain.proofWithOverrides(of: address, slots: slots.map(\.slot), at: height, after: nil)
        }
        guard proof.slots.count == slots.count else { throw .internalError("the proof of a storage slot is missing") }
        writer.beginObject()
        writer.name("address")
        writer.hex(address)
        writer.name("accountProof")
        writer.nodes(proof.nodes)
        writer.name("balance")
        writer.quantity(proof.leaf?.balance ?? .zero)
        writer.name("codeHash")
        writer.hex(proof.leaf?.codeHash ?? (hasEmptyHashes ? Account.emptyCodeHash : .zero))
        writer.name("nonce")
        writer.quantity(proof.leaf?.nonce ?? 0)
        writer.name("storageHash")
        writer.hex(proof.leaf?.storageRoot ?? (hasEmptyHashes ? Header.emptyTrieRoot : .zero))
        writer.name("storageProof")
        writer.beginArray()
        for (key, slot) in zip(slots, proof.slots) {
            writer.beginObject()
            writer.name("key")
            // The key comes back as it was given: in full or as a number.
            if key.isFull { writer.hex(key.slot.hash) } else { writer.quantity(key.slot) }
            writer.name("value")
            writer.quantity(slot.value)
            writer.name("proof")
            writer.nodes(slot.proof)
            writer.endObject()
            try writer.checkSize()
        }
        writer.endArray()
        writer.endObject()
    }
}

extension JSONWriter {
    fileprivate mutating func nodes(_ nodes: [Bytes]) {
        beginArray()
        for node in nodes { hex(node) }
        endArray()
    }
}
