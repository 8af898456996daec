internal import Configuration
internal import JSON
internal import Platform
internal import Primitives

/// A chain tree as a Compose project. Every container mounts the network's directory, which keeps the keys and the data.
struct ComposeFile {
    private let root: LocalNetwork
    private let image: String
    private let path: String

    private static let mountPoint: String = "/var/lib/firetower/net"

    /// - Parameter path: Where the file will be. Compose resolves the mount from there.
    init(_ root: LocalNetwork, image: String, path: String) { (self.root, self.image, self.path) = (root, image, path) }

    func yaml() throws(TestnetError) -> String {
        try root.requireFitForContainers()
        var (services, published): ([String: JSONValue], [Int: String]) = ([:], [:])
        for workload in try root.workloads() where !workload.isDisabled {
            let port: Int = workload.ports[0].port
            if let other = published.updateValue(workload.name, forKey: port) {
                throw .operation("cannot publish port \(port) of \(workload.name)", reason: "\(other) has it too")
            }
            services[workload.name] = try service(workload)
        }
        // With a name of its own, --remove-orphans cannot remove the containers of another file in this directory.
        let project: JSONValue = [
            "name": .string("firetower-\(root.record.genesisHash.hex.dropFirst(2).prefix(8))"),
            "services": .object(services),
        ]
        return project.yaml
    }

    private func service(_ workload: Workload) throws(TestnetError) -> JSONValue {
        let config: String =
            "\(Self.mountPoint)/\(workload.chain.folder.prefix(below: root.folder))\(workload.member)/config.json"
        let directory: String = "/" + System.absolute(path).split(separator: "/").dropLast().joined(separator: "/")
        let mount: JSONValue = [
            "type": "bind", "source": Self.literal(Deployment.path(of: root.folder.path, from: directory)),
            "target": .string(Self.mountPoint),
        ]
        let port: Int = workload.ports[0].port
        var fields: [String: JSONValue] = [
            "image": Self.literal(image), "command": .texts(workload.arguments(config: config)), "volumes": [mount],
            // Only their owner can read the keys. A rootless engine maps that user to 0:0.
            "user": .string("${FIRETOWER_USER:-\(geteuid()):\(getegid())}"),
            "ports": [.string("\(Ports.host):\(port):\(port)")], "restart": "unless-stopped",
            "stop_grace_period": "30s", "labels": ["firetower.settings": .string(try workload.settingsDigest())],
        ]
        if workload.host != workload.name { fields["networks"] = ["default": ["aliases": [.string(workload.host)]]] }
        var test: [String] = ["CMD", "firetower", "ready"]
        if workload.node == nil {
            test += ["--rpc-url", "http://\(Ports.host):\(port)"]
        } else {
            fields["environment"] = ["FIRETOWER_CONFIG": .string(config)]
        }
        fields["healthcheck"] = ["test": .texts(test), "interval": "3s", "timeout": "6s", "start_period": "60s"]
        return .object(fields)
    }

    /// Compose replaces $NAME in every value.
    private static func literal(_ text: String) -> JSONValue { .string(text.replacing("$", with: "$$")) }
}
