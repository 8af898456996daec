import Configuration
import Fixtures
import JSON
import LinkModel
import Platform
import Testing

@testable import Launcher

struct `A network under a supervisor` {
    private let folder: TemporaryFolder
    private let up: Up

    init() throws {
        folder = try TemporaryFolder()
        up = Up(NetworkFolder("\(folder.path)/net"), executable: "/bin/false")
    }

    private func prepare(_ up: Up) throws -> LocalNetwork {
        var wishes: Up.Wishes = .init()
        (wishes.council, wishes.rangers) = (1, 0)
        return try up.prepare(wishes) { _ in }
    }

    @Test(arguments: ["cn1/data/chain", "channel-alice/channels", "children/shop/cn1/data/chain"])
    func `keeps all its files for as long as a process has locked a database`(database: String) async throws {
        let root: LocalNetwork = try prepare(up)
        let child: LocalNetwork = try prepare(Up(root.folder.child("shop"), executable: "/bin/false"))
        try root.folder.addService("channel-alice")
        let path: String = "\(root.folder.path)/\(database).sqlite.lock"
        let lock: Int32 = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o644)
        defer { close(lock) }
        try #require(flock(lock, LOCK_EX | LOCK_NB) == 0)
        await #expect(throws: TestnetError.self) { try await root.folder.down { _ in } }
        await #expect(throws: TestnetError.self) { try await root.folder.reset() }
        await #expect(throws: TestnetError.self) { try await TemporaryNetwork(root.folder).remove() }
        // Without its record, a directory counts as the remains of an interrupted command.
        System.removeFile(root.folder.recordPath)
        #expect(throws: TestnetError.self) { try prepare(up) }
        #expect([path, root.folder.keyPath(of: "cn1"), child.folder.keyPath(of: "cn1")].allSatisfy(System.exists))
        try #require(flock(lock, LOCK_UN) == 0)
        try await root.folder.reset()
        #expect(!System.exists(root.folder.path))
    }

    @Test(arguments: ["delay", "jitter"])
    func `refuses a link fault whose duration would overflow`(key: String) throws {
        let link: JSONValue = ["one": "cn1", "other": "cn2"]
        #expect(try Links.format.read([link.setting([key: 60_000])]).entries.count == 1)
        #expect(throws: JSONMismatch.self) { try Links.format.read([link.setting([key: 100_000_000_000_000_000])]) }
    }

    @Test(arguments: [
        ("stop cn1", "stop shop-till-cn1", "scale statefulset shop-till-cn1 --replicas=0"),
        ("down", "stop shop-till-cn1 shop-till-rn1", "scale statefulset shop-till-cn1 shop-till-rn1 --replicas=0"),
        ("logs rn1 --follow", "logs --follow shop-till-rn1", "logs statefulset/shop-till-rn1 --follow"),
        ("plasma start bob --child a", "start a-plasma-bob", "scale statefulset a-plasma-bob --replicas=1"),
    ])
    func `gives advice in the commands of that supervisor`(own: String, compose: String, kubectl: String) {
        var location: NetworkLocation = .init(child: "shop/till", nodes: ["cn1", "rn1"])
        location.supervisor = Supervisor(.compose, file: "my net.yaml")
        #expect(location.command(own) == "docker compose -f 'my net.yaml' \(compose)")
        location.supervisor = Supervisor(.kubernetes, namespace: "lab")
        #expect(location.command(own) == "kubectl -n lab \(kubectl)")
        #expect(location.command("status") == Invocation.alone("status --child shop/till"))
    }
}
