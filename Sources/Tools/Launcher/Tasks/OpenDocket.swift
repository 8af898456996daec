internal import Chain
internal import Primitives
internal import SystemContracts
internal import Wasm

/// The court's undecided moves, as of one block. Each holds a deposit, which bounds their number.
struct OpenDocket {
    /// In the order in which they were made.
    private(set) var entries: [DocketEntry] = []
    private var count: UInt64 = 0

    /// A claim has up to 32 KB, so only what may have changed is read again. Nothing changes where this throws.
    mutating func read(from end: ChainEnd, at height: Height) async throws(TestnetError) {
        let verdicts = try await end.ask(
            SystemAddress.court, about: entries.map(\.id), at: height,
            { encodedCall("verdict(uint64)", [$0.abiValue]) },
            reading: { MoveVerdict(rawValue: try UInt8(answer: $1)) })
        // Only with an open reply can a window end while the verdict stays.
        let contested = Set(entries.map(\.move.parent))
        var (kept, wanted): ([DocketEntry], [UInt64]) = ([], [])
        for (entry, verdict) in zip(entries, verdicts) where verdict == .open || verdict == .ripe {
            let isSame = verdict == entry.verdict && !(entry.takesReplies && contested.contains(entry.id))
            if isSame { kept.append(entry) } else { wanted.append(entry.id) }
        }
        let last: UInt64 = try await end.askCourt(CourtCall.count, at: height)
        for before in stride(from: count, to: last, by: Int(CourtCall.pageSize)) {
            let page: [UInt64] = try await end.askCourt(CourtCall.open(from: before + 1), at: height)
            wanted += page
        }
        kept += try await end.moves(wanted, at: height)
        (entries, count) = (kept.sorted { $0.id < $1.id }, last)
    }
}

/// The programs that were fetched last.
final class ProgramShelf {
    private var programs: [(name: Hash32, program: WasmProgram)] = []
    private static let programsMax = 16

    /// Nil where it is for another machine.
    func program(_ name: Hash32, from end: ChainEnd) async throws(TestnetError) -> WasmProgram? {
        if let known = programs.first(where: { $0.name == name }) { return known.program }
        let answer = try await end.ask(SystemAddress.court, CourtCall.program(name))
        guard let program = try end.understood({ try CourtCall.wasmProgram(in: answer) }) else { return nil }
        programs.append((name, program))
        if programs.count > Self.programsMax { programs.removeFirst() }
        return program
    }
}
