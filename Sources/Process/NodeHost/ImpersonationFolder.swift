import ChainClient
import Configuration
import EthRPC
import Platform
import Primitives
import RPCServer

/// One empty file for each value, so that nodes can change them at the same time without a lock.
struct ImpersonationFolder: ImpersonationStore {
    let path: String

    private var files: FileManager { .default }

    var accounts: [Address] {
        get throws(RPCError) {
            try accessing {
                try files.contentsOfDirectory(atPath: path).filter { $0.hasPrefix("0x") }.map { try Address(hex: $0) }
            }
        }
    }

    func value(for account: Address?) -> Bool? {
        [true, false].first { files.fileExists(atPath: file(of: account, $0)) }
    }

    func set(_ value: Bool?, for account: Address?) throws(RPCError) {
        try accessing {
            if let value { try Data().write(to: URL(filePath: file(of: account, value))) }
            for other in [true, false] where other != value && files.fileExists(atPath: file(of: account, other)) {
                try SettingsFile.remove(file(of: account, other))
            }
        }
    }

    private func file(of account: Address?, _ value: Bool) -> String {
        "\(path)/\(account?.hex ?? "all")\(value ? "" : ".off")"
    }

    private func accessing<Value>(_ body: () throws -> Value) throws(RPCError) -> Value {
        do {
            if !files.fileExists(atPath: path) {
                try files.createDirectory(atPath: path, withIntermediateDirectories: true)
            }
            return try body()
        } catch { throw .server("cannot update the impersonated accounts: \(error.readableDescription)") }
    }
}
