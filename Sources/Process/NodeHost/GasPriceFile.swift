import ChainClient
import Configuration
import EthRPC
import Platform
import Primitives
import RPCServer

/// The price is a decimal number in a file that is replaced atomically. An empty file stands for no price.
struct GasPriceFile: GasPriceStore {
    let folder: String

    private var path: String { "\(folder)/gas-price" }

    func price() throws(RPCError) -> UInt256? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        do {
            let text: String = try String(contentsOfFile: path, encoding: .utf8)
            return text.isEmpty ? nil : try UInt256(decimal: text)
        } catch { throw .server("cannot read the gas price from \(path): \(error.readableDescription)") }
    }

    func set(_ price: UInt256?) throws(RPCError) {
        do {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            try SettingsFile.write(Bytes((price?.description ?? "").utf8), to: path)
        } catch { throw .server("cannot store the gas price: \(error.readableDescription)") }
    }
}
