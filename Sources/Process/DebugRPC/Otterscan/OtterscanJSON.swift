import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import Governance
import JSON
import Primitives
import RPCServer
import ToolProfiles
import Validation

extension RPCContext {
    /// What Otterscan shows of a block beside its transactions.
    func details(of block: LoadedBlock?, to writer: inout JSONWriter) throws(RPCError) {
        guard let block else { return writer.null() }
        var (proposer, ommers, funds) = (UInt256.zero, UInt256.zero, UInt256.zero)
        switch profile.rules {
        case .own(let chain):
            let shares = Rewards.shares(by: try rewardTerms(at: block.header.number, under: chain.rules))
            (proposer, funds) = (shares.proposer, shares.poc &+ shares.kir)
        case .ethereum(let rules): (proposer, ommers) = rules.rewards(of: block.block)
        }
        let (burnt, tips) = try fees(paidIn: block.header)
        writer.beginObject()
        writer.name("block")
        try writer.otterscanBlock(block)
        writer.name("issuance")
        writer.value([
            "blockReward": .string(proposer.quantity), "uncleReward": .string(ommers.quantity),
            "issuance": .string((proposer &+ ommers &+ funds).quantity),
        ])
        writer.name("totalFees")
        writer.quantity(burnt &+ tips)
        writer.endObject()
    }
}

extension JSONWriter {
    /// Otterscan asks for a block without bloom, with the number of its transactions, and with some of them or none.
    fileprivate mutating func otterscanBlock(_ loaded: LoadedBlock, showing places: Range<Int>? = nil) throws(RPCError)
    {
        beginObject()
        header(loaded.header, hash: loaded.hash, showingBloom: false)
        name("size")
        quantity(loaded.block.encodedBytes)
        name("uncles")
        array(loaded.block.ommers) { writer, ommer in writer.hex(ommer.hash) }
        name("transactionCount")
        number(loaded.block.transactions.count)
        if let places {
            name("transactions")
            try array(places) { writer, index throws(RPCError) in
                // Enough to name the function that is called.
                try writer.sealedTransaction(SealedTransaction(block: loaded, index: index), dataBytesMax: 4)
                try writer.checkSize()
            }
        }
        endObject()
    }

    /// A page of a block's transactions, counted from its end: Otterscan turns each page round and shows the last
    /// transaction first.
    mutating func otterscanPage(_ page: Int, of size: Int, in block: LoadedBlock) throws(RPCError) {
        let count = block.block.transactions.count
        let end = page > count ? 0 : max(0, count - page * size)
        let places: Range<Int> = max(0, end - size)..<end
        beginObject()
        name("fullblock")
        try otterscanBlock(block, showing: places)
        name("receipts")
        try array(places) { writer, index throws(RPCError) in
            try writer.otterscanReceipt(SealedTransaction(block: block, index: index), showingLogs: false)
        }
        endObject()
    }

    /// What a search found.
    mutating func otterscanPage(_ search: AccountSearch) throws(RPCError) {
        beginObject()
        name("txs")
        try array(search.found) { writer, found throws(RPCError) in
            try writer.sealedTransaction(found)
            try writer.checkSize()
        }
        name("receipts")
        try array(search.found) { writer, found throws(RPCError) in
            try writer.otterscanReceipt(found, showingLogs: true)
        }
        name("firstPage")
        bool(search.hasNewest)
        name("lastPage")
        bool(search.hasOldest)
        endObject()
    }

    private mutating func otterscanReceipt(_ found: SealedTransaction, showingLogs: Bool) throws(RPCError) {
        let timestamp = found.header.timestamp
        try receipt(of: found, showingLogs: showingLogs) { writer in
            writer.name("timestamp")
            writer.quantity(timestamp)
        }
        try checkSize()
    }

    /// A call and those within it, one behind the other. They nest at most as deep as the machine lets them: 1,024.
    mutating func otterscanCall(_ call: CallTracer.Call, depth: Int, _ fork: Fork, as tool: ToolProfile)
        throws(RPCError)
    {
        beginObject()
        name("type")
        string(call.kind.rawValue)
        name("depth")
        number(depth)
        name("from")
        hex(call.from)
        name("to")
        hex(call.to)
        name("value")
        // These two cannot send any.
        let sendsNothing: Bool = call.kind == .staticCall || call.kind == .delegateCall
        if sendsNothing { null() } else { quantity(call.value) }
        name("input")
        hex(call.input)
        name("output")
        hex(call.output)
        endObject()
        try checkSize()
        for inner in call.calls where inner.isListed(under: fork, as: tool) {
            try otterscanCall(inner, depth: depth + 1, fork, as: tool)
        }
    }

    /// The transfers, creations and self-destructs of a call that were not reverted.
    mutating func otterscanOperations(of call: CallTracer.Call, includingItself: Bool) throws(RPCError) {
        guard call.status == .success else { return }
        if includingItself, let type = call.otterscanType {
            value([
                "type": .integer(type), "from": .string(call.from.hex), "to": .string(call.to.hex),
                "value": .string(call.value.quantity),
            ])
            try checkSize()
        }
        for inner in call.calls { try otterscanOperations(of: inner, includingItself: true) }
    }
}

extension CallTracer.Call {
    fileprivate func isListed(under fork: Fork, as tool: ToolProfile) -> Bool {
        guard tool.listsPaidPrecompiles, kind != .selfDestruct else { return !isPrecompiled(fork) }
        return !value.isZero || !Precompiles.contains(to, of: fork)
    }

    /// Otterscan's number for what a call does beside running code; nil where it does no more.
    fileprivate var otterscanType: Int? {
        switch kind {
        case .call: value.isZero ? nil : 0
        case .selfDestruct: 1
        case .create: 2
        case .create2: 3
        case .callCode, .delegateCall, .staticCall: nil
        }
    }
}
