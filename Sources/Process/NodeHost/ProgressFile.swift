import ChainClient
import Configuration
import Logging
import Primitives

/// The file `progress` in a node's data folder. It tells launchers how far a long step of the start is, and exists only
/// during that step.
struct ProgressFile {
    let directory: String
    let log: Logger

    private var path: String { directory + "/progress" }

    func write(_ line: String) {
        do {
            try SettingsFile.write(Bytes("\(line)\n".utf8), to: path)
        } catch {
            log.debug("cannot write the progress file: \(error.readableDescription)")
        }
    }

    func remove() {
        do { try SettingsFile.remove(path) } catch {
            log.debug("cannot delete the progress file: \(error.readableDescription)")
        }
    }
}
