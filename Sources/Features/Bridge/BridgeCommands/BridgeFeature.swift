package import Commands

extension Feature {
    /// The token bridge between a chain and its child chain.
    package static let bridge = Feature(commands: [FeatureCommand(BridgeCommand.self, in: "Bridge")])
}
