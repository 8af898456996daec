import ABI
import Chain
import ContractCases
import Crypto
import EVM
import FaultProofs
import Misconduct
import Primitives
import SampleChain
import Testing
import Validation

@testable import NativeCalls
@testable import SystemContracts

/// A contract that has fault proofs checked, and keeps how many it was shown.
private struct ProofCounter: SystemContract {
    static let name = "ProofCounter"
    static let address = Address(lastBytesOf: keccak256([2]))
    static let events: [ABIEvent] = []

    let genesis: Genesis

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [SystemFunction(ProofCounterABI.count, body: count)]
    }

    private func count<State: StateReader>(
        _ call: inout SystemCall<State>, _ proof: Bytes
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        guard case .success(let fault) = try call.verify(proof, on: genesis.withCounter) else {
            throw call.reverted("the proof shows nothing")
        }
        try call.setStorage(0, to: try call.storage(0) + 1)
        return UInt256(UInt64(fault.guilty.count))
    }

    static func call(with proof: FaultProof) -> Bytes {
        ProofCounterABI.count.data(proof.rlp)
    }
}

extension Genesis {
    /// The chain that starts here, with that contract on it.
    fileprivate var withCounter: ChainSpec {
        var chain = spec
        chain.natives = NativeContracts([ProofCounter.address: DeployedContract(ProofCounter(genesis: self))])
        chain.closing = { _, _ in [] }
        return chain
    }
}

struct `A contract that has proofs checked` {
    private func sample() throws -> SampleChain { try SampleChain(spec: { $0.withCounter }) }

    private func doubleCommit(on chain: SampleChain) throws -> FaultProof {
        let votes = [1, 2].map { seed in
            SignedVote(
                .commit(height: 1, round: 0, block: keccak256([seed])), by: chain.nodeKeys[0],
                chain: chain.genesis.identity)
        }
        return try #require(proveContradiction(votes[0], votes[1]))
    }

    private func transaction(_ proof: FaultProof, gas: Gas, on chain: SampleChain) throws -> SentTransaction {
        var content = try chain.content(from: 0, to: ProofCounter.address, value: 0)
        content.data = ProofCounter.call(with: proof)
        content.gasLimit = gas
        return chain.candidate(content, from: 0)
    }

    @Test
    func `pays for the work before it is done`() throws {
        let chain = try sample()
        let proof = try doubleCommit(on: chain)
        let built = try chain.build([transaction(proof, gas: 1_000_000, on: chain)])
        #expect(built.receipts.map(\.succeeded) == [true])
        let price = proof.verificationGas(ofBytes: proof.rlp.count)
        #expect(price > 2 * 6_900 && built.block.header.gasUsed > 21_000 + price)
        // Where the gas does not reach, nothing is counted, and all is paid.
        let needed = try #require(
            (30...200).map { 1_000 * Gas($0) }.first { gas in
                try chain.build([transaction(proof, gas: gas, on: chain)]).receipts.first?.succeeded == true
            })
        #expect(needed > 21_000 + price)
        let failed = try chain.build([transaction(proof, gas: needed - 1_000, on: chain)])
        #expect(failed.receipts.map(\.succeeded) == [false] && failed.block.header.gasUsed == needed - 1_000)
    }

    @Test
    func `may be shown the proof of a transaction that had one checked, each dearer than the one inside`() throws {
        var chain = try sample()
        var proof = try doubleCommit(on: chain)
        var prices = [proof.verificationGas(ofBytes: proof.rlp.count)]
        for depth in 1...3 {
            let call = try transaction(proof, gas: 400_000 * Gas(depth * depth), on: chain)
            // The council seals that the contract has counted otherwise.
            let wrong = try Sabotage.wrongStorageWrite(mask: 8)
                .build(chain.request([call]), reading: chain.ledger, on: chain.spec)
            #expect(wrong.receipts.map(\.succeeded) == [true], "at depth \(depth)")
            proof = try #require(
                proveInvalid(
                    wrong.block, by: .sealed(chain.certificate(of: wrong.block)), after: chain.ancestry,
                    reading: chain.ledger, on: chain.spec, accessList: wrong.accessList))
            guard case .transaction = proof.evidence else {
                Issue.record("a proof by one transaction was expected, found \(proof.kind)")
                return
            }
            let fault = try verify(proof, on: chain.spec, scheme: P256())
            #expect(fault.rule == "accessListRoot" && fault.guilty.count == 3)
            prices.append(proof.verificationGas(ofBytes: proof.rlp.count))
            #expect(prices[depth] > call.transaction.gasLimit && call.transaction.gasLimit > prices[depth - 1])
            try chain.grow()
        }
    }
}

private enum ProofCounterABI {
    static let count = ABIMethod<Bytes, UInt256>.nonpayable("count", "proof", returns: "guilty")
}
