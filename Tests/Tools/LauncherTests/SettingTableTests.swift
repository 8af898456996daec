import Chain
import Configuration
import Fixtures
import JSON
import Launcher
import Primitives
import Testing

struct `The table of settings` {
    @Test
    func `accepts the value that each option implies`() throws {
        var values: SettingValues = .init()
        for setting in SettingTable.all {
            if let implied = setting.option?.implied { try setting.read(argument: implied, into: &values) }
        }
        var manifest: TestnetManifest = .init()
        manifest.apply(values)
        #expect(manifest.pruneHistory == 128)
        #expect(manifest.economy == EconomyRules())
        #expect(!manifest.unlockAccounts)
    }

    @Test(arguments: ["15", "-1", "0x20", "many", ""])
    func `refuses an option outside its range`(argument: String) {
        var values: SettingValues = .init()
        #expect(throws: JSONMismatch.self) {
            try SettingTable.shared.pruneHistory.read(argument: argument, into: &values)
        }
    }

    @Test
    func `lets only the given options override a manifest`() throws {
        var wishes: Up.Wishes = .init()
        wishes.manifest = try TestnetManifest(
            document: ["pruneHistory": 20, "economy": ["rangerBond": 7], "validators": 5], file: "m.json")
        let absent: UInt64? = nil
        (wishes.pruneHistory, wishes.economy, wishes.council) = (absent, EconomyRules(), 6)
        #expect(wishes.options.keys == ["economy", "council"])
        #expect(wishes.merged.pruneHistory == 20)
        #expect(wishes.merged.economy?.rangerBond == 7)
        #expect(wishes.merged.council == 6)
    }

    @Test
    func `does not show a relayer key that lacks a parent`() throws {
        let folder: TemporaryFolder = try .init()
        let digits: String = .init(repeating: "12", count: 32)
        let text: String = """
            {"name": "cn1", "role": "council", "key": "key", "genesis": "g.json", "data": "data",
             "listen": "127.0.0.1:1", "rpc": "127.0.0.1:2", "relayKey": "0x\(digits)"}
            """
        let file: String = try folder.write(text, to: "config.json")
        let error = try #require(throws: ConfigurationError.self) { try NodeConfiguration(file: file) }
        #expect(error.description.contains("relayKey") && !error.description.contains(digits))
    }
}
