import Chain
import Crypto
import EVM
import Misconduct
import Primitives
import SampleChain
import Testing
import Validation

@testable import FaultProofs

struct `An explanation` {
    private func explanation(
        _ sabotage: Sabotage, _ level: Level = .sealed, on chain: SampleChain, _ calls: [SentTransaction]
    ) throws -> FaultExplanation {
        let built = try sabotage.build(chain.request(calls), reading: chain.ledger, on: chain.spec)
        let proof = try #require(
            chain.prove(built.block, by: chain.accusation(level, of: built.block), list: built.accessList))
        let words = try explain(proof, on: chain.spec, scheme: P256())
        #expect(try explain(proof, on: chain.spec, scheme: P256()) == words)
        #expect(words.rule == sabotage.brokenRule.rawValue)
        #expect(words.isSealed == (level == .sealed))
        #expect(words.lines.allSatisfy { !$0.contains("\n") })
        #expect(words.advice.count > 1)
        return words
    }

    @Test(arguments: Level.allCases)
    func `of a wrong word of storage leads to the call, the account and the slot`(level: Level) throws {
        // A contract that lets the counter count, by CALL, and whose own call to the keeper fails before.
        let counter = SampleContract.counter.address
        let push: Bytes = [0x5f, 0x5f, 0x5f, 0x5f, 0x5f, 0x73]
        let relay = GenesisAccount(
            address: Address(Bytes(repeating: 0x0c, count: 20)), nonce: 1,
            code: push + SampleContract.reverter.address.bytes + [0x5a, 0xf1, 0x50]
                + push + counter.bytes + [0x5a, 0xf1, 0x50, 0x00])
        let chain = try SampleChain.withContracts(extraAccounts: [relay])
        let calls = try [chain.transfer(from: 1), chain.call(relay.address, from: 2)]
        let words = try explanation(.wrongStorageWrite(mask: 4), level, on: chain, calls)
        #expect(words.transaction?.position == 1)
        #expect(words.transaction?.sender == chain.accountKeys[2].address)
        #expect(words.transaction?.recipient == relay.address)
        let divergence = try #require(words.divergence)
        #expect(divergence.account == counter)
        #expect(divergence.slot == 0)
        #expect((divergence.expected, divergence.found) == ("1", "5"))
        #expect(divergence.calls.map(\.to) == [relay.address, counter])
        #expect(divergence.calls.map(\.from) == [chain.accountKeys[2].address, relay.address])
        #expect(divergence.calls.map(\.kind) == [.call, .call])
        let sentence =
            "It sets slot 0 of \(counter) to 1. The block lists 5. Call path: "
            + "CALL \(relay.address), then CALL \(counter)."
        #expect(words.story.contains(sentence))
        let fault = "block 1, but its access list does not match its transactions"
        if level == .sealed {
            #expect(words.headline.hasPrefix("Validators 0x") && words.headline.hasSuffix(" signed \(fault)"))
        } else {
            #expect(words.headline == "Validator \(try chain.proposer().publicKey.address.short) proposed \(fault)")
        }
    }

    @Test
    func `of a transaction that cannot run says why, whose it is, and what to do`() throws {
        let (chain, calls, _) = try `A proof by one transaction`.stage()
        let overspend = Sabotage.overspend(try chain.transfer(from: 5, value: 5_000 * SampleChain.klay))
        var words = try explanation(overspend, on: chain, calls)
        let sender = chain.accountKeys[5].address
        let names = words.signers.map(\.short)
        #expect(
            words.headline
                == "Validators \(names[0]), \(names[1]) and \(names[2]) signed block 2, but the sender of one of its "
                + "transactions cannot pay for it")
        #expect(words.story.contains { $0.contains("\(sender) has 1,000 KLAY") })
        #expect(words.transaction?.sender == sender)
        #expect(words.advice.contains { $0.contains("Block 1 is the last good one") })
        #expect(words.advice.contains { $0.contains("`firetower recover` to roll the chain back to block 1") })
        let old = try #require(chain.head.transactions.first)
        words = try explanation(
            .nonceReplay(SentTransaction(old, from: old.recoverSender())), .proposed, on: chain, calls)
        let account = try old.recoverSender()
        #expect(
            words.story.contains(
                "The next transaction of \(account) must have nonce 1, but this one has 0."))
        #expect(words.transaction?.hash == old.hash)
        #expect(words.advice.contains { $0.contains("unless a quorum sealed the same block") })
        words = try explanation(.badSignature(chain.transfer(from: 4)), on: chain, calls)
        #expect(words.kind == .body)
        #expect(words.headline.hasSuffix("but one of its transactions has an invalid signature"))
        #expect(words.transaction?.sender == nil)
    }

    @Test
    func `of a wrong state root says that only the root differs, and names what changes`() throws {
        let (chain, calls, _) = try `A proof by one transaction`.stage()
        let thief = Address(Bytes(repeating: 0xbb, count: 20))
        for sabotage in [.wrongStateRoot, Sabotage.hiddenMint(Conduct.Mint(address: thief, amount: 1))] {
            let words = try explanation(sabotage, on: chain, calls)
            #expect(words.divergence == nil && words.forgery == nil)
            #expect(words.changes.count == min(words.changeCount, FaultExplanation.changesMax))
            let honest = try chain.build(calls).changes.accounts
            #expect(words.changeCount == honest.count)
            #expect(words.changes.map(\.address) == honest.prefix(FaultExplanation.changesMax).map(\.address))
        }
    }

    @Test
    func `of a wrong reward names who should have it, and with the block's list who got it`() throws {
        let (chain, calls, _) = try `A proof by one transaction`.stage()
        let thief = Address(Bytes(repeating: 0xbb, count: 20))
        let built = try Sabotage.wrongReward(payee: thief)
            .build(chain.request(calls), reading: chain.ledger, on: chain.spec)
        let proof = try #require(
            chain.prove(built.block, by: chain.accusation(.sealed, of: built.block), list: built.accessList))
        let fault = try chain.verdict(proof)
        let owner = built.block.header.beneficiary
        var words = explain(proof, showing: fault, on: chain.spec)
        #expect(
            words.headline.hasSuffix("but its access list does not match its transactions and the block reward")
        )
        #expect(words.story.contains { $0.contains("The proposer's reward belongs to \(owner).") })
        words = explain(proof, showing: fault, on: chain.spec, accessList: built.accessList)
        #expect(words.headline.hasSuffix("but it pays the proposer's reward to another account"))
        #expect(words.story.contains { $0.contains("belongs to \(owner)") && $0.contains("pays it to \(thief)") })
        // Another list is as good as none.
        let honest = try chain.build(calls).accessList
        #expect(explain(proof, showing: fault, on: chain.spec, accessList: honest).divergence == nil)
    }

    @Test
    func `of a header tells expected from found`() throws {
        let (chain, calls, _) = try `A proof by one transaction`.stage()
        let wrong = chain.request(round: 1).beneficiary
        let words = try explanation(.wrongProposer(beneficiary: wrong), .proposed, on: chain, calls)
        #expect(words.kind == .header)
        #expect(words.found == "\(wrong)")
        #expect(words.headline.hasSuffix("but its beneficiary is not the reward account of the round's proposer"))
    }

    @Test(arguments: Contradiction.allCases)
    func `of two votes quotes both`(rule: Contradiction) throws {
        let chain = try SampleChain()
        let (one, other) = (keccak256([1]), keccak256([2]))
        let votes: [Vote] =
            switch rule {
            case .doubleCommit: [one, other].map { .commit(height: 3, round: 1, block: $0) }
            case .doublePrepare: [one, other].map { .prepare(height: 3, round: 1, block: $0) }
            case .crossVote: [.prepare(height: 3, round: 1, block: one), .commit(height: 3, round: 1, block: other)]
            case .amnesia: [.commit(height: 3, round: 1, block: one), .roundChange(height: 3, to: 2)]
            case .doubleRoundChange:
                [.roundChange(height: 3, to: 2), .roundChange(height: 3, to: 2, prepared: (1, one))]
            case .doubleProposal: [one, other].map { .proposal(height: 3, round: 1, block: $0) }
            }
        let signed = votes.map { SignedVote($0, by: chain.nodeKeys[2], chain: chain.genesis.identity) }
        let proof = try #require(proveContradiction(signed[0], signed[1]))
        let words = try explain(proof, on: chain.spec, scheme: P256())
        let name = chain.nodeKeys[2].publicKey.address
        #expect(words.rule == rule.rawValue)
        #expect(words.headline.hasPrefix("Validator \(name.short) "))
        #expect(words.headline.hasSuffix(" at height 3"))
        #expect(words.statements.count == 2)
        #expect(words.statements.allSatisfy { $0.hasPrefix("\(name) (height 3, round ") })
        #expect(words.signers == [name])
    }

    @Test
    func `of a fork names both blocks, who sealed them, and who is guilty`() throws {
        let fork = try Fork()
        let votes = [1, 2].map { seat in
            SignedVote(
                .roundChange(height: 3, to: 2), by: fork.chain.nodeKeys[seat], chain: fork.chain.genesis.identity)
        }
        let (one, other) = try fork.acrossRounds()
        let words = try explain(
            #require(proveFork(one, other, votes: votes)), on: fork.chain.spec, scheme: P256())
        let names = words.signers.map(\.short)
        #expect(
            words.headline
                == "Two blocks were sealed at height 3: validators \(names[0]) and \(names[1]) caused the fork")
        for side in [one, other] {
            let signers = side.certificate.signers.map(\.hex).joined(separator: ", ")
            #expect(
                words.statements.contains(
                    "block \(side.header.hash) sealed in round \(side.certificate.round) by \(signers)"))
        }
        #expect(words.statements.count == 4)
        #expect(words.signers == [fork.address(1), fork.address(2)].sorted())
        #expect(words.advice.contains { $0.hasPrefix("Do not treat block 3 or any later block as final") })
        #expect(words.advice.contains { $0.contains("`firetower recover` to roll the chain back to block 2") })

        let unknown = try explain(
            #require(proveFork(one, other, votes: [])), on: fork.chain.spec, scheme: P256())
        #expect(unknown.headline == "Two blocks were sealed at height 3")
        #expect(unknown.signers.isEmpty)
        #expect(unknown.story.contains { $0.contains("those between rounds 0 and 2") })
    }

    @Test
    func `of a proposal without a right to it quotes the reasons that were signed`() throws {
        let round = try Round()
        let reasons = Justification(roundChanges: Array(try round.changes().dropLast()), prepares: [])
        let proposal = try round.proposal(round.fresh, reasons)
        let words = try explain(
            #require(round.prove(proposal, round.fresh, reasons)), on: round.chain.spec, scheme: P256())
        let name = proposal.validator
        #expect(words.headline == "Validator \(name.short) proposed block 3 in round 2 without a valid justification")
        #expect(words.statements.count == round.quorum)
        #expect(words.statements.first?.hasPrefix("\(name) (height 3, round 2) proposes block") == true)
        #expect(
            words.statements.dropFirst().allSatisfy {
                $0.hasSuffix("requests a round change and has prepared no block")
            })
        #expect(words.signers == [name])
        #expect(words.advice.contains("No recovery is needed: the proposal is rejected."))
    }

    @Test
    func `of a sealed block of a child chain leaves the recovery to the parent`() {
        let fault = ProvenFault(
            kind: .body, rule: BlockRule.nonce.rawValue, height: 4, round: 0, block: .zero, guilty: [.zero],
            expected: "1", found: "0", isSealed: true, transactionIndex: nil)
        var draft = ExplanationDraft(fault, provenBy: .zero, isChildChain: true)
        draft.tellOfBlock("")
        #expect(draft.advice.contains { $0.hasPrefix("The parent chain decides") })
        #expect(!draft.advice.contains { $0.contains("`firetower recover`") })
    }

    @Test(arguments: BlockRule.allCases)
    func `has words of its own for every rule`(rule: BlockRule) throws {
        let chain = try SampleChain()
        let fault = ProvenFault(
            kind: .body, rule: rule.rawValue, height: 4, round: 2, block: keccak256([4]),
            guilty: [chain.nodeKeys[0].publicKey.address], expected: "EXPECTED", found: "FOUND", isSealed: false,
            transactionIndex: 3)
        let block = try chain.build().block
        let evidence = BodyEvidence(block: block, accusation: try chain.accusation(.proposed, of: block))
        let words = explain(FaultProof(.body(evidence)), showing: fault, on: chain.spec)
        // Two hashes would say nothing: they stand below the story only.
        let hashes: Set<BlockRule> = [
            .stateRoot, .accessListRoot, .receiptsRoot, .logsBloom, .transactionsRoot, .extraData,
            .blockAccessListHash,
        ]
        let quotesBoth = words.story.contains { $0.contains("EXPECTED") && $0.contains("FOUND") }
        #expect(quotesBoth != (hashes.contains(rule) || rule == .senderNotEOA))
        #expect(words.lines.contains("expected  EXPECTED") && words.lines.contains("found     FOUND"))
        let others = BlockRule.allCases.filter { $0 != rule }.map { other in
            explain(
                FaultProof(.body(evidence)),
                showing: ProvenFault(
                    kind: .body, rule: other.rawValue, height: 4, round: 2, block: fault.block, guilty: fault.guilty,
                    expected: "", found: "", isSealed: false, transactionIndex: nil), on: chain.spec)
        }
        #expect(!others.contains { $0.headline == words.headline || $0.meaning == words.meaning })
        #expect(words.lines.contains { $0.contains("transaction 3") })
    }
}
