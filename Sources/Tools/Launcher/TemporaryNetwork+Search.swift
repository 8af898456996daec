internal import Configuration
internal import Crypto
internal import Platform
internal import Primitives

// The name of a temporary directory identifies its owner and the owner's working directory. Commands find it by that
// name, so nothing is written to the user's project, and nothing has to be cleaned up there after a crash.
extension TemporaryNetwork {
    package typealias Found = (folder: NetworkFolder, owner: Int32)

    private static let defaultBase: String = "/tmp"
    private static let tagLength: Int = 12

    private static var base: String { URL.temporaryDirectory.path }

    static func newPath(for purpose: String, of owner: ProcessIdentity) -> String {
        System.absolute("\(base)/\(prefix(purpose, owner))\(String(UInt32.random(in: 0 ... .max), radix: 36))")
    }

    private static func prefix(_ purpose: String, _ owner: ProcessIdentity) -> String {
        let tag: Hash32 = keccak256(Bytes("\(owner.started) \(System.absolute("."))".utf8))
        return "firetower-\(purpose)-\(owner.id)-\(tag.hex.suffix(tagLength))"
    }

    /// The directories that were kept because their owners have ended without saving to this state file.
    package static func unsaved(for stateFile: String, purpose: String) -> [NetworkFolder] {
        System.names(in: base).filter { name in
            let owner: Int32? = name.split(separator: "-").dropFirst(2).first.flatMap { Int32($0) }
            return name.hasPrefix("firetower-\(purpose)-") && owner.flatMap { ProcessIdentity(running: $0) } == nil
                && (try? SettingsFile.read("\(base)/\(name)/\(NetworkFolder.unsavedMarker)")) == Bytes(stateFile.utf8)
        }.map { NetworkFolder(System.absolute("\(base)/\($0)")) }
    }

    /// The networks whose owners this user has started in the working directory, and which still run.
    package static func startedHere(purpose: String) -> [Found] {
        var found: [Found] = []
        for directory in Set([base, defaultBase].map { System.absolute($0) }).sorted() {
            for name in System.names(in: directory) where name.hasPrefix("firetower-\(purpose)-") {
                var status: stat = .init()
                guard let id = name.split(separator: "-").dropFirst(2).first.flatMap({ Int32($0) }),
                    let owner = ProcessIdentity(running: id), name.hasPrefix(prefix(purpose, owner)),
                    unsafe lstat("\(directory)/\(name)", &status) == 0, status.st_uid == geteuid()
                else { continue }
                found.append((NetworkFolder("\(directory)/\(name)"), id))
            }
        }
        return found
    }
}
