import ABI
import Chain
import CourtCases
import CourtContracts
import Crypto
import FaultProofs
import Misconduct
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation
import Wasm

struct `A transaction before the court` {
    @Test
    func `is judged by what it does, whatever its block says of it`() throws {
        let (chain, court) = (try SampleChain.withKlaytn(), try Courtroom())
        var random = SeededRandom(seed: 1)
        let request = try chain.request(chain.randomCalls(20, using: &random))
        let right = try chain.build(request.candidates)
        let wrong = try Sabotage.wrongStorageWrite(mask: 8).build(request, reading: chain.ledger, on: chain.spec)
        let proof = proveInvalid(
            wrong.block, by: .sealed(try chain.certificate(of: wrong.block)), after: chain.ancestry,
            reading: chain.ledger, on: chain.spec, accessList: wrong.accessList)
        guard case .transaction(let evidence)? = proof?.evidence else { throw NoEvidence() }

        let (position, receipts) = (evidence.position, right.receipts)
        let gas = receipts[position].cumulativeGasUsed - (receipts[..<position].last?.cumulativeGasUsed ?? 0)
        let program: Hash32 = try court.ask(CourtCall.deploy(chain.genesis.rlp, on: .transaction))
        func refusal(claiming list: BlockAccessList, at claimed: Int) throws -> String? {
            let writes = keccak256(list.writes(at: BlockAccessIndex(position + 1)).flatMap(\.rlp))
            let ending = RunEnding(output: ABIValue.encode([true.abiValue, gas.abiValue, writes.abiValue]))
            let claim = CourtCall.claim(
                Solution(steps: 1, ending: ending, checkpoints: []), of: program,
                on: ABIValue.encode([wrong.block.hash.abiValue, UInt64(claimed).abiValue]), window: 2,
                owner: Hearing.solver)
            let id: UInt64 = try court.ask(claim, value: Courtroom.deposit)
            return court.send(
                .refute(segment: 0, witness: evidence.rlp), to: try court.entry(id), from: Hearing.challenger
            ).refusal
        }
        #expect(try refusal(claiming: right.accessList, at: position)?.contains("is right") == true)
        #expect(try refusal(claiming: wrong.accessList, at: position) == nil)
        #expect(try refusal(claiming: wrong.accessList, at: position + 1)?.contains("of state") == true)
    }

    private struct NoEvidence: Error {}
}
