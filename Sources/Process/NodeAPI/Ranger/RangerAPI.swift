package import Forgery
package import Incidents
package import JSON
package import Primitives

/// The methods of the `ranger_` namespace.
package enum RangerAPI {
    package static let status: MethodDeclaration<Void, RangerReport> = .init(
        NetworkMethod.ranger_status, "Returns how far this node has validated the chain.",
        result: "object", RangerReport.format)

    package static let faults: MethodDeclaration<(UInt64?, UInt64?), [FaultReport]> = .init(
        NetworkMethod.ranger_getFaults, "Returns the proven faults from a position on, oldest first.",
        .optional("start", .quantityArgument), .optional("limit", .quantityArgument), result: "array of faults",
        .array(FaultReport.format))

    package static let conduct: MethodDeclaration<Void, [ValidatorConduct]> = .init(
        NetworkMethod.ranger_conduct,
        "Returns what this node has proven against each validator, and what it has only observed.",
        result: "array of objects", .array(ValidatorConduct.format))

    package static let fault: MethodDeclaration<Hash32, FaultReport?> = .init(
        NetworkMethod.ranger_getFault,
        "Returns a fault with its proof. The evidence field is a file that anyone can verify with the genesis "
            + "file.",
        .required("id", .hashArgument), result: "fault or null", .nullable(FaultReport.format))

    package static let submitFault: MethodDeclaration<Bytes, FaultReport> = .init(
        NetworkMethod.ranger_submitFault,
        "Verifies a fault proof or bundle and returns its fault. A new fault is stored and sent to all peers.",
        .required("proof", .dataArgument), result: "fault", FaultReport.format)

    package static let explainFault: MethodDeclaration<Hash32, ExplanationReport?> = .init(
        NetworkMethod.ranger_explainFault,
        "Explains a fault in plain text: where execution diverged from the block, and who signed it.",
        .required("id", .hashArgument), result: "object or null", .nullable(ExplanationReport.format))

    package static let forgery: MethodDeclaration<Hash32, ForgedState?> = .init(
        NetworkMethod.ranger_getForgery,
        "Returns how the state that a sealed invalid block has signed differs from the correct one. It may take two "
            + "seconds to ask the signers. Null for other faults. Ask a node that has not signed the block.",
        .required("id", .hashArgument), result: "object or null", .nullable(ForgedState.format))

    package static let findings: MethodDeclaration<(UInt64?, UInt64?), [Discrepancy]?> = .init(
        NetworkMethod.ranger_findings,
        "Returns the discrepancies found on an external network that this node follows, oldest first. Null on "
            + "other nodes.",
        .optional("start", .quantityArgument), .optional("limit", .quantityArgument),
        result: "array of findings or null", .nullable(.array(Discrepancy.format)))

    package static let verdict: MethodDeclaration<BlockReference, VerdictReport?> = .init(
        NetworkMethod.ranger_verdict, "Returns this node's verdict from re-executing a block.",
        .required("block", .blockOrHash), result: "object or null", .nullable(VerdictReport.format))

    package static let badBlocks: MethodDeclaration<Void, [BadBlockReport]> = .init(
        NetworkMethod.ranger_getBadBlocks,
        "Returns the most recent invalid blocks that this node has seen and why each was rejected, newest first.",
        result: "array of objects: hash, number, reason, proposer, round", .array(BadBlockReport.format))

    package static let subscribe: MethodDeclaration<String, UInt64> = .init(
        NetworkMethod.ranger_subscribe, "Subscribes to proven faults or to this node's verdicts (WebSocket only).",
        .subscription("faults or verdicts"), result: "subscription id", .quantity)
}

extension RangerAPI {
    /// A node keeps far fewer faults than fit into these pages.
    private static let faultPagesMax: Int = 1_000

    /// All pages of `ranger_getFaults`.
    package static func allFaults<Failure>(
        reading read: (RPCRequest<[FaultReport]>) async throws(Failure) -> [FaultReport]
    ) async throws(Failure) -> [FaultReport] {
        var (all, start): ([FaultReport], UInt64) = ([], 0)
        for _ in 0..<faultPagesMax {
            let page: [FaultReport] = try await read(faults(start, nil))
            if page.isEmpty { break }
            all += page
            start = page.nextPosition(after: start)
        }
        return all
    }
}
