internal import Chain
import Configuration
import JSON
internal import Primitives

/// A network as objects of Kubernetes: the genesis as a ConfigMap, and for each node a Secret with its key and
/// configuration, a Service that gives it a name, and a StatefulSet that keeps its chain.
public struct Kubernetes: Sendable {
    public let network: LocalNetwork
    /// The container image, as a registry or the cluster's machines know it.
    public let image: String
    /// The name of the chain if it is a shard. Its objects then begin with that.
    var shard: String?

    public init(_ network: LocalNetwork, image: String) {
        (self.network, self.image) = (network, image)
    }

    /// What the image runs as; the number stands in docker/Dockerfile.
    static let user: JSONValue = 999
    /// So much one ConfigMap holds.
    static let configMapBytesMax = 1 << 20
    /// The name of the Service for clients that do not mind which node answers.
    private static let everybody = "firetower"
    static let settingsPath = "/etc/firetower/node"
    private static let genesisFolder = "/etc/firetower/genesis"
    static let dataPath = "/var/lib/firetower"

    private var application: String { Self.everybody + (shard.map { "-\($0)" } ?? "") }
    private var genesisName: String { "\(application)-genesis" }

    private func name(of node: NodeRecord) -> String { (shard.map { "\($0)-" } ?? "") + node.name }

    /// The objects as one YAML stream, in the order in which they are to be made.
    public func yaml() throws(TestnetError) -> String {
        try (chainObjects() + shardObjects()).map(\.yaml).joined(separator: "---\n")
    }

    func chainObjects() throws(TestnetError) -> [JSONValue] {
        var objects = [try genesis()]
        for node in network.record.nodes {
            objects += [try secret(node), service(node), statefulSet(node, running: pod(node))]
        }
        objects.append(clients)
        if let budget = budget(sparing: try network.genesis().committee.faultTolerance) { objects.append(budget) }
        return objects
    }

    func object(
        _ kind: String, _ name: String, api: String = "v1", of node: NodeRecord? = nil, _ members: [String: JSONValue]
    ) -> JSONValue {
        let marks = node.map(labels) ?? ["app.kubernetes.io/name": .string(application)]
        let own: [String: JSONValue] = [
            "apiVersion": .string(api), "kind": .string(kind),
            "metadata": ["name": .string(name), "labels": .object(marks)],
        ]
        return .object(own.merging(members) { own, _ in own })
    }

    private func labels(_ node: NodeRecord) -> [String: JSONValue] {
        [
            "app.kubernetes.io/name": .string(application), "app.kubernetes.io/instance": .string(name(of: node)),
            "app.kubernetes.io/component": .string(node.role.rawValue),
        ]
    }

    private func genesis() throws(TestnetError) -> JSONValue {
        let bytes = try configured { () throws(ConfigurationError) in
            TextEncoding.utf8(try SettingsFile.read(network.folder.genesisPath))
        }
        guard bytes.count < Self.configMapBytesMax else {
            throw .operation(
                "cannot write the network for Kubernetes",
                reason:
                    "its genesis is \(bytes.count.counted("byte")), but a ConfigMap is limited to "
                    + Self.configMapBytesMax.grouped)
        }
        var files: [String: JSONValue] = ["genesis.json": .string(String(decoding: bytes, as: UTF8.self))]
        if shard != nil {
            files[ShardRules.nodesFileName] = try text(of: "\(network.folder.path)/\(ShardRules.nodesFileName)")
        }
        return object("ConfigMap", genesisName, ["data": .object(files)])
    }

    /// The node's configuration with the paths and names of its pod. It is a secret too: it may hold a mnemonic.
    private func secret(_ node: NodeRecord) throws(TestnetError) -> JSONValue {
        let folder = network.folder
        let (key, settings) = try configured { () throws(ConfigurationError) in
            (try SettingsFile.read(folder.keyPath(of: node.name)), try podSettings(node))
        }
        return object(
            "Secret", name(of: node), of: node,
            [
                "stringData": [
                    "key": .string(String(decoding: key, as: UTF8.self)),
                    "config.json": .string(String(decoding: settings.json.json(pretty: true), as: UTF8.self)),
                ]
            ])
    }

    private func podSettings(_ node: NodeRecord) throws(ConfigurationError) -> NodeConfiguration {
        var settings = try NodeConfiguration(file: network.folder.configPath(of: node.name))
        (settings.keyPath, settings.genesisPath) = ("key", "\(Self.genesisFolder)/genesis.json")
        // A new file system has a folder of its own at its root.
        settings.dataDirectory = "\(Self.dataPath)/data"
        settings.announce = Endpoint(host: name(of: node), port: node.listen.port)
        settings.peers = settings.peers.map { peer in
            let known = network.record.nodes.first { $0.listen == peer }
            return known.map { Endpoint(host: name(of: $0), port: peer.port) } ?? peer
        }
        settings.listen = Endpoint(host: "0.0.0.0", port: node.listen.port)
        settings.rpc = Endpoint(host: "0.0.0.0", port: settings.rpc.port)
        settings.webSocket = settings.webSocket.map { Endpoint(host: "0.0.0.0", port: $0.port) }
        if !settings.rpcHostNames.contains(Self.everybody) { settings.rpcHostNames.append(Self.everybody) }
        return settings
    }

    /// Without an address of its own: the name leads to the pod, wherever that is now.
    private func service(_ node: NodeRecord) -> JSONValue {
        object(
            "Service", name(of: node), of: node,
            [
                "spec": [
                    "clusterIP": "None",
                    // Nodes must find each other to become ready.
                    "publishNotReadyAddresses": true,
                    "selector": .object(labels(node)),
                    "ports": .array(
                        ports(node).map { ["name": .string($0.name), "port": .integer(Int64($0.port))] }),
                ]
            ])
    }

    /// JSON-RPC of whichever node is ready.
    private var clients: JSONValue {
        object(
            "Service", application,
            [
                "spec": [
                    "selector": ["app.kubernetes.io/name": .string(application)],
                    "ports": [["name": "rpc", "port": 8545, "targetPort": "rpc"]],
                ]
            ])
    }

    /// Lets machines be emptied one after another without ending the council's quorum; nil where each member counts.
    private func budget(sparing tolerance: Int) -> JSONValue? {
        guard tolerance > 0 else { return nil }
        return object(
            "PodDisruptionBudget", "\(application)-council", api: "policy/v1",
            [
                "spec": [
                    "maxUnavailable": .integer(Int64(tolerance)),
                    "selector": [
                        "matchLabels": [
                            "app.kubernetes.io/name": .string(application), "app.kubernetes.io/component": "council",
                        ]
                    ],
                ]
            ])
    }

    private func ports(_ node: NodeRecord) -> [(name: String, port: Int)] {
        [("rpc", node.rpc.port), ("peers", node.listen.port)] + (node.webSocket.map { [("websocket", $0.port)] } ?? [])
    }

    func statefulSet(_ node: NodeRecord, running pod: JSONValue) -> JSONValue {
        object(
            "StatefulSet", name(of: node), api: "apps/v1", of: node,
            [
                "spec": [
                    "replicas": 1, "serviceName": .string(name(of: node)),
                    "selector": ["matchLabels": .object(labels(node))],
                    "template": ["metadata": ["labels": .object(labels(node))], "spec": pod],
                    "volumeClaimTemplates": [
                        [
                            "metadata": ["name": "data"],
                            "spec": [
                                "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "10Gi"]],
                            ],
                        ]
                    ],
                ]
            ])
    }

    func pod(_ node: NodeRecord) -> JSONValue {
        [
            "automountServiceAccountToken": false, "enableServiceLinks": false,
            "securityContext": [
                "runAsNonRoot": true, "runAsUser": Self.user, "runAsGroup": Self.user, "fsGroup": Self.user,
                "seccompProfile": ["type": "RuntimeDefault"],
            ],
            // Two members on one machine would fall with it.
            "topologySpreadConstraints": [
                [
                    "maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
                    "labelSelector": [
                        "matchLabels": [
                            "app.kubernetes.io/name": .string(application),
                            "app.kubernetes.io/component": .string(node.role.rawValue),
                        ]
                    ],
                ]
            ],
            "containers": [container(node)],
            "volumes": [
                ["name": "node", "secret": ["secretName": .string(name(of: node)), "defaultMode": 0o440]],
                ["name": "genesis", "configMap": ["name": .string(genesisName)]],
            ],
        ]
    }

    func container(_ node: NodeRecord) -> JSONValue {
        func probe(_ path: String, every seconds: Int64, failures: Int64) -> JSONValue {
            [
                "httpGet": ["path": .string(path), "port": "rpc"], "periodSeconds": .integer(seconds),
                "timeoutSeconds": 5, "failureThreshold": .integer(failures),
            ]
        }
        return [
            "name": "node", "image": .string(image), "imagePullPolicy": "IfNotPresent",
            "args": ["run", "--config", .string("\(Self.settingsPath)/config.json")],
            "ports": .array(
                ports(node).map { ["name": .string($0.name), "containerPort": .integer(Int64($0.port))] }),
            // Executing blocks again after a crash may take long, and ending the node would begin it anew.
            "startupProbe": probe("/health", every: 2, failures: 1_800),
            "livenessProbe": probe("/health", every: 10, failures: 6),
            "readinessProbe": probe("/serving", every: 5, failures: 2),
            "securityContext": [
                "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
                "capabilities": ["drop": ["ALL"]],
            ],
            "volumeMounts": [
                ["name": "data", "mountPath": .string(Self.dataPath)],
                ["name": "node", "mountPath": .string(Self.settingsPath), "readOnly": true],
                ["name": "genesis", "mountPath": .string(Self.genesisFolder), "readOnly": true],
            ],
        ]
    }
}
