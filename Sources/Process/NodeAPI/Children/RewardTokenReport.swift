package import JSON
package import Primitives

/// A child chain's reward token, as the child or its parent has it.
package struct RewardTokenReport: JSONDocument {
    package var address: Address
    package var bridge: Address
    package var name: String = ""
    package var symbol: String = ""
    package var perBlock: UInt256 = 0
    package var circulating: UInt256 = 0

    package init(address: Address, bridge: Address) { (self.address, self.bridge) = (address, bridge) }

    package static let format: JSONFormat<Self> = .object("RewardToken", blank: Self(address: .zero, bridge: .zero)) {
        fields in
        fields.required("address", \.address, .address, "The same on the child and on its parent.")
        fields.required("bridge", \.bridge, .address, "The token's own bridge, also the same on both chains.")
        fields.required("name", \.name, .string)
        fields.required("symbol", \.symbol, .string)
        fields.required("perBlock", \.perBlock, .quantity, "In base units. The token has 18 decimals.")
        fields.required(
            "circulating", \.circulating, .quantity, "What accounts other than the bridge hold on this node's chain.")
    }
}
