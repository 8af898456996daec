extension ThisMachine {
    /// How many files this process may open. Nil if there is no limit.
    package static var openFilesMax: Int? {
        let limit: Int = sysconf(Int32(_SC_OPEN_MAX))
        return limit > 0 ? limit : nil
    }

    /// How many threads all processes of this user or container may have together. Nil if that is not known.
    package static var threadsMax: Int? {
        #if canImport(Darwin)
            return nil
        #else
            // The user's limit does not bind root.
            let own: Int = geteuid() == 0 ? -1 : sysconf(Int32(_SC_CHILD_MAX))
            let group: Int? = ProcFileSystem.lines("../sys/fs/cgroup/pids.max").first.flatMap { Int($0) }
            return [own, group ?? -1].filter { $0 > 0 }.min()
        #endif
    }
}
