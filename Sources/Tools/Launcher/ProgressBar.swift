internal import Platform

/// One line on standard error that is redrawn in place. It shows nothing unless that is a terminal.
package struct ProgressBar: Sendable {
    private static let width: Int = 24
    private static let eraseLine: String = "\r\u{1B}[K"

    private let total: Int
    private let noun: String
    private let isShown: Bool = isatty(STDERR_FILENO) == 1 && environmentValue("TERM") != "dumb"

    /// - Parameter noun: In the plural.
    package init(of total: Int, _ noun: String) { (self.total, self.noun) = (total, noun) }

    package func show(_ done: Int) {
        let filled: Int = Self.width * done / max(1, total)
        let bar: String = String(repeating: "#", count: filled) + String(repeating: "-", count: Self.width - filled)
        draw("[\(bar)] \(done) of \(total) \(noun)")
    }

    package func erase() { draw("") }

    private func draw(_ line: String) {
        if isShown { Console.write(Self.eraseLine + line, to: STDERR_FILENO) }
    }
}
