internal import Chain
internal import Configuration
internal import JSON
internal import Primitives

// The shards of a root, and their router.
extension Kubernetes {
    /// Empty if the network has no shards.
    func shardObjects() throws(TestnetError) -> [JSONValue] {
        guard let rules = try network.genesis().rules.shards else { return [] }
        guard network.record.hosts == .byName else {
            throw .operation(
                "cannot write the shards for Kubernetes",
                reason: "their nodes know each other by other host names. Prepare a new directory with --containers")
        }
        var (objects, chains): ([JSONValue], [(path: String, network: LocalNetwork)]) = ([], [("", network)])
        for number in rules.numbers {
            var part = Kubernetes(try LocalNetwork(network.folder.shard(number)), image: image)
            part.shard = NetworkFolder.name(ofShard: number)
            objects += try part.chainObjects()
            chains.append(("\(NetworkFolder.childrenName)/\(NetworkFolder.name(ofShard: number))/", part.network))
        }
        return try objects + routerObjects(of: chains)
    }

    func text(of path: String) throws(TestnetError) -> JSONValue {
        .string(
            String(
                decoding: try configured { () throws(ConfigurationError) in try SettingsFile.read(path) }, as: UTF8.self
            ))
    }

    /// The router is also the shards' operator, so its Secret is the network's directory without the chains.
    private func routerObjects(of chains: [(path: String, network: LocalNetwork)]) throws(TestnetError) -> [JSONValue] {
        let (endpoint, config) = (network.routerEndpoint, "\(NetworkFolder.routerName)/config.json")
        var paths: [String] = [config]
        for (path, chain) in chains {
            let keys: [String] =
                path.isEmpty ? [] : chain.record.council.dropFirst(Provision.shardValidators).map { "\($0.name)/key" }
            paths += (["network.json", "genesis.json"] + chain.record.nodes.map { "\($0.name)/config.json" } + keys).map
            { path + $0 }
        }
        var files: [String: JSONValue] = [:]
        for path in paths { files[path.replacing("/", with: ".")] = try text(of: "\(network.folder.path)/\(path)") }
        let items: [JSONValue] = paths.map { ["key": .string($0.replacing("/", with: ".")), "path": .string($0)] }
        // Like a ranger, except that it has one port and is not behind the root's Service.
        var router = self
        router.shard = "shards"
        let node = NodeRecord(
            name: "router", role: .ranger, address: .zero, rewardAddress: nil, rpc: endpoint, webSocket: nil,
            listen: endpoint)
        let port: JSONValue = .integer(Int64(endpoint.port))
        let container: JSONValue = router.container(node).setting([
            "args": [
                "shards", "run", "--config", .string("\(Self.settingsPath)/\(config)"), "--data",
                .string(Self.dataPath),
            ],
            "ports": [["name": "rpc", "containerPort": port]],
            "volumeMounts": [
                ["name": "data", "mountPath": .string(Self.dataPath)],
                ["name": "node", "mountPath": .string(Self.settingsPath), "readOnly": true],
            ],
        ])
        let pod: JSONValue = router.pod(node).setting([
            "containers": [container],
            "volumes": [
                [
                    "name": "node",
                    "secret": [
                        "secretName": .string(NetworkFolder.routerName), "defaultMode": 0o440, "items": .array(items),
                    ],
                ]
            ],
        ])
        let service: JSONValue = [
            "selector": ["app.kubernetes.io/instance": .string(NetworkFolder.routerName)],
            "ports": [["name": "rpc", "port": port]],
        ]
        return [
            router.object("Secret", NetworkFolder.routerName, of: node, ["stringData": .object(files)]),
            router.object("Service", endpoint.host, of: node, ["spec": service]),
            router.statefulSet(node, running: pod),
        ]
    }
}
