import Platform

/// How many files and connections this process may have open.
package enum OpenFiles {
    /// More than a node can use: its clients, its peers, its files.
    private static let countMax: rlim_t = 65_536

    /// Takes what the system allows without asking anybody. Shells begin with 256 on macOS and 1,024 on Linux, which a few
    /// hundred clients would use up. Where nothing more can be had, the process goes on with what it has.
    package static func raiseLimit() { Syscall.raiseOpenFileLimit(to: countMax) }
}
