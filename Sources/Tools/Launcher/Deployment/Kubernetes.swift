internal import Chain
import Configuration
import JSON
internal import Primitives

/// The fields that Kubernetes cannot change in an existing object. The defaults are what the first release wrote.
struct ClusterLayout: Sendable {
    var labelsVolumes: Bool = false
    /// By default, a StatefulSet leaves a pod with its old settings for as long as it is not ready.
    var replacesUnreadyPods: Bool = false

    static let current: Self = .init(labelsVolumes: true, replacesUnreadyPods: true)
}

/// A chain tree as Kubernetes objects: each chain's genesis as a ConfigMap, and for each workload a Secret with its
/// files, a Service that gives it a name, and a StatefulSet that keeps its data.
///
/// No object names a namespace, so the file can be applied to any.
struct Kubernetes {
    private let root: LocalNetwork
    /// The container image, as a registry or the cluster's machines know it.
    private let image: String
    private let supervisor: Supervisor
    private let layout: ClusterLayout
    private let budgets: [String: DisruptionBudget]

    init(
        _ root: LocalNetwork, image: String, supervisor: Supervisor = .init(.kubernetes),
        layout: ClusterLayout = .current, budgets: [String: DisruptionBudget] = [:]
    ) {
        (self.root, self.image, self.supervisor, self.layout) = (root, image, supervisor, layout)
        self.budgets = budgets
    }

    /// What the image runs as; the number stands in docker/Dockerfile.
    static let user: JSONValue = 999
    /// Of the Service that leads to any node of a chain.
    static let clientPort: Int64 = 8545
    /// Selects the whole tree in the kubectl commands that this program advises.
    private static let treeLabel: [String: JSONValue] = ["app.kubernetes.io/part-of": "firetower"]
    /// Of a ConfigMap or a Secret.
    private static let objectBytesMax: Int = 1 << 20

    /// The objects as one YAML stream, in the order in which they are to be made.
    func yaml() throws(TestnetError) -> String {
        try root.requireFitForContainers()
        let pods: PodFiles = try .init(root, supervisor: supervisor)
        var objects: [JSONValue] = []
        for chain in try root.withDescendants() {
            objects.append(try genesis(of: chain))
            for workload in pods.workloads where workload.chain.folder == chain.folder && !workload.isDisabled {
                let files: [String: String] = try pods.files(of: workload)
                let data: JSONValue = try Self.data(files, of: "the Secret \(workload.name)")
                objects += [
                    object("Secret", workload.name, labels(workload), ["stringData": data]), service(workload),
                    try statefulSet(workload, running: pod(workload, mounting: files.keys.sorted())),
                ]
            }
            objects.append(clients(of: chain))
            if let budget = try chain.disruptionBudget(among: budgets), !budget.validators.isEmpty {
                objects.append(object(for: budget, of: chain))
            }
        }
        return objects.map(\.yaml).joined(separator: "---\n")
    }

    private func object(
        _ kind: String, _ name: String, api: String = "v1", _ labels: JSONValue, _ fields: [String: JSONValue]
    ) -> JSONValue {
        let own: [String: JSONValue] = [
            "apiVersion": .string(api), "kind": .string(kind),
            "metadata": ["name": .string(name), "labels": labels.setting(Self.treeLabel)],
        ]
        return .object(own.merging(fields) { own, _ in own })
    }

    private func labels(of chain: LocalNetwork) -> JSONValue {
        ["app.kubernetes.io/name": .string(PodFiles.application(of: chain))]
    }

    /// The selector of a StatefulSet cannot change, so these stay the same when a ranger joins the council.
    private func groupLabels(_ workload: Workload) -> JSONValue {
        let (name, component): (String, String) =
            switch workload.kind {
            case .node:
                (PodFiles.application(of: workload.chain), workload.member.hasPrefix("rn") ? "ranger" : "council")
            case .router: ("firetower-shards", "ranger")
            case .service: ("firetower.services", "service")
            }
        return ["app.kubernetes.io/name": .string(name), "app.kubernetes.io/component": .string(component)]
    }

    private func labels(_ workload: Workload) -> JSONValue {
        groupLabels(workload).setting(["app.kubernetes.io/instance": .string(workload.name)])
    }

    private static func key(of path: String) -> String { path.replacing("/", with: ".") }

    private static func data(_ files: [String: String], of object: String) throws(TestnetError) -> JSONValue {
        let size: Int = files.values.reduce(0) { $0 + $1.utf8.count }
        guard size < objectBytesMax else {
            throw .operation(
                "cannot write the network for Kubernetes",
                reason: "\(object) would have \(size.counted("byte")), but is limited to \(objectBytesMax.grouped)")
        }
        var fields: [String: JSONValue] = [:]
        for (path, text) in files { fields[key(of: path)] = .string(text) }
        return .object(fields)
    }

    private func genesisName(of chain: LocalNetwork) -> String { "\(PodFiles.application(of: chain))-genesis" }

    private func genesis(of chain: LocalNetwork) throws(TestnetError) -> JSONValue {
        var files: [String: String] = [:]
        for name in try ["genesis.json"] + (chain.isShard() ? [ShardRules.nodesFileName] : []) {
            files[name] = try PodFiles.text(of: "\(chain.folder.path)/\(name)")
        }
        let data: JSONValue = try Self.data(files, of: "the ConfigMap with its genesis")
        return object("ConfigMap", genesisName(of: chain), labels(of: chain), ["data": data])
    }

    private func service(_ workload: Workload) -> JSONValue {
        let ports: [JSONValue] = workload.ports.map { ["name": .string($0.name), "port": .integer(Int64($0.port))] }
        var spec: JSONValue = ["selector": labels(workload), "ports": .array(ports)]
        // Peers must find each other to become ready. Only clients connect to the router.
        if workload.member != NetworkFolder.routerName {
            // The name of a headless Service ends with its pod. Behind a cluster IP, a stopped node looks like a silent one.
            spec = spec.setting(["clusterIP": "None", "publishNotReadyAddresses": true])
        }
        return object("Service", workload.host, labels(workload), ["spec": spec])
    }

    /// JSON-RPC of a node that is ready. A client stays with one node, because that has its filters.
    private func clients(of chain: LocalNetwork) -> JSONValue {
        let spec: JSONValue = [
            "selector": labels(of: chain), "sessionAffinity": "ClientIP",
            "ports": [["name": "rpc", "port": .integer(Self.clientPort), "targetPort": "rpc"]],
        ]
        return object("Service", PodFiles.application(of: chain), labels(of: chain), ["spec": spec])
    }

    /// Lets machines be emptied one after another without ending the council's quorum.
    private func object(for budget: DisruptionBudget, of chain: LocalNetwork) -> JSONValue {
        let members: JSONValue = [
            "key": "app.kubernetes.io/instance", "operator": "In", "values": .texts(budget.validators),
        ]
        let council: JSONValue = ["matchLabels": labels(of: chain), "matchExpressions": [members]]
        return object(
            "PodDisruptionBudget", "\(PodFiles.application(of: chain))-council", api: "policy/v1", labels(of: chain),
            ["spec": ["maxUnavailable": .integer(Int64(budget.tolerance)), "selector": council]])
    }

    private func statefulSet(_ workload: Workload, running pod: JSONValue) throws(TestnetError) -> JSONValue {
        let volume: JSONValue =
            layout.labelsVolumes ? ["name": "data", "labels": .object(Self.treeLabel)] : ["name": "data"]
        let metadata: JSONValue = [
            "labels": labels(workload).setting(Self.treeLabel),
            // The namespace is part of the host names that the node accepts.
            "annotations": [
                "firetower/settings": .string(try workload.settingsDigest()),
                "firetower/namespace": .string(supervisor.namespace ?? Deployment.defaultNamespace),
            ],
        ]
        return object(
            "StatefulSet", workload.name, api: "apps/v1", labels(workload),
            [
                "spec": [
                    "replicas": 1, "serviceName": .string(workload.name), "selector": ["matchLabels": labels(workload)],
                    "podManagementPolicy": layout.replacesUnreadyPods ? "Parallel" : "OrderedReady",
                    "template": ["metadata": metadata, "spec": pod],
                    "volumeClaimTemplates": [
                        [
                            "metadata": volume,
                            "spec": [
                                "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "10Gi"]],
                            ],
                        ]
                    ],
                ]
            ])
    }

    private func pod(_ workload: Workload, mounting paths: [String]) -> JSONValue {
        var secret: JSONValue = ["secretName": .string(workload.name), "defaultMode": 0o440]
        // The keys of a Secret have no slash. A change of this list restarts the pod.
        if paths.contains(where: { $0.contains("/") }) {
            let items: [JSONValue] = paths.map { ["key": .string(Self.key(of: $0)), "path": .string($0)] }
            secret = secret.setting(["items": .array(items)])
        }
        var volumes: [JSONValue] = [["name": "node", "secret": secret]]
        if workload.node != nil {
            volumes.append(["name": "genesis", "configMap": ["name": .string(genesisName(of: workload.chain))]])
        }
        return [
            "automountServiceAccountToken": false, "enableServiceLinks": false,
            "securityContext": [
                "runAsNonRoot": true, "runAsUser": Self.user, "runAsGroup": Self.user, "fsGroup": Self.user,
                // A change of its owner at each start would make the vote log look like a copy.
                "fsGroupChangePolicy": "OnRootMismatch", "seccompProfile": ["type": "RuntimeDefault"],
            ],
            // Two members on one machine would fall with it.
            "topologySpreadConstraints": [
                [
                    "maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "ScheduleAnyway",
                    "labelSelector": ["matchLabels": groupLabels(workload)],
                ]
            ],
            "containers": [container(workload)], "volumes": .array(volumes),
        ]
    }

    private func container(_ workload: Workload) -> JSONValue {
        var mounts: [JSONValue] = [
            ["name": "data", "mountPath": .string(PodFiles.dataPath)],
            ["name": "node", "mountPath": .string(PodFiles.settingsPath), "readOnly": true],
        ]
        let config: String = workload.node == nil ? "\(workload.member)/config.json" : "config.json"
        var arguments: [String] = workload.arguments(config: "\(PodFiles.settingsPath)/\(config)")
        switch workload.kind {
        case .node: mounts.append(["name": "genesis", "mountPath": .string(PodFiles.genesisFolder), "readOnly": true])
        case .router: arguments += ["--data-dir", PodFiles.dataPath]
        case .service: arguments += ["--data-dir", "\(PodFiles.dataPath)/data"]
        }
        // For commands that `kubectl exec` runs.
        let url: JSONValue = .string("http://\(Ports.host):\(workload.ports[0].port)")
        let environment: [JSONValue] = workload.node == nil ? [] : [["name": "FIRETOWER_RPC_URL", "value": url]]
        func probe(_ path: String, every seconds: Int64, failures: Int64) -> JSONValue {
            [
                "httpGet": ["path": .string(path), "port": "rpc"], "periodSeconds": .integer(seconds),
                "timeoutSeconds": 5, "failureThreshold": .integer(failures),
            ]
        }
        return [
            "name": "node", "image": .string(image), "imagePullPolicy": "IfNotPresent",
            "args": .texts(arguments), "env": .array(environment),
            "ports": .array(
                workload.ports.map { ["name": .string($0.name), "containerPort": .integer(Int64($0.port))] }),
            // Executing blocks again after a crash may take long, and a restart would repeat that work.
            "startupProbe": probe("/health", every: 2, failures: 1_800),
            "livenessProbe": probe("/health", every: 10, failures: 6),
            "readinessProbe": probe("/serving", every: 5, failures: 2),
            "securityContext": [
                "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
                "capabilities": ["drop": ["ALL"]],
            ],
            "volumeMounts": .array(mounts),
        ]
    }
}
