package import Chain
package import JSON
package import Primitives
import RPCServer

extension KlaytnType {
    /// What `typeInt` says, or else `type`; nil where that is one of Ethereum's, or there is neither.
    package init?(namedIn object: JSONObject) throws(JSONMismatch) {
        guard let number = try JSONReader(.object(object)).optional("typeInt", .countArgument) else {
            guard let type = object["type"] else { return nil }
            let number = try? countArgument(type)
            guard
                let named = Self.allCases.first(where: { Int($0.rawValue) == number || $0.description == type.string })
            else { return nil }
            self = named
            return
        }
        if (0...4).contains(number) || (0x7801...0x7804).contains(number) { return nil }
        guard let type = UInt8(exactly: number).flatMap(KlaytnType.init(rawValue:)) else {
            throw JSONMismatch("typeInt: unknown transaction type \(number)")
        }
        self = type
    }

    /// The recipient that `to` means. Kaia's ethers-ext writes the zero address for that of a deployment.
    package func recipient(_ to: Address?) -> Address? { purpose == .smartContractDeploy && to == .zero ? nil : to }
}

extension JSONObject {
    /// Whether it has such a member that is not null.
    package func names(_ name: String) -> Bool { self[name]?.isNull == false }
}
