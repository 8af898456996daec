import JSON

/// The secrets in a command line. The argument parser repeats what it refuses, so every error passes through here.
struct ArgumentSecrets {
    private var replacements: [(text: String, shown: String)] = []

    /// The words after these are secret up to the next option, because the user may have left out the quotes.
    private static let options: Set<Substring> = ["-m", "--mnemonic", "--header", "--fork-header"]

    init(_ arguments: [String]) {
        var followsOption: Bool = false
        for argument in arguments {
            var value: Substring = argument[...]
            if argument.hasPrefix("-") {
                let name: Substring = argument.prefix { $0 != "=" }
                (followsOption, value) = (Self.options.contains(name), argument.dropFirst(name.count + 1))
            }
            if followsOption, !value.isEmpty {
                replacements.append(("'\(value)'", "'…'"))
            } else if let shown = String(value).withoutURLSecrets {
                replacements.append((String(value), shown))
            }
        }
    }

    func redacting(_ message: String) -> String {
        replacements.sorted { $0.text.count > $1.text.count }.reduce(message) { $0.replacing($1.text, with: $1.shown) }
    }
}
