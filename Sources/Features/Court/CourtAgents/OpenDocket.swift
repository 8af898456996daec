import ABI
import Chain
import ChainAccess
import CourtContracts
import Primitives
import Wasm

/// The court's undecided moves, as of one block. Each holds a deposit, which bounds their number.
struct OpenDocket: Sendable {
    /// In the order in which they were made.
    private(set) var entries: [DocketEntry] = []
    private var count: UInt64 = 0

    /// A claim has up to 32 KB, so only moves that may have changed are read again. If this throws, nothing changes.
    mutating func read(on chain: some ChainView, at height: Height) async throws(ChainError) {
        let (court, block) = (SystemAddress.court, BlockID.height(height))
        let verdicts = try await chain.read(CourtABI.verdict, each: entries.map(\.id), of: court, at: block)
            .map(MoveVerdict.init(rawValue:))
        // A challenge period can end without a change of the verdict only if the move has an open reply.
        let contested = Set(entries.map(\.move.parent))
        var (kept, wanted): ([DocketEntry], [UInt64]) = ([], [])
        for (entry, verdict) in zip(entries, verdicts) where verdict == .open || verdict == .ripe {
            let isSame = verdict == entry.verdict && !(entry.takesReplies && contested.contains(entry.id))
            if isSame { kept.append(entry) } else { wanted.append(entry.id) }
        }
        let last = try await chain.read(CourtABI.count, (), of: court, at: block)
        for before in stride(from: count, to: last, by: Int(CourtCall.pageSize)) {
            wanted += try await chain.read(CourtABI.open, before + 1, of: court, at: block)
        }
        kept += try await chain.courtMoves(wanted, at: height)
        (entries, count) = (kept.sorted { $0.id < $1.id }, last)
    }
}

/// The programs that were fetched last.
struct ProgramCache: Sendable {
    private var programs: [(name: Hash32, program: WasmProgram)] = []
    private static let programsMax = 16

    /// Nil if the program is not WebAssembly.
    mutating func program(_ name: Hash32, on chain: some ChainView) async throws(ChainError) -> WasmProgram? {
        if let known = programs.first(where: { $0.name == name }) { return known.program }
        let data = try await chain.call(SystemAddress.court, CourtCall.program(name))
        guard let program = try decoding("program \(name)", { try CourtCall.wasmProgram(in: data) }) else { return nil }
        programs.append((name, program))
        if programs.count > Self.programsMax { programs.removeFirst() }
        return program
    }
}
