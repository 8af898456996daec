import ArgumentParser

/// The words in front of a command's own arguments: `faults show`.
enum CommandPath {
    /// Gives the parser words that it knows: `help` anywhere in the path asks for the help of what the path names.
    ///
    /// - Throws: `UnknownCommand` at the first word that names nothing.
    static func resolve(
        _ arguments: [String], from root: any ParsableCommand.Type
    ) throws(UnknownCommand) -> [String] {
        var command = root
        var path: [String] = []
        var asksForHelp = false
        for (position, word) in arguments.enumerated() {
            let known = command.configuration.subcommands
            guard !known.isEmpty, !word.hasPrefix("-") else {
                return path + (asksForHelp ? ["--help"] : Array(arguments[position...]))
            }
            if word == "help" {
                asksForHelp = true
            } else if let next = known.first(where: { $0._commandName == word }) {
                command = next
                path.append(word)
            } else {
                throw UnknownCommand(
                    word: word, place: [root._commandName] + path, known: known.map { $0._commandName })
            }
        }
        return path + (asksForHelp ? ["--help"] : [])
    }
}

/// A word that names no command where it stands.
struct UnknownCommand: Error, CustomStringConvertible {
    let word: String
    let place: [String]
    let known: [String]

    var description: String {
        let path: String = place.joined(separator: " ")
        let problem: String = "`\(path)` has no command \(word)"
        if let name = nearest(to: word, among: known) { return "\(problem): did you mean `\(path) \(name)`?" }
        guard place.count > 1 else { return "\(problem).\n\n\(HelpText.commands)" }
        return "\(problem): the commands are \(known.joined(separator: ", "))"
    }
}

/// The name that somebody most likely meant by `word`, or nil where none is near.
func nearest(to word: String, among names: [String]) -> String? {
    let word = word.lowercased()
    if word.count > 2, let whole = names.first(where: { $0.hasPrefix(word) }) { return whole }
    let near = names.map { (name: $0, distance: typingDistance(word, $0)) }.min { $0.distance < $1.distance }
    guard let near, near.distance <= max(1, min(word.count, near.name.count) / 3) else { return nil }
    return near.name
}

/// How many letters have to be typed, left out, replaced, or exchanged with the next one, to make `one` of `other`.
private func typingDistance(_ one: String, _ other: String) -> Int {
    let (one, other) = (Array(one), Array(other))
    var before: [Int] = []
    var last = Array(0...other.count)
    for row in one.indices {
        var line = [row + 1]
        for column in other.indices {
            let isSame = one[row] == other[column]
            var least = min(last[column + 1] + 1, line[column] + 1, last[column] + (isSame ? 0 : 1))
            if row > 0, column > 0, one[row] == other[column - 1], one[row - 1] == other[column] {
                least = min(least, before[column - 1] + 1)
            }
            line.append(least)
        }
        (before, last) = (last, line)
    }
    return last[other.count]
}
