internal import Configuration
internal import JSON
internal import Platform
internal import Primitives

/// The undo log of a `ChainReplacement`. It is durable before the first file moves, and renaming it is the commit.
///
/// Until then nothing is deleted, and a rollback needs only renames. A full disk therefore leaves the old chain.
struct ReplacementJournal: Sendable {
    /// The target moves to `previous`, and then `next` moves to the target. Either file may not exist.
    struct Step: Sendable {
        var target: String = ""
        var next: String?
        var previous: String?

        fileprivate static let format: JSONFormat<Self> = .object("ReplacementStep", blank: .init()) { fields in
            fields.required("target", \.target, .string)
            fields.optional("next", \.next, .string)
            fields.optional("previous", \.previous, .string)
        }
    }

    private var folder: NetworkFolder
    /// Paths inside the network's directory are relative to it, so that a copy of the directory recovers by itself.
    private var steps: [Step] = []
    private var scratchDirectories: [String] = []

    private static let format: JSONFormat<Self> = .object("ReplacementJournal", blank: .init(of: NetworkFolder(""))) {
        $0.required("steps", \.steps, .array(Step.format))
        $0.required("scratch", \.scratchDirectories, .array(.string))
    }

    init(of folder: NetworkFolder) { self.folder = folder }

    private init(of folder: NetworkFolder, file: String) throws(TestnetError) {
        self = try configured { () throws(ConfigurationError) in try Self.format.load(file: file) }
        self.folder = folder
    }

    private var scratch: String { "\(folder.path)/\(ChainReplacement.scratchName)" }
    private var openPath: String { "\(scratch)/journal.json" }
    /// The journal after its commit or its rollback. It only says which scratch directories remain.
    private var closedPath: String { "\(scratch)/closed.json" }

    private func resolved(_ path: String) -> String { path.hasPrefix("/") ? path : "\(folder.path)/\(path)" }

    /// Adds the steps that replace these paths in a directory by those of its scratch directory.
    ///
    /// - Parameter entries: Those of that directory. What they do not list stays where it is.
    mutating func add(_ names: [String], in directory: String, listedBy entries: [ListedEntry]) throws(TestnetError) {
        let prefix: String = String(
            (System.absolute(directory) + "/").trimmingPrefix(System.absolute(folder.path) + "/"))
        let scratch: String = prefix + ChainReplacement.scratchName
        if !prefix.isEmpty { scratchDirectories.append(scratch) }
        try System.makeDirectory(resolved("\(scratch)/previous"))
        let own: [OwnFile] = entries.found(in: directory)
        var paths: [String] = []
        for name in names.distinct {
            let found: OwnFile? = name.split(separator: "/").reduce(OwnFile(containing: own)) { directory, part in
                // All that is behind a link to one of the network's directories counts as the network's.
                directory?.contents == nil ? directory : directory?.contents?.first { $0.name == part }
            }
            paths += try movedPaths(name, found, in: directory, drafted: resolved("\(scratch)/next"))
        }
        for (index, name) in paths.enumerated() {
            var step: Step = .init(target: prefix + name)
            if System.isPresent(resolved(step.target)) { step.previous = "\(scratch)/previous/\(index)" }
            if System.isPresent(resolved("\(scratch)/next/\(name)")) { step.next = "\(scratch)/next/\(name)" }
            guard step.previous != nil || step.next != nil else { continue }
            try System.makeDirectories(System.directory(of: resolved(step.target)))
            steps.append(step)
        }
    }

    /// The path itself, or the paths inside it if it is a directory that also has files of the user.
    private func movedPaths(_ name: String, _ own: OwnFile?, in directory: String, drafted: String) throws(TestnetError)
        -> [String]
    {
        let (target, next): (String, String) = ("\(directory)/\(name)", "\(drafted)/\(name)")
        if own?.isWhole == true || !System.isPresent(target) { return [name] }
        guard System.isDirectory(target), System.isDirectory(next) || !System.isPresent(next) else {
            if System.isPresent(next) { throw .inTheWay(file: target, directory: directory) }
            return []
        }
        let contents: [OwnFile] = own?.contents ?? []
        var paths: [String] = []
        for part in Set(contents.map(\.name) + System.names(in: next)).sorted() {
            paths += try movedPaths(
                "\(name)/\(part)", contents.first { $0.name == part }, in: directory, drafted: drafted)
        }
        return paths
    }

    /// - Throws: After it has rolled the steps back.
    func commit() throws(TestnetError) {
        do throws(TestnetError) {
            for next in steps.compactMap(\.next) { try System.syncTree(resolved(next)) }
            try syncDirectories()
            try configured { () throws(ConfigurationError) in
                try SettingsFile.write(Self.format.write(self).json(), to: openPath)
            }
            for step in steps {
                if let previous = step.previous { try System.move(resolved(step.target), to: resolved(previous)) }
                if let next = step.next { try System.move(resolved(next), to: resolved(step.target)) }
            }
            try syncDirectories()
            try System.move(openPath, to: closedPath)
        } catch {
            let failure: TestnetError = error
            do throws(TestnetError) { try Self.rollBack(in: folder) } catch {
                throw .operation("\(failure)", reason: "\(error)")
            }
            throw .operation("the chain was not replaced", reason: "\(failure)")
        }
        try System.sync(scratch)
    }

    /// Whether files may have moved without a commit.
    static func isOpen(in folder: NetworkFolder) -> Bool { System.exists(Self(of: folder).openPath) }

    /// Puts back what an open journal has moved. It can be interrupted and repeated.
    static func rollBack(in folder: NetworkFolder) throws(TestnetError) {
        guard isOpen(in: folder) else { return }
        do throws(TestnetError) {
            let journal: Self = try .init(of: folder, file: Self(of: folder).openPath)
            for step in journal.steps.reversed() { try journal.undo(step) }
            try journal.syncDirectories()
            try System.move(journal.openPath, to: journal.closedPath)
            try System.sync(journal.scratch)
        } catch {
            throw .operation(
                "cannot put the old chain back after an interrupted replacement",
                reason: "\(error). No file is lost, and the next command tries again")
        }
    }

    private func undo(_ step: Step) throws(TestnetError) {
        let target: String = resolved(step.target)
        if let next = step.next.map(resolved), !System.isPresent(next), System.isPresent(target) {
            try System.move(target, to: next)
        }
        guard let previous = step.previous.map(resolved), System.isPresent(previous) else { return }
        // A reader of a database creates such files.
        System.removeFile(target)
        try System.move(previous, to: target)
    }

    /// Deletes the draft, or what a commit has replaced. It leaves an open journal alone.
    static func removeScratch(in folder: NetworkFolder) throws(TestnetError) {
        let blank: Self = .init(of: folder)
        guard !isOpen(in: folder) else { return }
        if System.exists(blank.closedPath) {
            // The process that has closed the journal may have died before that was durable.
            try System.sync(blank.scratch)
            let journal: Self = try .init(of: folder, file: blank.closedPath)
            for directory in journal.scratchDirectories {
                try ChainReplacement.scratch.remove(in: System.directory(of: journal.resolved(directory)))
            }
        }
        // A journal knows only the data directories of a replacement that has got that far.
        for member in folder.members {
            try ChainReplacement.scratch.remove(in: "\(folder.directory(of: member.name))/data")
        }
        try ChainReplacement.scratch.remove(in: folder.path)
    }

    /// Syncs each directory in which a step changes a name, and those that lead to the scratch directories.
    private func syncDirectories() throws(TestnetError) {
        let moved: [String] = steps.flatMap { [$0.target, $0.next, $0.previous].compactMap(\.self) }
        let scratches: [String] = (scratchDirectories + [ChainReplacement.scratchName]).flatMap { [$0, "\($0)/next"] }
        for directory in Set((moved + scratches).map { System.directory(of: resolved($0)) }).sorted() {
            try System.sync(directory)
        }
    }
}

extension OwnFile {
    fileprivate init?(containing contents: [OwnFile]) {
        self.init(name: "", path: "", contents: contents, isWhole: false)
    }
}
