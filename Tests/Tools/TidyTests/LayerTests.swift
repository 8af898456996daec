import Fixtures
import Foundation
import Testing

/// Which modules may depend on which, directly or through others.
struct `The layers` {
    private let package: PackageLayout

    init() throws {
        let manifest = Fixtures.checkout.appending(path: "Package.swift")
        package = PackageLayout(try String(contentsOf: manifest, encoding: .utf8))
    }

    /// The module's imports, their imports, and so on. Another test holds Package.swift to the files' imports.
    private func dependencies(of name: String) throws -> Set<String> {
        try #require(package.modules.contains { $0.name == name }, "there is no module \(name)")
        var found: Set<String> = [name]
        // A module uses only modules above it, so one pass upwards finds all.
        for module in package.modules.reversed() where found.contains(module.name) { found.formUnion(module.uses) }
        return found.subtracting([name])
    }

    private func modules(endingIn suffix: String) throws -> [String] {
        let names = package.modules.map(\.name).filter { $0.hasSuffix(suffix) && $0 != suffix }
        try #require(!names.isEmpty)
        return names
    }

    private func expect(_ modules: [String], avoid forbidden: [String]) throws {
        for name in forbidden { _ = try dependencies(of: name) }
        for module in modules {
            #expect(try dependencies(of: module).intersection(forbidden).sorted() == [], "imported by \(module)")
        }
    }

    @Test func `indirect imports count`() throws {
        #expect(try dependencies(of: "NodeCommand").isSuperset(of: ["Launcher", "NodeHost", "Trie", "NIOCore"]))
    }

    @Test func `nothing that runs in a node imports the launcher`() throws {
        try expect(["NodeHost"] + modules(endingIn: "Service"), avoid: ["Launcher", "Commands"])
    }

    @Test func `the client does not import the server`() throws {
        try expect(["ChainClient"], avoid: ["RPCServer", "EthRPC", "ChainRPC", "NodeHost", "Node"])
    }

    @Test func `the server's transport knows no chain`() throws {
        try expect(["RPCServer"], avoid: ["Chain", "EVM"])
    }

    @Test func `the core reaches a feature's services and commands only through the feature list`() throws {
        let parts = try modules(endingIn: "Service") + modules(endingIn: "Commands") + modules(endingIn: "Simulator")
        try expect(["NodeHost", "Launcher", "Commands", "Simulator"], avoid: parts)
    }

    @Test func `agents and native contracts are pure`() throws {
        let names = try modules(endingIn: "Agents") + modules(endingIn: "Contracts")
        #expect(package.modules.filter { names.contains($0.name) && !$0.isPure }.map(\.name) == [])
    }
}
