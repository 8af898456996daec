internal import Platform
internal import Synchronization

/// This program's commands as users can paste them into their shell.
///
/// It is installed as `firetower`, built as `node`, and `scripts/testnet` starts it from a checkout: all three take the
/// same commands.
public enum Invocation {
    /// Where `scripts/testnet` says how it was called.
    private static let variable = "FIRETOWER_TESTNET"
    /// The word that started this program; nil in others, such as tests, which run in the checkout.
    private static let word = Mutex<String?>(nil)
    /// What commands take for the network's folder unless they are told.
    public static let usualDirectory = ".testnet"

    /// To be called first of all by the program, with the word that started it.
    public static func begin(_ word: String?) {
        self.word.withLock { $0 = word.flatMap { $0.isEmpty ? nil : $0 } }
    }

    /// What this program is called in its help: "firetower", "node", "scripts/testnet".
    public static var name: String {
        script ?? word.withLock { $0 }?.split(separator: "/").last.map(String.init) ?? "firetower"
    }

    /// `arguments` for the network in `directory`: "firetower down --dir 'my net'". Without one, for a help text.
    public static func testnet(_ arguments: String, in directory: String? = nil) -> String {
        directory.map { NetworkLocation(of: NetworkFolder($0)).command(arguments) } ?? alone(arguments)
    }

    /// `arguments` for this program itself, without a network: "/opt/firetower verify-fault FILE".
    public static func alone(_ arguments: String) -> String {
        "\(quoted(script ?? word.withLock { $0 } ?? "scripts/testnet")) \(arguments)"
    }

    /// `text` of a node, which knows neither folder nor program and writes "`firetower faults`", with commands that can
    /// be pasted.
    package static func pastable(_ text: String, in location: NetworkLocation) -> String {
        let mark = "`firetower "
        let parts = text.split(separator: mark, omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts.first ?? "")) { text, part in
            let command = String(part.prefix { $0 != "`" })
            return text + "`" + pastable(command: command, in: location) + part.dropFirst(command.count)
        }
    }

    private static func pastable(command: String, in location: NetworkLocation) -> String {
        if command.hasPrefix("verify-fault") { return alone(command) }
        // A node names its own child, but the option takes the path from the root chain.
        let parts = command.split(separator: " --child ").map(String.init)
        guard parts.count == 2, let parent = location.child else { return location.command(command) }
        var root: NetworkLocation = location
        root.child = nil
        return root.command("\(parts[0]) --child \(parent)/\(parts[1])")
    }

    private static var script: String? { environmentValue(variable) }

    /// `word` as one word of a POSIX shell.
    public static func quoted(_ word: String) -> String {
        let plain = word.utf8.allSatisfy { byte in
            (48...57).contains(byte) || (65...90).contains(byte) || (97...122).contains(byte)
                || "-_./:@%+,=".utf8.contains(byte)
        }
        return plain && !word.isEmpty ? word : "'\(word.replacing("'", with: "'\\''"))'"
    }
}
