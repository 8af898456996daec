import Journals
import Platform
import Primitives
import Storage
import Testing

@Suite
struct `The vote log` {
    let genesis = Hash32(1, 2, 3, 4)
    let validator = Address(Bytes(1...20))
    let scratch: Scratch

    init() throws {
        scratch = try Scratch()
    }

    func open(_ name: String = "votes.log", head: Height? = nil) throws -> VoteLog.Opening {
        try VoteLog.open(path: scratch[name], genesis: genesis, validator: validator, expectedAtHead: head)
    }

    /// The log as a killed process leaves it: its bytes opened again under another name.
    func reopen(_ name: String = "votes.log", head: Height? = nil) throws -> VoteLog.Opening {
        let bytes = try scratch.read(name)
        let copy = scratch.fresh("reopened.log")
        try scratch.write(bytes, to: copy)
        return try open(copy, head: head)
    }

    @Test(arguments: [false, true])
    func `begins a new era without the votes of the old one`(isTemporary: Bool) throws {
        let (path, era) = (scratch["votes.log"], Hash32(5, 6, 7, 8))
        let directory = String(path.dropLast("/votes.log".count))
        if isTemporary { TemporaryDirectories.add(directory) }
        #expect(TemporaryDirectories.contain(path) == isTemporary)
        for outside in ["\(directory)-copy/votes.log", "\(directory)/../votes.log"] {
            #expect(!TemporaryDirectories.contain(outside))
        }
        let vote = VoteLog.Record(height: 1, payload: [7])
        do {
            let log = try open().log
            try log.append([.init(height: 9, payload: Bytes(repeating: 1, count: 100))])
            try log.begin(era: era)
            try log.append([vote])
        }
        let opening = try VoteLog.open(path: path, genesis: era, validator: validator, expectedAtHead: 0)
        #expect(opening.records == [vote] && opening.bytesCut == 0)
    }

    /// A log of three heights with two records each, closed; and the offset where its last record starts.
    func fill(_ name: String = "votes.log") throws -> (records: [VoteLog.Record], lastStart: Int) {
        let log = try open(name).log
        var records: [VoteLog.Record] = []
        var lastStart = 0
        for height in Height(1)...3 {
            for kind in UInt8(0)..<2 {
                lastStart = log.byteCount
                let payload = Bytes(repeating: UInt8(height) << 4 | kind, count: 40 + Int(height))
                try log.append([.init(height: height, payload: payload)])
                records.append(VoteLog.Record(height: height, payload: payload))
            }
        }
        return (records, lastStart)
    }

    /// It may as well be the first start after somebody has deleted all data: only others can tell.
    @Test func `on a first start is fresh, empty, and asks for silence until it is begun anew`() throws {
        let opening = try open()
        #expect(opening.presence == .fresh)
        #expect(opening.records.isEmpty)
        #expect(opening.log.silentThrough == VoteLog.unknownHeight)
        #expect(try reopen().log.silentThrough == VoteLog.unknownHeight)
        try opening.log.keepSilent(through: 7)
        #expect(try reopen().log.silentThrough == 7)
    }

    @Test func `begun anew has what is known again, and is whole`() throws {
        let known = [VoteLog.Record(height: 42, payload: [1]), .init(height: 42, payload: [2])]
        let log = try open(head: 41).log
        try log.restart(with: known)
        #expect(log.silentThrough == nil)
        try log.append([.init(height: 42, payload: [3])])
        let again = try reopen(head: 41)
        #expect(again.records == known + [.init(height: 42, payload: [3])])
        #expect(again.log.silentThrough == nil)
    }

    @Test func `gives back after a restart what was appended, in order`() throws {
        let records = try fill().records
        let opening = try open()
        #expect(opening.presence == .existing)
        #expect(opening.records == records)
        #expect(opening.bytesCut == 0)
    }

    @Test func `syncs once for each append, however many records it holds`() throws {
        let log = try open().log
        let before = log.syncCount
        try log.append([.init(height: 1, payload: [1]), .init(height: 1, payload: [2]), .init(height: 1, payload: [])])
        #expect(log.syncCount == before + 1)
        try log.append([.init(height: 1, payload: [3])])
        #expect(log.syncCount == before + 2)
        try log.append([])
        #expect(log.syncCount == before + 2)
    }

    @Test func `loses only the last record when it is cut anywhere in it, and says how much`() throws {
        let (records, lastStart) = try fill()
        let whole = try scratch.read("votes.log")
        for end in lastStart..<whole.count {
            try scratch.write(Bytes(whole[..<end]), to: "cut.log")
            let opening = try open("cut.log")
            #expect(opening.records == records.dropLast())
            #expect(opening.bytesCut == end - lastStart)
            try opening.log.append([.init(height: 9, payload: [7])])
            let again = try reopen("cut.log")
            #expect(again.records == records.dropLast() + [VoteLog.Record(height: 9, payload: [7])])
        }
    }

    /// The file may have grown before all of what was written into it arrived.
    @Test func `cuts a record whose last sectors are still zeros, and no record before it`() throws {
        let (records, _) = try fill()
        let log = try open().log
        let end = log.byteCount
        try log.append([.init(height: 4, payload: Bytes(repeating: 7, count: 3_000))])
        let whole = try scratch.read("votes.log")
        for sector in stride(from: 512, to: whole.count - 16, by: 512) where sector > end {
            let torn = Bytes(whole[..<sector]) + Bytes(repeating: 0, count: whole.count - sector)
            try scratch.write(torn, to: "torn.log")
            let opening = try open("torn.log")
            #expect(opening.records == records && opening.bytesCut == whole.count - end)
            // Zeros behind it excuse nothing.
            var damaged = torn
            damaged[end - 1] ^= 1
            try scratch.write(damaged, to: "damaged.log")
            #expect(throws: VoteLogError.self) { try open("damaged.log") }
        }
    }

    @Test func `cuts a tail of zeros, which is what a crash leaves of bytes not yet written`() throws {
        let records = try fill().records
        let whole = try scratch.read("votes.log")
        for zeros in [1, 19, 20, 21, 4096] {
            try scratch.write(whole + Bytes(repeating: 0, count: zeros), to: "zeros.log")
            let opening = try open("zeros.log")
            #expect(opening.records == records)
            #expect(opening.bytesCut == zeros)
        }
    }

    @Test func `refuses to open when any bit of it has changed`() throws {
        _ = try fill()
        let whole = try scratch.read("votes.log")
        for position in whole.indices {
            var damaged = whole
            damaged[position] ^= 1 << UInt8(position % 8)
            try scratch.write(damaged, to: "damaged.log")
            #expect(throws: VoteLogError.self, "byte \(position)") { try open("damaged.log") }
        }
    }

    @Test func `names the place of the damage and what to do`() throws {
        let lastStart = try fill().lastStart
        var bytes = try scratch.read("votes.log")
        bytes[lastStart + 25] ^= 1
        try scratch.write(bytes, to: "votes.log")
        let error = #expect(throws: VoteLogError.self) { try open() }
        #expect(
            error
                == .damaged(
                    path: scratch["votes.log"], offset: lastStart + 20, reason: "a record has a wrong checksum"))
        #expect(error?.description.contains(scratch["votes.log"]) == true)
    }

    @Test func `of another chain or validator is refused`() throws {
        _ = try fill()
        #expect(throws: VoteLogError.self) {
            try VoteLog.open(
                path: scratch["votes.log"], genesis: .zero, validator: validator, expectedAtHead: nil)
        }
        #expect(throws: VoteLogError.self) {
            try VoteLog.open(path: scratch["votes.log"], genesis: genesis, validator: .zero, expectedAtHead: nil)
        }
        try scratch.write(Bytes("# votes".utf8), to: "text.log")
        #expect(throws: VoteLogError.notAVoteLog(path: scratch["text.log"])) { try open("text.log") }
    }

    @Test func `of a newer program is refused and left as it is`() throws {
        let newer = Bytes("FTVOTES2 and what only it knows".utf8)
        try scratch.write(newer, to: "newer.log")
        #expect(throws: VoteLogError.newerVersion(path: scratch["newer.log"])) { try open("newer.log") }
        #expect(try scratch.read("newer.log") == newer)
    }

    @Test func `is open in one place only`() throws {
        let first = try open()
        #expect(throws: VoteLogError.inUse(path: scratch["votes.log"])) { try open() }
        withExtendedLifetime(first) {}
    }

    @Test func `that is gone though the chain remembers it asks for silence, and remembers that`() throws {
        let opening = try open(head: 41)
        #expect(opening.presence == .missingButExpected)
        #expect(opening.log.silentThrough == 42)
        let again = try reopen(head: 41)
        #expect(again.presence == .existing)
        #expect(again.log.silentThrough == 42)
        try opening.log.append([.init(height: 43, payload: [1])])
        try opening.log.append([.init(height: 44, payload: [2])])
        try opening.log.discard(through: 43, anyway: true)
        #expect(try reopen(head: 44).log.silentThrough == 42)
    }

    @Test func `discards finalised heights and never a newer one`() throws {
        let records = try fill().records
        for limit in Height(0)...4 {
            try scratch.write(scratch.read("votes.log"), to: "discard.log")
            let opening = try open("discard.log")
            try opening.log.discard(through: limit, anyway: true)
            try opening.log.append([.init(height: 4, payload: [9])])
            let again = try reopen("discard.log")
            let expected = records.filter { $0.height > limit } + [VoteLog.Record(height: 4, payload: [9])]
            #expect(again.records == expected)
        }
    }

    @Test func `does not rewrite the file for a few bytes`() throws {
        _ = try fill()
        let log = try open().log
        let (bytes, syncs) = (log.byteCount, log.syncCount)
        try log.discard(through: 2)
        #expect(log.byteCount == bytes)
        #expect(log.syncCount == syncs)
    }

    @Test func `rewrites the file once enough of it is finalised, with the directory synced`() throws {
        let log = try open().log
        let block = Bytes(repeating: 0xbb, count: 1 << 20)
        for height in Height(1)...5 { try log.append([.init(height: height, payload: block)]) }
        let syncs = log.syncCount
        try log.discard(through: 4)
        #expect(log.byteCount < 2 << 20)
        #expect(log.syncCount == syncs + 2)
        #expect(!scratch.exists("votes.log.new"))
    }

    @Test func `lets go of stored blocks long before the votes for them`() throws {
        let log = try open().log
        let block = Bytes(repeating: 0xbb, count: 1 << 20)
        for height in Height(1)...5 {
            try log.append([.init(height: height, payload: block), .init(height: height, payload: [1])])
        }
        try log.discard(through: 1, bulkyThrough: 4)
        #expect(
            try reopen().records.map { [Int($0.height), $0.payload.count] } == [
                [2, 1], [3, 1], [4, 1], [5, 1 << 20], [5, 1],
            ])
    }

    @Test func `survives a crash between writing the new file and renaming it`() throws {
        let records = try fill().records
        try scratch.write([1, 2, 3], to: "votes.log.new")
        let opening = try open()
        #expect(opening.records == records)
        try opening.log.discard(through: 2, anyway: true)
        #expect(try reopen().records == records.filter { $0.height >= 3 })
    }

    @Test func `refuses a record over its limit, and stays usable`() throws {
        let log = try open().log
        let bytes = Bytes(repeating: 1, count: VoteLog.recordBytesMax + 1)
        #expect(throws: VoteLogError.recordTooLarge(bytes: bytes.count, bytesMax: VoteLog.recordBytesMax)) {
            try log.append([.init(height: 1, payload: bytes)])
        }
        try log.append([.init(height: 1, payload: [1])])
    }
}
