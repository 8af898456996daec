import Calls
import Chain
import EVM
package import EthRPC
package import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import Validation

/// testing_buildBlockV1: the block that given transactions would make after any block. The chain stays as it is.
///
/// Of execution-apis, for tests of clients; only imported chains have it, which are there for tests alone.
package func testingMethods(_ context: RPCContext, under rules: EthereumRules) -> [RPCMethod] {
    [
        RPCMethod(
            NetworkMethod.testing_buildBlockV1,
            "Builds a block from the given transactions on top of a parent block and returns it as an execution "
                + "payload.",
            [
                .required("parentBlockHash", .hash), .required("payloadAttributes", .payloadAttributes),
                .optional("transactions", .transactions), .optional("extraData", .data),
            ],
            result: "object: executionPayload, blockValue, blobsBundle, executionRequests, shouldOverrideBuilder",
            .asking { arguments, writer throws(RPCError) in
                guard let parent = try context.block(.hash(arguments.hash(0))) else { throw .server("unknown parent") }
                let attributes = try arguments.read(1, PayloadAttributes.init)
                let envelopes = try arguments.readOptional(2, transactionsArgument)
                let extraData = try arguments.readOptional(3, dataArgument) ?? []
                guard extraData.count <= EthereumRules.extraDataBytesMax else {
                    throw .server(
                        "extra data exceeds max length. \(extraData.count) > \(EthereumRules.extraDataBytesMax)")
                }
                let header = try context.header(after: parent, attributes, extraData, rules)
                var building = BlockBuilding(
                    header,
                    on: CallState(
                        context.chain, at: parent.header.number, within: .after(context.limits.callTimeout)),
                    under: rules)
                let waiting = envelopes == nil ? await context.node.poolContent(of: nil) : []
                writer.payload(
                    try answering(context.limits) { () throws(CallError) in
                        try building.run(
                            envelopes, orBest: waiting.map(\.pending), withdrawals: attributes.withdrawals)
                    })
            })
    ]
}

/// What the beacon chain decides of a block (engine API, PayloadAttributesV3 and V4).
private struct PayloadAttributes {
    let timestamp: UInt64
    let prevRandao: Hash32
    let feeRecipient: Address
    let withdrawals: [Withdrawal]?
    let beaconRoot: Hash32?
    let slotNumber: UInt64?
    let targetGasLimit: Gas?

    init(_ argument: JSONValue) throws(JSONMismatch) {
        let object: JSONReader = try .init(argument)
        timestamp = try object.required("timestamp", .quantityArgument)
        prevRandao = try object.required("prevRandao", .hashArgument)
        feeRecipient = try object.required("suggestedFeeRecipient", .addressArgument)
        withdrawals = try object.items("withdrawals", withdrawalArgument)
        beaconRoot = try object.optional("parentBeaconBlockRoot", .hashArgument)
        slotNumber = try object.optional("slotNumber", .quantityArgument)
        targetGasLimit = try object.optional("targetGasLimit", .quantityArgument)
    }
}

private func transactionsArgument(_ value: JSONValue) throws(JSONMismatch) -> [Bytes] {
    guard let elements = value.array else { throw JSONMismatch("expected an array, found \(value.kind)") }
    var envelopes: [Bytes] = []
    for element in elements { envelopes.append(try dataArgument(element)) }
    return envelopes
}

/// The gas limit that blocks grow or shrink towards, as geth's miner has it.
private let gasLimitAim: Gas = 60_000_000

extension RPCContext {
    /// The header of the block to build, as far as it is known before.
    fileprivate func header(
        after parent: LoadedBlock, _ attributes: PayloadAttributes, _ extraData: Bytes, _ rules: EthereumRules
    ) throws(RPCError) -> EthereumHeader {
        guard attributes.timestamp > parent.header.timestamp else {
            throw .server("invalid timestamp: parent \(parent.header.timestamp), given \(attributes.timestamp)")
        }
        let step = max(parent.header.gasLimit / EthereumRules.gasLimitBoundDivisor, 1) - 1
        let limit = parent.header.gasLimit
        let phase = rules.phase(at: attributes.timestamp)
        guard phase.activation <= attributes.timestamp, phase.fork >= .cancun else {
            throw .server("building blocks requires the Cancun fork or later")
        }
        guard phase.fork < .amsterdam || attributes.slotNumber != nil else {
            throw .invalidArgument(1, "an Amsterdam block requires slotNumber")
        }
        let aim: Gas = max(attributes.targetGasLimit ?? gasLimitAim, EthereumRules.gasLimitMin)
        var header = EthereumHeader(
            parentHash: parent.hash, stateRoot: .zero, number: parent.header.number + 1,
            gasLimit: limit < aim ? min(aim, limit + step) : max(aim, limit - step),
            timestamp: attributes.timestamp, baseFeePerGas: profile.baseFee(after: parent.header),
            excessBlobGas: excessBlobGas(after: parent.header, under: phase),
            parentBeaconBlockRoot: attributes.beaconRoot ?? .zero,
            requestsHash: phase.fork < .prague ? nil : Header.emptyRequestsHash)
        header.beneficiary = attributes.feeRecipient
        header.prevRandao = attributes.prevRandao
        header.extraData = extraData
        if phase.fork >= .amsterdam { header.slotNumber = attributes.slotNumber }
        return header
    }
}
