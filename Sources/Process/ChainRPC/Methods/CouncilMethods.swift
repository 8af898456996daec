import ABI
import Calls
import Chain
import Consensus
import Crypto
import EthRPC
import Governance
import JSON
import NIOCore
import NativeCalls
import NodeAPI
import Primitives
import RPCServer
import Validation

/// council_*: who seals, who sealed, and why a round failed.
func councilMethods(_ context: RPCContext) -> [RPCMethod] {
    sealMethods(context) + [
        RPCMethod(
            "council_members", "Returns the council and the committee for a block. Defaults to the next block.",
            [.optional("block", .block)], result: "object or null",
            .asking { arguments, writer throws(RPCError) in
                let height = try context.sealedHeight(arguments, 0)
                guard let sealers = await context.node.sealers(at: height) else { return writer.null() }
                writer.sealers(sealers, at: height)
            }),
        RPCMethod(
            "council_proposer",
            "Returns the proposer for a height and round. Defaults to the next height and its current round.",
            [.optional("block", .block), .optional("round", .quantity)], result: "object or null",
            .asking { arguments, writer throws(RPCError) in
                let height = try context.sealedHeight(arguments, 0)
                var round = try arguments.readOptional(1, quantityArgument)
                if round == nil { round = await context.node.rounds(at: height)?.currentRound ?? 0 }
                guard let round, let sealers = await context.node.sealers(at: height) else { return writer.null() }
                writer.object { writer in
                    writer.name("height")
                    writer.quantity(height)
                    writer.name("round")
                    writer.quantity(round)
                    writer.name("proposer")
                    writer.member(sealers.committee.proposer(height: height, round: round))
                }
            }),
        RPCMethod(
            "council_contracts", "Returns the name, address and ABI of each native contract.",
            result: "array of objects",
            .immediate { _, writer in
                guard case .own(let chain) = context.profile.rules else { return writer.array([Int]()) { _, _ in } }
                writer.array(chain.interfaces) { writer, contract in
                    writer.object { writer in
                        writer.name("name")
                        writer.string(contract.name)
                        writer.name("address")
                        writer.hex(contract.address)
                        writer.name("abi")
                        writer.written(ByteBuffer(string: contract.json))
                    }
                }
            }),
        RPCMethod(
            "council_roundSummary",
            "Returns the consensus rounds that this node observed at a height. Defaults to the next height.",
            [.optional("block", .block)], result: "object or null",
            .asking { arguments, writer throws(RPCError) in
                let height = try context.sealedHeight(arguments, 0)
                guard let summary = await context.node.rounds(at: height) else { return writer.null() }
                writer.rounds(summary)
            }),
    ]
}

/// What shows to others that a block is sealed.
private func sealMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            "council_certificate", "Returns the commit seals of a block: which validators signed it and which did not.",
            [.required("block", .blockOrHash)], result: "object or null",
            .asking { arguments, writer throws(RPCError) in
                guard let height = try context.height(of: arguments.blockOrHash(0)) else { return writer.null() }
                let found = try reading { () throws(ChainReadError) in try context.chain.certificate(at: height) }
                guard let certificate = found else { return writer.null() }
                writer.certificate(certificate, sealers: await context.node.sealers(at: height))
            }),
        RPCMethod(
            "council_sealedBlock",
            "Returns the RLP of a block with its extension and certificate, as sent to peers. Null for the genesis "
                + "block.",
            [.required("block", .blockOrHash)], result: "data or null",
            .reading { arguments, writer throws(RPCError) in
                guard let height = try context.height(of: arguments.blockOrHash(0)),
                    let block = try reading({ () throws(ChainReadError) in
                        try context.chain.encodedSealedBlock(at: height)
                    })
                else { return writer.null() }
                writer.hex(block)
            }),
        RPCMethod(
            "council_genesis", "Returns the RLP of the chain's genesis. Null if the chain has an Ethereum genesis.",
            result: "data or null",
            .asking { _, writer in
                guard case .own(let chain) = context.profile.rules else { return writer.null() }
                writer.hex(chain.genesis.rlp)
            }),
        RPCMethod(
            "council_decision",
            "Returns the RLP of the signed recovery record that started the era of a block. Null if the chain was "
                + "not rolled back before that block.",
            [.required("block", .block)], result: "data or null",
            .asking { arguments, writer throws(RPCError) in
                let height = try context.sealedHeight(arguments, 0)
                let decision = await context.node.watchReport().eras?.decision(at: height)
                if let decision { writer.hex(decision.rlp) } else { writer.null() }
            }),
        RPCMethod(
            "council_history",
            "Returns the RLP of the sealed headers before a block that changed the council, as included in a fault "
                + "bundle.",
            [.optional("block", .block)], result: "data",
            .asking { arguments, writer throws(RPCError) in
                let height = try context.sealedHeight(arguments, 0)
                writer.hex(await context.node.councilHistory(before: height).rlp)
            }),
    ]
}

extension RPCContext {
    /// The height that an argument means: the one being sealed now where it was left out or is `pending`.
    fileprivate func sealedHeight(_ arguments: Arguments, _ index: Int) throws(RPCError) -> Height {
        let next = chain.headHeight + 1
        guard arguments[index] != nil else { return next }
        switch try arguments.block(index) {
        case .latest: return next - 1
        case .height(let height): return height
        case .pending, .hash: return next
        }
    }
}

extension JSONWriter {
    fileprivate mutating func sealers(_ sealers: Sealers, at height: Height) {
        beginObject()
        name("height")
        quantity(height)
        name("councilHash")
        hex(sealers.council.hash)
        name("members")
        beginArray()
        for member in sealers.council.members { self.member(member) }
        endArray()
        name("committee")
        addresses(sealers.committee.members.map(\.address))
        name("committeeSize")
        optionalQuantity(sealers.council.committeeSize.map(UInt64.init))
        name("quorum")
        quantity(sealers.committee.quorum)
        name("faultTolerance")
        quantity(sealers.committee.faultTolerance)
        endObject()
    }

    fileprivate mutating func member(_ member: CouncilMember) {
        beginObject()
        name("address")
        hex(member.address)
        name("publicKey")
        hex(member.publicKey.bytes)
        name("rewardAddress")
        hex(member.rewardAddress)
        endObject()
    }

    fileprivate mutating func certificate(_ certificate: CommitCertificate, sealers: Sealers?) {
        beginObject()
        name("height")
        quantity(certificate.height)
        name("round")
        quantity(certificate.round)
        name("block")
        hex(certificate.block)
        name("seals")
        beginArray()
        for seal in certificate.seals {
            beginObject()
            name("validator")
            hex(seal.validator)
            name("signature")
            hex(seal.signature.bytes)
            endObject()
        }
        endArray()
        if let committee = sealers?.committee {
            name("proposer")
            hex(committee.proposer(height: certificate.height, round: certificate.round).address)
            name("quorum")
            quantity(committee.quorum)
            let sealed = certificate.seals.map(\.validator)
            name("missing")
            addresses(committee.members.map(\.address).filter { !sealed.contains($0) })
        }
        endObject()
    }

    fileprivate mutating func rounds(_ summary: HeightSummary) {
        beginObject()
        name("height")
        quantity(summary.height)
        name("currentRound")
        quantity(summary.currentRound)
        name("sealed")
        bool(summary.isSealed)
        name("rounds")
        beginArray()
        for report in summary.rounds { round(report) }
        endArray()
        endObject()
    }

    private mutating func round(_ report: RoundSummary) {
        beginObject()
        roundMembers(report)
        endObject()
    }

    mutating func roundMembers(_ report: RoundSummary) {
        name("round")
        quantity(report.round)
        name("proposer")
        hex(report.proposer)
        name("proposal")
        if let proposal = report.proposed { hex(proposal) } else { null() }
        name("preparesFrom")
        addresses(report.prepares)
        name("commitsFrom")
        addresses(report.commits)
        name("roundChangesFrom")
        addresses(report.roundChanges)
        if report.otherPrepares + report.otherCommits > 0 {
            name("otherPrepares")
            quantity(report.otherPrepares)
            name("otherCommits")
            quantity(report.otherCommits)
        }
        if let rejection = report.rejection {
            name("rejection")
            string(rejection)
        }
        name("verdict")
        string(report.verdict)
    }
}
