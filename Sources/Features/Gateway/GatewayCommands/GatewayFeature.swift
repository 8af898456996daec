package import Commands
import GatewayService
import Launcher
import NodeHost

extension Feature {
    /// A provider in front of the nodes, which can be bad on purpose.
    package static var gateway: Feature {
        var feature = Feature(
            node: { gatewayExtension(in: $0) },
            commands: [
                FeatureCommand(GatewayCommand.self, in: "Provider"), FeatureCommand(ChaosCommand.self, in: "Provider"),
            ])
        feature.addDashboardFiles()
        feature.files = .init(network: ListedEntry.files("gateway.json"))
        return feature
    }
}
