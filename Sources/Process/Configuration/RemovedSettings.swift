package import JSON
import Primitives

/// The keys that directory version 1 has stored in `config.json` and `manifest.json`, and version 2 lacks.
package enum RemovedSettings {
    /// The document without `exact`, and with `idlePeriod` as `emptyBlockPeriod` if that key had an effect.
    ///
    /// - Parameter blockTime: That of the network, for a manifest. A node's configuration has its own.
    package static func migrating(_ document: JSONValue, blockTime: Duration? = nil) -> JSONValue {
        guard var fields = document.object else { return document }
        func duration(_ key: String) -> Duration? {
            fields[key].flatMap { try? JSONFormat<Duration>.duration.read($0) }
        }
        let (old, new): (String, String) = ("idlePeriod", SettingTable.key(\.emptyBlockPeriod))
        if blockTime ?? duration(SettingTable.key(\.blockTime)) == .zero, fields[new]?.isNull != false,
            let period = duration(old), period != SettingValues.emptyBlockPeriodWithoutBlockTime
        {
            fields[new] = fields[old]
        }
        for key in [old, "exact"] { fields[key] = nil }
        return .object(fields)
    }
}
