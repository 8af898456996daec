import JSON
import Primitives

/// The name and the runtime code of a contract in a compiler's artifact.
struct CompiledContract {
    let name: String
    private let code: Bytes

    /// Nil for an interface, and for code that still has placeholders for libraries.
    ///
    /// - Parameter fileName: Foundry records a contract's name only there.
    init?(_ artifact: JSONValue, fileName: String?) {
        let deployed: JSONValue? = artifact["deployedBytecode"] ?? artifact["runtimeBytecode"]?["bytecode"]
        guard let name = artifact["contractName"]?.string ?? fileName,
            let text = (deployed?["object"] ?? deployed)?.string,
            let code = try? Bytes(hex: text.hasPrefix("0x") ? text : "0x" + text), !code.isEmpty
        else { return nil }
        (self.name, self.code) = (name, code)
    }

    /// Solidity writes immutable values over zeros in the code, and Vyper appends them.
    func matches(_ deployed: Bytes) -> Bool {
        deployed.count >= code.count && zip(code, deployed).allSatisfy { $0 == $1 || $0 == 0 }
    }
}
