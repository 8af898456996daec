public import Chain
public import EVM
public import Primitives
public import Validation

// What a block does by itself, before and after its transactions, and how it runs them.

extension Journal {
    /// Runs a transaction of the block, if its fields and its signature are right and its sender can pay.
    ///
    /// - Parameter known: The sender where it was recovered before. It is believed.
    /// - Throws: `.invalid` where the block may not have it here; nothing has come of it then.
    public mutating func run(
        _ transaction: Transaction, from known: Address? = nil, in context: TransactionContext, on machine: Machine
    ) throws(ValidationFailure<State.Failure>) -> (sender: Address, outcome: TransactionOutcome) {
        let rules = TransactionRules(in: context.block, policy: context.policy)
        let sender: Address
        do throws(BlockFault) {
            sender = try rules.sender(of: transaction, at: context.index, known: known)
        } catch {
            throw .invalid(error)
        }
        return (
            sender, try runTransaction(transaction, from: sender, in: context, journal: &self, machine: machine)
        )
    }

    /// Makes the calls that precede the transactions: EIP-4788 and, from Prague on, EIP-2935. That they fail is no
    /// fault.
    ///
    /// - Parameter record: Takes what each call has read and written.
    public mutating func open(
        _ block: BlockEnvironment, parentHash: Hash32, beaconRoot: Hash32, on machine: Machine,
        recording record: (TransactionEffects) -> Void = { _ in }
    ) throws(State.Failure) {
        guard block.fork >= .cancun else { return }
        _ = try callFromSystem(SystemCalls.beaconRoots, beaconRoot.bytes, in: block, on: machine, recording: record)
        guard block.fork >= .prague else { return }
        _ = try callFromSystem(SystemCalls.blockHashes, parentHash.bytes, in: block, on: machine, recording: record)
    }

    /// Pays rewards before the merge and withdrawals after it (EIP-4895), and collects what the block asks of the
    /// beacon chain (EIP-7685).
    ///
    /// - Parameters:
    ///   - block: Its header, ommers and withdrawals count here.
    ///   - receipts: One for each transaction of the block.
    ///   - rules: They name the deposit contract (EIP-6110) and the contracts that are called.
    ///   - rewards: What the block makes; by default what miners got.
    ///   - record: Takes what each step has read and written.
    /// - Returns: The hash of the requests; nil before Prague.
    /// - Throws: `.invalid` where a deposit is none (EIP-6110), or a call fails that must not (EIP-7002, EIP-7251).
    public mutating func close(
        _ block: EthereumBlock, in environment: BlockEnvironment, after receipts: [Receipt],
        under rules: EthereumRules, rewards: [BlockReward]? = nil, on machine: Machine,
        recording record: (TransactionEffects) -> Void = { _ in }
    ) throws(EthereumFailure<State.Failure>) -> Hash32? {
        let requests = try finish(
            block, in: environment, after: receipts, under: rules, rewards: rewards, on: machine, recording: record)
        return environment.fork >= .prague ? executionRequestsHash(of: requests) : nil
    }

    /// The same, which tells the requests themselves: of each kind that has any its number and its data.
    public mutating func finish(
        _ block: EthereumBlock, in environment: BlockEnvironment, after receipts: [Receipt],
        under rules: EthereumRules, rewards: [BlockReward]? = nil, on machine: Machine,
        recording record: (TransactionEffects) -> Void = { _ in }
    ) throws(EthereumFailure<State.Failure>) -> [Bytes] {
        do throws(State.Failure) {
            for reward in rewards ?? BlockReward.mined(by: block, environment.fork) {
                try credit(reward.to, reward.amount)
            }
            for withdrawal in block.withdrawals ?? [] { try credit(withdrawal.address, withdrawal.amountInWei) }
        } catch {
            throw .unreadable(error)
        }
        record(closeTransaction())
        let calls = rules.systemCalls
        guard environment.fork >= .prague, calls.collectsRequests else { return [] }
        var requests: [Bytes] = []
        func collect(_ type: UInt8, _ data: Bytes) {
            if !data.isEmpty { requests.append([type] + data) }
        }
        do throws(EthereumFault) {
            collect(
                ExecutionRequests.depositType, try ExecutionRequests.deposits(in: receipts, to: rules.depositContract))
        } catch {
            throw .invalid(error)
        }
        for (type, contract) in calls.requestContracts(at: environment.fork) {
            collect(type, try callForRequests(contract, environment, machine, recording: record))
        }
        return requests
    }

    /// A call that must succeed, or the block is invalid (EIP-7002, EIP-7251, EIP-8282).
    private mutating func callForRequests(
        _ target: Address, _ block: BlockEnvironment, _ machine: Machine, recording record: (TransactionEffects) -> Void
    ) throws(EthereumFailure<State.Failure>) -> Bytes {
        let outcome: SystemCallOutcome
        do throws(State.Failure) {
            outcome = try callFromSystem(target, [], in: block, on: machine, recording: record)
        } catch {
            throw .unreadable(error)
        }
        switch outcome {
        case .returned(let data): return data
        case .absent:
            throw .invalid(EthereumFault(.systemCall, expected: "a contract at \(target)", found: "none"))
        case .failed:
            throw .invalid(
                EthereumFault(.systemCall, expected: "a successful call of \(target)", found: "a failed call"))
        }
    }
}

/// What a header says of the requests of its block (EIP-7685).
public func executionRequestsHash(of requests: [Bytes]) -> Hash32 { ExecutionRequests.hash(of: requests) }
