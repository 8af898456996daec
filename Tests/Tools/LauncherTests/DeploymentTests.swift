import Chain
import Configuration
import Fixtures
import JSON
import Primitives
import Testing

@testable import Launcher

struct `The files for a supervisor` {
    private let temporary: TemporaryFolder
    private let folder: NetworkFolder

    init() throws {
        temporary = try TemporaryFolder()
        folder = NetworkFolder("\(temporary.path)/$net")
    }

    @discardableResult
    private func prepare(child: String? = nil, _ change: (inout Up.Wishes) -> Void = { _ in }) throws -> LocalNetwork {
        var wishes: Up.Wishes = .init()
        (wishes.council, wishes.rangers, wishes.accounts, wishes.addsNodes) = (1, 1, 1, true)
        change(&wishes)
        return try Up(child.map(folder.child) ?? folder, executable: "/bin/false").prepare(wishes) { _ in }
    }

    private func prepareChild(_ name: String) throws {
        let port: Int = try LocalNetwork(folder).nextBasePort(nodes: 2)
        try prepare(child: name) { ($0.basePort, $0.parentNode) = (port, "http://127.0.0.1:8545") }
    }

    private func podFiles(of name: String) throws -> [String: String] {
        let pods: PodFiles = try .init(LocalNetwork(folder), supervisor: Supervisor(.kubernetes, namespace: "lab"))
        return try pods.files(of: #require(pods.workloads.first { $0.name == name }))
    }

    @Test
    func `give a pod the addresses of the cluster, although the directory has loopback addresses`() throws {
        try prepare()
        try prepareChild("My_Shop")
        let files: [String: String] = try podFiles(of: "my-shop-rn1")
        let settings: NodeConfiguration = try .init(file: temporary.write(#require(files["config.json"]), to: "c.json"))
        #expect(settings.parentNode == "http://cn1:8545" && settings.peers.map(\.host) == ["my-shop-cn1"])
        #expect(
            Set(settings.rpcHostNames).isSuperset(of: ["firetower-my-shop.lab.svc.cluster.local", "my-shop-rn1.lab"]))
        let path: String = try temporary.write(#require(files[NetworkRoster.fileName]), to: "r.json")
        let roster: NetworkRoster = try NetworkRoster.format.load(file: path)
        #expect(roster.ownChain == "My_Shop" && roster.supervisor.namespace == "lab")
        #expect(roster.chains.map { $0.record.nodes[0].url } == ["http://cn1:8545", "http://my-shop-cn1:8565"])
    }

    @Test
    func `give the key of a service only to its own pod, and keep its port when another is added`() throws {
        let network: LocalNetwork = try prepare { $0.useContainers(in: folder) }
        try folder.addService("channel-bob")
        try Deployment(folder).update()
        try folder.addService("channel-alice")
        let services: [String] = try network.workloads().suffix(2).map { "\($0.name):\($0.ports[0].port)" }
        #expect(services == ["channel-bob:9045", "channel-alice:9046"])
        #expect(try podFiles(of: "channel-bob").keys.filter { $0.hasSuffix("key") } == ["channel-bob/key"])
        let files: [String: String] = try podFiles(of: "cn1")
        #expect(files["channel-bob/ports.json"] != nil && files["channel-bob/key"] == nil)
    }

    @Test
    func `follow a network that grows, whose other nodes keep their ports`() throws {
        let first: LocalNetwork = try prepare()
        let file: String = "\(temporary.path)/compose.yaml"
        try prepare { $0.council = 2 }
        try Deployment(folder).generate(file, for: .compose, image: "a$b", namespace: nil, isNew: false)
        let grown: LocalNetwork = try prepare {
            $0.council = 3
            $0.useContainers(in: folder)
        }
        try Deployment(folder).update()
        #expect(grown.record.genesisHash == first.record.genesisHash && grown.record.supervisor?.kind == .compose)
        #expect(grown.record.nodes.map(\.rpc.description) == ["cn1:8545", "cn2:8547", "cn3:8548", "rn1:8546"])
        let roster: NetworkRoster = try NetworkRoster.format.load(file: "\(folder.directory(of: "rn1"))/roster.json")
        #expect(roster.chains[0].record.nodes == grown.record.nodes)
        let text: String = try PodFiles.text(of: file)
        #expect(text.contains("127.0.0.1:8548:8548") && text.contains("\"./$$net\"") && text.contains("\"a$$b\""))
        #expect(throws: TestnetError.self) { try prepare { $0.council = 2 } }
    }

    private var file: String { "\(temporary.path)/deployment.yaml" }

    private func lines(with word: String) throws -> [Substring] {
        try PodFiles.text(of: file).split(separator: "\n").filter { $0.contains(word) }
    }

    @Test(arguments: [Supervisor.Kind.compose, .kubernetes])
    func `replace every container for a new token, and none for a new node`(kind: Supervisor.Kind) throws {
        func digests() throws -> Set<Substring> {
            try Deployment(folder).generate(file, for: kind, image: nil, namespace: nil, isNew: true)
            return Set(try lines(with: kind == .compose ? "firetower.settings" : "firetower/settings"))
        }
        try prepare {
            $0.useContainers(in: folder)
            $0.options[given: \.rpcToken] = .some("the-first-token-of-this-test")
        }
        try folder.addService("channel-bob")
        let first = try digests()
        try prepare { $0.council = 2 }
        let grown = try digests()
        #expect(first.count == 3 && grown.count == 4 && first.isSubset(of: grown))
        try prepare {
            $0.council = 2
            $0.options[given: \.rpcToken] = .some("a-token-for-this-test")
        }
        let protected = try digests()
        #expect(protected.count == 4 && protected.isDisjoint(with: grown))
    }

    @Test
    func `keep the immutable fields that an earlier release has written`() throws {
        try prepare()
        try Deployment(folder).generate(file, for: .kubernetes, image: nil, namespace: nil, isNew: true)
        #expect(try lines(with: "Parallel").count == 2)
        let released: JSONValue = ["path": "../deployment.yaml", "image": "firetower", "labelsVolumes": true]
        try SettingsFile.write(released.json(), to: "\(folder.path)/deployment.json")
        try Deployment(folder).update()
        #expect(try lines(with: "OrderedReady").count == 2)
    }

    @Test
    func `allow no eviction from a council that has shrunk to two`() throws {
        let (network, deployment) = (try prepare { $0.council = 4 }, Deployment(folder))
        try deployment.generate(file, for: .kubernetes, image: nil, namespace: nil, isNew: true)
        let council = try network.genesis().council
        #expect(try !deployment.follow(council, of: network))
        #expect(try lines(with: "maxUnavailable") == ["  maxUnavailable: 1"])
        let staying = network.record.council.suffix(2).map(\.address)
        let smaller = try Council(council.members.filter { staying.contains($0.address) }, committeeSize: nil)
        #expect(try network.disruptionBudget(for: smaller).validators == ["cn3", "cn4"])
        #expect(try deployment.follow(smaller, of: network))
        #expect(try lines(with: "maxUnavailable") == ["  maxUnavailable: 0"])
    }

    @Test
    func `never replace a Compose file that the user has written`() throws {
        try prepare { $0.useContainers(in: folder) }
        let file: String = "\(temporary.path)/compose.yaml"
        try Deployment(folder).generate(file, for: .compose, image: nil, namespace: nil, isNew: true)
        try Deployment(folder).requireReplaceable(file)
        try SettingsFile.write(Bytes("services: {}".utf8), to: file)
        #expect(throws: TestnetError.self) { try Deployment(folder).requireReplaceable(file) }
        try Deployment(folder).update()
        #expect(try PodFiles.text(of: file) == "services: {}")
    }

    @Test
    func `need a host for an added node`() throws {
        let hosts: [String: String] = ["cn1": "a.test", "rn1": "b.test"]
        try prepare { $0.hosts = .named(hosts) }
        #expect(throws: TestnetError.self) { try prepare { $0.council = 2 } }
        let more: NodeHosts = .named(hosts.merging(["cn2": "c.test"]) { $1 })
        #expect(try prepare { ($0.council, $0.hosts) = (2, more) }.record.node("cn2").rpc.host == "c.test")
    }

    @Test
    func `move the child chains into containers with their parent`() throws {
        try prepare()
        try prepareChild("shop")
        try prepare { $0.useContainers(in: folder) }.updateChildren(inContainers: true)
        let child: LocalNetwork = try .init(folder.child("shop"))
        #expect(child.parentNode == "http://cn1:8545" && child.record.nodes[0].url == "http://shop-cn1:8565")
    }

    @Test(arguments: ["A_b", "1st", String(repeating: "x", count: 49)])
    func `refuse a name that is taken or is no host name`(child: String) throws {
        try prepare()
        try prepareChild("a-b")
        let place: NetworkFolder = try folder.child(child)
        #expect(throws: TestnetError.self) { try Deployment(folder).checkNew("cn1", in: place) }
    }
}
