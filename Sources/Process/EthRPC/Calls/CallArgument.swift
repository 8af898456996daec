import Calls
import Chain
package import JSON
import Primitives
import RPCServer
import ToolProfiles

/// The transaction object of eth_call and its like.
package struct CallArgument {
    private(set) var request: CallRequest
    /// Whether `input` and `data` are both named and differ. A call goes by `input`; to send it would be rash.
    let isAmbiguous: Bool
    /// Whether it names what only Klaytn's types have: sent as one of Ethereum's it would do something else.
    private(set) var isKlaytns: Bool = false
    /// Whose defaults fill it in.
    var tool: ToolProfile = .geth

    init(_ request: CallRequest) { (self.request, isAmbiguous) = (request, false) }

    package init(_ argument: JSONValue) throws(JSONMismatch) {
        guard let object = argument.object else {
            throw JSONMismatch("expected a transaction object, found \(argument.kind)")
        }
        let from = try member(object, "from", addressArgument) ?? .zero
        let gas = try member(object, "gas", quantityArgument)
        let nonce = try member(object, "nonce", quantityArgument)
        let gasPrice = try member(object, "gasPrice", wideQuantityArgument)
        let maxFeePerGas = try member(object, "maxFeePerGas", wideQuantityArgument)
        let maxPriorityFeePerGas = try member(object, "maxPriorityFeePerGas", wideQuantityArgument)
        if gasPrice != nil, maxFeePerGas != nil || maxPriorityFeePerGas != nil {
            throw JSONMismatch("both gasPrice and (maxFeePerGas or maxPriorityFeePerGas) specified")
        }
        for name in ["blobs", "commitments", "proofs"] where object[name]?.isNull == false {
            throw JSONMismatch("\(name): blob sidecars are not supported; pass blobVersionedHashes instead")
        }
        let authorizations = try elements(object, "authorizationList", authorizationArgument)
        let blobs = try elements(object, "blobVersionedHashes", hashArgument)
        // `input`, or `data` as it was called before.
        let input = try member(object, "input", dataArgument)
        let data = try member(object, "data", dataArgument)
        isAmbiguous = input != nil && data != nil && input != data
        let chainID = try member(object, "chainId", quantityArgument)
        let type = try KlaytnType(namedIn: object)
        // Without a recipient it would run as a deployment.
        let own = type?.runsCode == false ? from : nil
        var to = try member(object, "to", addressArgument)
        if let type { to = type.recipient(to) }
        request = CallRequest(
            from: from, to: to ?? own,
            value: try member(object, "value", wideQuantityArgument) ?? .zero, data: input ?? data ?? [], gas: gas,
            nonce: nonce, chainID: chainID, gasPrice: gasPrice, maxFeePerGas: maxFeePerGas,
            maxPriorityFeePerGas: maxPriorityFeePerGas,
            accessList: try optionalElements(object, "accessList", accessListEntry),
            maxFeePerBlobGas: try member(object, "maxFeePerBlobGas", wideQuantityArgument) ?? .zero,
            blobVersionedHashes: blobs, authorizations: authorizations)
        request.feePayer = try member(object, "feePayer", addressArgument)
        // The sender may have nothing.
        if request.feePayer != nil || type?.hasFeePayer == true { request = request.offering(cap: 0, tip: 0) }
        isKlaytns = type != nil || ["feePayer", "feeRatio", "key"].contains(where: object.names)
    }
}

extension CallRequest {
    package init(_ argument: JSONValue) throws(JSONMismatch) {
        self = try CallArgument(argument).request
    }
}

private func accessListEntry(_ value: JSONValue) throws(JSONMismatch) -> AccessListEntry {
    AccessListEntry(
        address: try required(value, "address", addressArgument),
        storageKeys: try elements(value.object ?? JSONObject(), "storageKeys", hashArgument))
}

private func authorizationArgument(_ value: JSONValue) throws(JSONMismatch) -> Authorization {
    Authorization(
        chainID: try required(value, "chainId", wideQuantityArgument),
        address: try required(value, "address", addressArgument), nonce: try required(value, "nonce", quantityArgument),
        yParity: UInt8(clamping: try required(value, "yParity", quantityArgument)),
        r: try required(value, "r", wideQuantityArgument), s: try required(value, "s", wideQuantityArgument))
}
