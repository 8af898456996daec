#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// How many files and connections this process may have open.
package enum OpenFiles {
    /// More than a node can use: its clients, its peers, its files.
    private static let countMax: rlim_t = 65_536

    /// Takes what the system allows without asking anybody. Shells begin with 256 on macOS and 1,024 on Linux, which a few
    /// hundred clients would use up. Where nothing more can be had, the process goes on with what it has.
    package static func raiseLimit() {
        var limit = rlimit()
        #if canImport(Darwin)
            let resource = RLIMIT_NOFILE
            // The system refuses more, whatever it says.
            let countMax = min(countMax, rlim_t(OPEN_MAX))
        #else
            let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        #endif
        guard unsafe getrlimit(resource, &limit) == 0, limit.rlim_cur < min(limit.rlim_max, countMax) else { return }
        limit.rlim_cur = min(limit.rlim_max, countMax)
        _ = unsafe setrlimit(resource, &limit)
    }
}
