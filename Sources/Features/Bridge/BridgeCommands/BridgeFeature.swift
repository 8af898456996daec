package import Commands

extension Feature {
    /// The token bridge between a chain and its child chain.
    package static var bridge: Feature {
        var feature = Feature(commands: [FeatureCommand(BridgeCommand.self, in: "Bridge")])
        feature.addDashboardFiles()
        return feature
    }
}
