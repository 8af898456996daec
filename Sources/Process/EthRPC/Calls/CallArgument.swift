import Calls
import Chain
package import JSON
import Primitives
package import ToolProfiles

/// The transaction object of eth_call and its like.
package struct CallArgument {
    private(set) var request: CallRequest
    /// Whether `input` and `data` are both named and differ. A call goes by `input`; to send it would be rash.
    let isAmbiguous: Bool
    /// Whether it names what only Klaytn's types have: sent as one of Ethereum's it would do something else.
    private(set) var isKlaytns: Bool = false
    package private(set) var sidecar: SidecarArgument?
    /// Whose defaults fill it in.
    package var tool: ToolProfile = .geth

    init(_ request: CallRequest) { (self.request, isAmbiguous) = (request, false) }

    package init(_ argument: JSONValue) throws(JSONMismatch) {
        guard argument.object != nil else {
            throw JSONMismatch("expected a transaction object, found \(argument.kind)")
        }
        let object: JSONReader = try .init(argument)
        let from = try object.optional("from", .addressArgument) ?? .zero
        let gas: Gas? = try object.optional("gas", .quantityArgument)
        let nonce: UInt64? = try object.optional("nonce", .quantityArgument)
        let gasPrice: UInt256? = try object.optional("gasPrice", .quantityArgument)
        let maxFeePerGas: UInt256? = try object.optional("maxFeePerGas", .quantityArgument)
        let maxPriorityFeePerGas: UInt256? = try object.optional("maxPriorityFeePerGas", .quantityArgument)
        if gasPrice != nil, maxFeePerGas != nil || maxPriorityFeePerGas != nil {
            throw JSONMismatch("both gasPrice and (maxFeePerGas or maxPriorityFeePerGas) specified")
        }
        let authorizations = try object.items("authorizationList", authorizationArgument) ?? []
        let blobs = try object.items("blobVersionedHashes", hashArgument) ?? []
        sidecar = try SidecarArgument(object, hashes: blobs)
        // `input`, or `data` as it was called before.
        let input = try object.optional("input", .dataArgument)
        let data = try object.optional("data", .dataArgument)
        isAmbiguous = input != nil && data != nil && input != data
        let chainID: UInt64? = try object.optional("chainId", .quantityArgument)
        let type = try KlaytnType(namedIn: object.fields)
        // Without a recipient it would run as a deployment.
        let own = type?.runsCode == false ? from : nil
        var to = try object.optional("to", .addressArgument)
        if let type { to = type.recipient(to) }
        request = CallRequest(
            from: from, to: to ?? own,
            value: try object.optional("value", .quantityArgument) ?? .zero, data: input ?? data ?? [], gas: gas,
            nonce: nonce, chainID: chainID, gasPrice: gasPrice, maxFeePerGas: maxFeePerGas,
            maxPriorityFeePerGas: maxPriorityFeePerGas,
            accessList: try object.items("accessList", accessListEntry),
            maxFeePerBlobGas: try object.optional("maxFeePerBlobGas", .quantityArgument) ?? .zero,
            blobVersionedHashes: sidecar?.versionedHashes ?? blobs, authorizations: authorizations)
        request.feePayer = try object.optional("feePayer", .addressArgument)
        // The sender may have nothing.
        if request.feePayer != nil || type?.hasFeePayer == true { request = request.offering(cap: 0, tip: 0) }
        isKlaytns = type != nil || ["feePayer", "feeRatio", "key"].contains(where: object.has)
    }
}

extension CallRequest {
    package init(_ argument: JSONValue) throws(JSONMismatch) {
        self = try CallArgument(argument).request
    }
}

private func accessListEntry(_ value: JSONValue) throws(JSONMismatch) -> AccessListEntry {
    let object: JSONReader = try .init(value)
    return AccessListEntry(
        address: try object.required("address", .addressArgument),
        storageKeys: try object.items("storageKeys", hashArgument) ?? [])
}

private func authorizationArgument(_ value: JSONValue) throws(JSONMismatch) -> Authorization {
    let object: JSONReader = try .init(value)
    return Authorization(
        chainID: try object.required("chainId", .quantityArgument),
        address: try object.required("address", .addressArgument),
        nonce: try object.required("nonce", .quantityArgument),
        yParity: UInt8(clamping: try object.required("yParity", JSONFormat<UInt64>.quantityArgument)),
        r: try object.required("r", .quantityArgument), s: try object.required("s", .quantityArgument))
}
