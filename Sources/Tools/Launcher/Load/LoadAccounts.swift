internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Primitives

/// The accounts that send load: further accounts of the network's mnemonic, funded by the development accounts.
package struct LoadAccounts {
    let network: LocalNetwork
    let client: RPCClient

    struct Sender: Sendable {
        let key: AccountKey
        /// Of its next transaction.
        var nonce: UInt64
        var balance: UInt256

        /// Takes the tokens that are sent to this sender. It never sends, so what it has is what has arrived.
        var receiver: Address { Address(lastBytesOf: keccak256(key.address)) }
    }

    /// Their place in the wallet, well away from accounts that people use.
    package static let firstIndex: UInt32 = 100_000
    private static let fundingDeadline = Duration.seconds(60)

    /// The places of those that pay the fees of others: few, as with services.
    package static let feePayerIndices: Range<UInt32> = firstIndex - 20..<firstIndex

    /// Who pays for `count` senders in turn, with the money for that.
    func feePayers(for count: Int, needEach: UInt256) async throws(TestnetError) -> [AccountKey] {
        let payers = min(count, Self.feePayerIndices.count)
        let need = needEach * UInt256(UInt64((count + payers - 1) / payers))
        return try await senders(payers, from: Self.feePayerIndices.lowerBound, need: need).map(\.key)
    }

    /// `count` senders, each with at least `need` peb; funds what is missing and waits until it has arrived.
    func senders(_ count: Int, from first: UInt32 = firstIndex, need: UInt256) async throws(TestnetError) -> [Sender] {
        let keys = try await unhinderedKeys(count, from: first)
        var senders = try await read(keys)
        let poor = senders.filter { $0.balance < need }
        guard !poor.isEmpty else { return senders }
        try await fund(poor.map { (to: $0.key.address, amount: need - $0.balance) })
        try await network.wait(
            within: Self.fundingDeadline, orSay: "cannot fund accounts",
            "the funds did not arrive within \(Self.fundingDeadline.text); see \(network.command("status"))"
        ) { () async throws(TestnetError) in
            senders = try await read(keys)
            return senders.allSatisfy { $0.balance >= need }
        }
        return senders
    }

    /// The next `count` keys of the wallet of which nothing waits behind a gap: such a leftover of an earlier load would
    /// take the place of a new transaction. Pools are finite, so there are that many.
    private func unhinderedKeys(_ count: Int, from first: UInt32) async throws(TestnetError) -> [AccountKey] {
        let wallet = HDWallet(mnemonic: network.record.mnemonic)
        let isAnyQueued = try await results([RPCRequest("txpool_status")])[0]["queued"]?.unsigned ?? 0 > 0
        var (keys, next): ([AccountKey], UInt32) = ([], first)
        while keys.count < count {
            let indices = next..<next + UInt32(count - keys.count)
            next = indices.upperBound
            let more = try await together(Array(indices)) { index throws(TestnetError) in
                try Provision.account(index, of: wallet)
            }
            guard isAnyQueued else { return more }
            let waiting = try await results(more.map { RPCRequest("txpool_contentFrom", .string($0.address.hex)) })
            let nothing = JSONTree.object([:])
            keys += zip(more, waiting).filter { ($1["queued"] ?? nothing) == nothing }.map(\.0)
        }
        return keys
    }

    /// The accounts of `keys` as the node sees them now, with what waits in its pool.
    func read(_ keys: [AccountKey]) async throws(TestnetError) -> [Sender] {
        let answers = try await results(
            keys.flatMap { key in
                [
                    RPCRequest("eth_getTransactionCount", .string(key.address.hex), "pending"),
                    RPCRequest("eth_getBalance", .string(key.address.hex), "latest"),
                ]
            })
        var senders: [Sender] = []
        for (index, key) in keys.enumerated() {
            guard let nonce = answers[2 * index].unsigned,
                let balance = answers[2 * index + 1].text.flatMap({ try? UInt256(hex: $0) })
            else {
                throw .wrongAnswer(
                    node: "\(client.endpoint)", method: "eth_getBalance", expected: "quantities",
                    found: answers[2 * index + 1].summary)
            }
            senders.append(Sender(key: key, nonce: nonce, balance: balance))
        }
        return senders
    }

    /// Sends to each what it needs, and does not wait until that has arrived.
    ///
    /// - Returns: The hashes of the transactions.
    @discardableResult
    func fund(_ needs: [(to: Address, amount: UInt256)]) async throws(TestnetError) -> [JSONTree] {
        let payers = try await workingPayerKeys()
        var states = try await read(payers)
        guard !states.isEmpty else {
            throw .operation(
                "cannot fund accounts",
                reason: "the network has no development accounts, or all have changed their keys")
        }
        let fee = try await currentBaseFee() * 4 + Self.tip
        var calls: [RPCRequest] = []
        for need in needs {
            // The richest pays, so that all become equally poor.
            let payer = states.indices.max { states[$0].balance < states[$1].balance } ?? 0
            let cost = need.amount + fee * UInt256(GasSchedule.transaction)
            guard states[payer].balance >= cost else {
                throw .operation(
                    "cannot fund accounts",
                    reason: "the development accounts have insufficient funds; \(network.wayToMoney)")
            }
            let transfer = Transaction.signed(
                Transaction.Content(
                    chainID: network.record.chainID, nonce: states[payer].nonce, maxPriorityFeePerGas: Self.tip,
                    maxFeePerGas: fee, to: need.to, value: need.amount),
                by: payers[payer])
            states[payer].nonce += 1
            states[payer].balance = states[payer].balance - cost
            calls.append(RPCRequest("eth_sendRawTransaction", .string(transfer.envelope.hex)))
        }
        return try await results(calls)
    }

    /// What the development accounts have together, in peb.
    func budget() async throws(TestnetError) -> UInt256 {
        try await read(workingPayerKeys()).reduce(0) { $0 + $1.balance }
    }

    /// Those of `payerKeys` that no account update has replaced.
    func workingPayerKeys() async throws(TestnetError) -> [AccountKey] {
        let (keys, keeper) = (try payerKeys(), JSONTree.string(SystemAddress.accountKeys.hex))
        let words = try await results(
            keys.map {
                RPCRequest("eth_getStorageAt", keeper, .string(StoredKey.slot(of: $0.address).hash.hex), "latest")
            })
        return zip(keys, words).filter { $1.number.isZero }.map(\.0)
    }

    /// Keys of the development accounts.
    func payerKeys() throws(TestnetError) -> [AccountKey] {
        do throws(KeyError) {
            var keys: [AccountKey] = []
            for account in network.record.accounts { keys.append(try AccountKey(account.secret)) }
            return keys
        } catch {
            throw .operation("a development account has an invalid private key", reason: error.description)
        }
    }

    /// One gwei for the proposer.
    static let tip: UInt256 = 1_000_000_000

    func currentBaseFee() async throws(TestnetError) -> UInt256 {
        let answer = try await results([RPCRequest("eth_getBlockByNumber", "latest", false)])[0]
        guard let fee = answer["baseFeePerGas"]?.text.flatMap({ try? UInt256(hex: $0) }) else {
            throw .wrongAnswer(
                node: "\(client.endpoint)", method: "eth_getBlockByNumber", expected: "a block with a base fee",
                found: answer.summary)
        }
        return fee
    }

    /// The results of `calls` in requests of bounded size; the first refusal is an error.
    func results(_ calls: [RPCRequest]) async throws(TestnetError) -> [JSONTree] {
        var results: [JSONTree] = []
        var start = 0
        while start < calls.count {
            let end = min(start + LoadOptions.batchMax, calls.count)
            do throws(RPCClientError) {
                for answer in try await client.batch(Array(calls[start..<end])) {
                    switch answer {
                    case .success(let value): results.append(value)
                    case .failure(let refusal): throw .refused(refusal)
                    }
                }
            } catch {
                throw .unanswered(node: "\(client.endpoint)", error)
            }
            start = end
        }
        return results
    }
}

extension LocalNetwork {
    /// What helps where accounts have too little.
    var wayToMoney: String {
        parentNode == nil
            ? "start over with a new chain: \(command("reset"))"
            : "deposit funds from the parent chain, or wait for pending deposits"
    }
}
