import Configuration
import Fixtures
import Foundation
import Lab
import Scenarios
import Testing

/// What the program has inside, so that it needs no folder beside it.
struct `The files in the program` {
    private static let configs = Fixtures.checkout.appending(path: "configs")

    @Test
    func `are those of the folder configs`() throws {
        for directory in ["", "scenarios", "scenarios/features", "scenarios/incidents"] {
            let folder = Self.configs.appending(path: directory)
            let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter {
                $0.hasSuffix(".json")
            }
            let shipped = ShippedFile.all.filter { $0.directory == directory }
            #expect(shipped.map { "\($0.name).json" } == names.sorted())
            for file in shipped {
                let written = try String(contentsOf: folder.appending(path: "\(file.name).json"), encoding: .utf8)
                #expect(file.text.trimmingCharacters(in: .newlines) == written.trimmingCharacters(in: .newlines))
            }
        }
    }

    @Test
    func `are the same scenarios, by name and in the same order`() throws {
        let folder = Self.configs.appending(path: "scenarios").path
        #expect(try Scenario.shipped() == Scenario.all(in: folder))
        #expect(try Scenario(at: "overspend") == Scenario(at: "\(folder)/overspend.json"))
    }

    @Test
    func `have a manifest that says what a network is without one`() throws {
        let manifest = try TestnetManifest(file: Self.configs.appending(path: "default.json").path)
        #expect(manifest.values == TestnetManifest().values)
    }
}
