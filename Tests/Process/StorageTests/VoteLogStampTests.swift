import Journals
import Platform
import Primitives
import Storage
import Testing

/// A vote log is verified only if it is the file that was last written.
@Suite struct VoteLogStampTests {
    private static let names: [String] = ["votes.log.lock", "votes.log.stamp", "votes.log"]
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func open(era: Hash32 = .zero, fitsChain: Bool = true) throws -> VoteLog.Opening {
        try VoteLog.open(
            path: scratch["votes.log"], genesis: era, validator: .zero, expectedAtHead: nil, wasRolledBack: true,
            fitsChain: { _, _ in fitsChain })
    }

    private func record(_ height: Height) -> VoteLog.Record { .init(height: height, payload: [UInt8(height)]) }

    private func vote(at height: Height) throws { try open().log.append([record(height)]) }

    private func backup(of names: [String] = names) throws -> [(name: String, bytes: Bytes)] {
        try names.map { ($0, try scratch.read($0)) }
    }

    /// Keeps the inodes, as `cp` does.
    private func overwrite(with files: [(name: String, bytes: Bytes)]) throws {
        for (name, bytes) in files {
            let before: FileStatus = try #require(FileStatus(path: scratch[name]))
            // The file system's clock advances in steps of some milliseconds.
            repeat {
                let descriptor: Int32 = unsafe creat(scratch[name], 0o644)
                defer { close(descriptor) }
                try #require(Syscall.writeAll(bytes, to: descriptor))
            } while FileStatus(path: scratch[name])?.changed == before.changed
            #expect(FileStatus(path: scratch[name])?.inode == before.inode)
        }
    }

    @Test func `stays verified through every kind of write`() throws {
        let writes: [(VoteLog) throws -> Void] = [
            { try $0.keepSilent(through: 3) }, { try $0.restart(with: [record(1)]) }, { try $0.append([record(2)]) },
            { try $0.discard(through: 1, anyway: true) }, { try $0.begin(era: .zero) },
        ]
        for write in writes {
            try write(open().log)
            #expect(try open().log.isVerified)
        }
    }

    @Test(arguments: [names, ["votes.log"], ["votes.log", "votes.log.stamp"]], [false, true])
    func `an earlier copy is not verified, and keeps its records`(names: [String], isInPlace: Bool) throws {
        try vote(at: 1)
        let copy: [(name: String, bytes: Bytes)] = try backup(of: names)
        try vote(at: 2)
        if isInPlace {
            try overwrite(with: copy)
        } else {
            for (name, bytes) in copy {
                try scratch.write(bytes, to: "copy")
                try #require(unsafe rename(scratch["copy"], scratch[name]) == 0)
            }
        }
        let opening: VoteLog.Opening = try open()
        #expect(!opening.log.isVerified && opening.records == [record(1)])
    }

    @Test func `a crash before the stamp is renewed leaves the log verified`() throws {
        try vote(at: 1)
        let stamp: [(name: String, bytes: Bytes)] = try backup(of: ["votes.log.stamp"])
        try vote(at: 2)
        try overwrite(with: stamp)
        #expect(try open().log.isVerified)
    }

    @Test func `a backup whose log was copied after its stamp is not taken for a crash`() throws {
        try vote(at: 1)
        var copy: [(name: String, bytes: Bytes)] = try backup(of: ["votes.log.lock", "votes.log.stamp"])
        try vote(at: 2)
        copy += try backup(of: ["votes.log"])
        try vote(at: 3)
        try overwrite(with: copy)
        #expect(try !open().log.isVerified)
    }

    @Test func `a longer log from before a compaction is not verified`() throws {
        for height in Height(1)...4 { try vote(at: height) }
        let copy: [(name: String, bytes: Bytes)] = try backup(of: ["votes.log"])
        try vote(at: 5)
        try open().log.discard(through: 4, anyway: true)
        try overwrite(with: copy)
        #expect(try !open().log.isVerified)
    }

    @Test func `a log of an earlier release is verified only once the recalled votes are added`() throws {
        try vote(at: 1)
        try scratch.remove("votes.log.stamp")
        try open().log.keepSilent(through: 3)
        #expect(try !open().log.isVerified)
        try open().log.restart(with: [record(2)])
        let opening: VoteLog.Opening = try open()
        #expect(opening.log.isVerified && opening.records == [record(1), record(2)])
    }

    @Test func `a log that is ahead of its chain stays unverified in a new era`() throws {
        try vote(at: 1)
        #expect(try !open(fitsChain: false).log.isVerified)
        #expect(try !open(era: Hash32(1, 2, 3, 4)).log.isVerified)
        #expect(try !open(era: Hash32(1, 2, 3, 4)).log.isVerified)
    }
}
