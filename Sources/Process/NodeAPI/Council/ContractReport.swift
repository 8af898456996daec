package import ABI
package import JSON
package import Primitives

/// A native contract with its ABI in Solidity's JSON format.
package struct ContractReport: JSONDocument {
    package var name: String = ""
    package var address: Address = .zero
    package var abi: JSONValue = []

    package static let format: JSONFormat<Self> = .object("NativeContract", blank: .init()) { fields in
        fields.required("name", \.name, .string)
        fields.required("address", \.address, .address)
        fields.required("abi", \.abi, .any)
    }
}

extension ContractReport {
    package init(_ contract: ContractInterface) throws(JSONError) {
        self.init(name: contract.name, address: contract.address, abi: try JSONParser.parse(Bytes(contract.json.utf8)))
    }
}
