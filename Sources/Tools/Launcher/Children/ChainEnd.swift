internal import Chain
public import ChainClient
package import Configuration
public import Crypto
package import Primitives
internal import SystemContracts

/// One of the two chains that a relay stands between: a node of it, and the account that pays there.
public struct ChainEnd: Sendable {
    let client: RPCClient
    /// nil: who only asks.
    let key: AccountKey?
    /// The chain id.
    package let id: UInt64
    /// Whether it pays what others pay, to come at once, and not as little as it can.
    var isInHurry = true

    /// The most that one transaction may have (EIP-7825).
    private static let gasMax: Gas = 1 << 24
    /// How long a block may be away.
    private static let patience = Duration.seconds(60)
    private static let interval = Duration.milliseconds(50)
    static let silence = "a node is not responding"

    /// - Throws: `.operation` where no node answers at `address`.
    public init(_ address: RPCAddress, key: AccountKey? = nil, timeout: Duration? = nil) async throws(TestnetError) {
        var options = RPCClientOptions()
        options.takesPacked = false
        options.timeout = timeout ?? options.timeout
        (client, self.key) = (RPCClient(address, options), key)
        id = try await Self.results(client, [RPCRequest("eth_chainId")])[0].number.asUInt64 ?? 0
    }

    package func results(_ calls: [RPCRequest]) async throws(TestnetError) -> [JSONTree] {
        try await Self.results(client, calls)
    }

    private static func results(_ client: RPCClient, _ calls: [RPCRequest]) async throws(TestnetError) -> [JSONTree] {
        let answers: [Result<JSONTree, RPCRefusal>]
        do throws(RPCClientError) {
            answers = try await client.batch(calls)
        } catch {
            throw .operation(silence, reason: "\(error)")
        }
        return try zip(calls, answers).map { (call, answer) throws(TestnetError) in
            switch answer {
            case .success(let result): return result
            case .failure(let refusal):
                throw .operation("\(client.endpoint) rejected \(call.method)", reason: "\(refusal)")
            }
        }
    }

    package func head() async throws(TestnetError) -> Height {
        try await results([RPCRequest("eth_blockNumber")])[0].number.asUInt64 ?? 0
    }

    /// In peb, after a block; after the latest where `height` is nil.
    package func balance(of account: Address, at height: Height? = nil) async throws(TestnetError) -> UInt256 {
        let block: JSONTree = height.map { .string($0.quantity) } ?? "latest"
        return try await results([RPCRequest("eth_getBalance", .string(account.hex), block)])[0].number
    }

    /// What a view answers after block `height`; after the latest where nil.
    ///
    /// - Parameter inNextBlock: Whether it is asked as if it stood in the block that comes next.
    package func ask(
        _ contract: Address, _ data: Bytes, at height: Height? = nil, inNextBlock: Bool = false
    ) async throws(TestnetError) -> Bytes {
        let call: JSONTree = ["to": .string(contract.hex), "data": .string(data.hex)]
        let block: JSONTree = height.map { .string($0.quantity) } ?? (inNextBlock ? "pending" : "latest")
        return try Self.bytes(try await results([RPCRequest("eth_call", call, block)])[0])
    }

    /// Sends peb of the account to the same account on a neighbour.
    func sendMoney(_ amount: UInt256, to chain: UInt64) async throws(TestnetError) {
        guard let key else { return }
        try await send(MailboxCall.send(to: chain, key.address, gas: 0), to: SystemAddress.mailbox, value: amount)
    }

    /// What the account can send, and pay for: all that it has where there are no fees.
    func spendable() async throws(TestnetError) -> UInt256 {
        guard let key else { return 0 }
        let (price, balance) = (try await gasPrice(), try await balance(of: key.address))
        let cost = price.isZero ? 0 : (price * 2 + LoadAccounts.tip) * UInt256(Self.spendingGas)
        return balance > cost ? balance - cost : 0
    }

    private func gasPrice() async throws(TestnetError) -> UInt256 {
        let call = isInHurry ? RPCRequest("eth_gasPrice") : RPCRequest("eth_getBlockByNumber", "latest", false)
        let answer = try await results([call])[0]
        return isInHurry ? answer.number : answer["baseFeePerGas"]?.number ?? 0
    }

    /// More than it takes to send money, also to another chain.
    private static let spendingGas: Gas = 200_000

    /// How many letters have left for a neighbour after block `height`, how many have come, and what is kept for its people,
    /// in peb.
    package func letters(
        to neighbour: UInt64, at height: Height? = nil
    ) async throws(TestnetError) -> (sent: UInt64, received: UInt64, held: UInt256) {
        let answer = try await ask(SystemAddress.mailbox, MailboxCall.lane(to: neighbour), at: height)
        guard let counts = MailboxCall.counts(in: answer) else {
            throw .operation(
                "chain \(id) has no mailbox", reason: "it was created without support for parent or child chains")
        }
        return counts
    }

    func block(at height: Height) async throws(TestnetError) -> CertifiedBlock {
        let answer = try Self.bytes(
            try await results([RPCRequest("council_sealedBlock", .string(height.quantity))])[0])
        do throws(RLPError) {
            return try CertifiedBlock(rlp: answer)
        } catch {
            throw .operation("\(client.endpoint) has no sealed block \(height)", reason: "\(error)")
        }
    }

    /// Who has sealed block `height`.
    func council(at height: Height) async throws(TestnetError) -> Council {
        let answer = try await results([RPCRequest("council_members", .string(height.quantity))])[0]
        var members: [CouncilMember] = []
        for member in answer["members"]?.items ?? [] {
            guard let bytes = member["publicKey"]?.text.flatMap({ try? Bytes(hex: $0) }),
                let key = try? NodePublicKey(checking: bytes),
                let account = member["rewardAddress"]?.address
            else { continue }
            members.append(CouncilMember(publicKey: key, rewardAddress: account))
        }
        let size = answer["committeeSize"]?.unsigned.map { Int(clamping: $0) }
        guard let council = try? Council(members, committeeSize: size),
            council.hash.hex == answer["councilHash"]?.text
        else {
            throw .operation("\(client.endpoint) did not return the council of block \(height)", reason: answer.summary)
        }
        return council
    }

    /// Nodes of the state after block `height` that show what stands in a contract's storage.
    func witness(
        of contract: Address, _ slots: [UInt256], at height: Height
    ) async throws(TestnetError) -> [Bytes] {
        let keys = JSONTree.array(slots.map { .string($0.hash.hex) })
        let proof = try await results([
            RPCRequest("eth_getProof", .string(contract.hex), keys, .string(height.quantity))
        ])[0]
        let words = (proof["storageProof"]?.items ?? []).flatMap { $0["proof"]?.items ?? [] }
        var nodes: Set<Bytes> = []
        for node in (proof["accountProof"]?.items ?? []) + words { nodes.insert(try Self.bytes(node)) }
        return Array(nodes)
    }

    /// Words of a contract's storage after block `height`.
    func storage(
        of contract: Address, _ slots: [UInt256], at height: Height
    ) async throws(TestnetError) -> [UInt256] {
        guard !slots.isEmpty else { return [] }
        return try await results(
            slots.map { slot in
                RPCRequest(
                    "eth_getStorageAt", .string(contract.hex), .string(slot.quantity), .string(height.quantity))
            }
        ).map(\.number)
    }

    /// Whether letters have left for anybody in these blocks.
    func hasSent(in heights: ClosedRange<Height>) async throws(TestnetError) -> Bool {
        var hasSent = false
        try await readMail(in: heights) { logs in
            hasSent = !logs.isEmpty
            return !hasSent
        }
        return hasSent
    }

    /// Which accounts have never sent themselves a letter to `neighbour`.
    func silent(among accounts: [Address], to neighbour: UInt64) async throws(TestnetError) -> Set<Address> {
        var silent = Set(accounts)
        let head = try await head()
        let first = try await height(ofLetter: 1, to: neighbour, through: head)
        try await readMail(to: neighbour, in: first...head) { (logs) throws(TestnetError) in
            for log in logs {
                guard let letter = try Self.letter(log)?.letter, letter.from == letter.to else { continue }
                silent.remove(letter.to)
            }
            return !silent.isEmpty
        }
        return silent
    }

    /// Letters to `neighbour` from `first` on, as many as `countMax`, of blocks up to `height`.
    func letters(
        to neighbour: UInt64, from first: UInt64, countMax: Int, through height: Height
    ) async throws(TestnetError) -> [Letter] {
        let start = try await self.height(ofLetter: first, to: neighbour, through: height)
        var letters: [Letter] = []
        guard start <= height else { return letters }
        try await readMail(to: neighbour, in: start...height) { (logs) throws(TestnetError) in
            for log in logs {
                guard let (number, letter) = try Self.letter(log) else { continue }
                if number == first + UInt64(letters.count), letters.count < countMax { letters.append(letter) }
            }
            return letters.count < countMax
        }
        return letters
    }

    /// The letter of which a log tells, with its number; nil where it tells of something else.
    private static func letter(_ log: JSONTree) throws(TestnetError) -> (number: UInt64, letter: Letter)? {
        var number: UInt64 = 0
        let topics = (log["topics"]?.items ?? []).compactMap { $0.text.flatMap { try? Hash32(hex: $0) } }
        guard let data = log["data"], let letter = Letter(topics: topics, data: try bytes(data), number: &number) else {
            return nil
        }
        return (number, letter)
    }

    /// Reads the logs of letters, oldest first.
    ///
    /// - Parameters:
    ///   - neighbour: For whom; nil for all.
    ///   - takes: Is given some of them; false where it has enough.
    private func readMail(
        to neighbour: UInt64? = nil, in heights: ClosedRange<Height>,
        _ takes: ([JSONTree]) throws(TestnetError) -> Bool
    ) async throws(TestnetError) {
        var topics: [JSONTree] = [.string(MailboxCall.sentTopic.hex)]
        if let neighbour { topics.append(.string(UInt256(neighbour).hash.hex)) }
        try await readLogs(of: SystemAddress.mailbox, topics, in: heights, takes)
    }

    /// The block in which a letter has left, by halving.
    private func height(
        ofLetter number: UInt64, to neighbour: UInt64, through height: Height
    ) async throws(TestnetError) -> Height {
        var (low, high) = (Height(0), height)
        while low < high {
            let middle = low + (high - low) / 2
            if try await letters(to: neighbour, at: middle).sent >= number { high = middle } else { low = middle + 1 }
        }
        return low
    }

    /// What nodes say where somebody else has used the same nonce of the account in the meantime.
    private static let clashes = ["underpriced", "nonce too low", "already known", replaced]
    static let replaced = "it was replaced by another transaction with the same nonce"
    private static let triesMax = 10

    /// Calls a contract and waits for the block. A call that would fail is refused before, with its reason.
    ///
    /// - Returns: The receipt.
    @discardableResult
    package func send(
        _ data: Bytes, to contract: Address, value: UInt256 = 0
    ) async throws(TestnetError) -> JSONTree {
        for _ in 1..<Self.triesMax {
            do throws(TestnetError) { return try await sendOnce(data, to: contract, value: value) } catch {
                guard Self.clashes.contains(where: { error.description.contains($0) }), !Task.isCancelled else {
                    throw error
                }
                await pause(Self.interval * 4)
            }
        }
        return try await sendOnce(data, to: contract, value: value)
    }

    private func sendOnce(_ data: Bytes, to contract: Address, value: UInt256) async throws(TestnetError) -> JSONTree {
        let gas = try await gasLimit(for: data, to: contract, value: value)
        return try await settle(submit(data, to: contract, value: value, gasLimit: gas), of: payer().address)
    }

    private func payer() throws(TestnetError) -> AccountKey {
        guard let key else {
            throw .operation("cannot send a transaction on chain \(id)", reason: "no account was given")
        }
        return key
    }

    /// Enough for a call after all that waits in the pool. A call that would fail is refused, with its reason.
    func gasLimit(for data: Bytes, to contract: Address, value: UInt256) async throws(TestnetError) -> Gas {
        let call: JSONTree = [
            "from": .string(try payer().address.hex), "to": .string(contract.hex), "data": .string(data.hex),
            "value": .string(value.quantity),
        ]
        do throws(TestnetError) {
            let estimate = try await results([RPCRequest("eth_estimateGas", call, "pending")])[0].number
            return min(Self.gasMax, (estimate.asUInt64 ?? 0) * 5 / 4)
        } catch {
            let account = try payer().address
            guard !error.isSilence, case let balance = try await balance(of: account), balance < value else {
                throw error
            }
            let (needed, found) = value.formattedKLAY(versus: balance)
            throw .operation("\(account) cannot pay \(needed)", reason: "its balance is \(found)")
        }
    }

    /// Gives a call to the pool, behind those of the account that wait there.
    func submit(
        _ data: Bytes, to contract: Address, value: UInt256, gasLimit: Gas
    ) async throws(TestnetError) -> Transaction {
        let (key, usual) = (try payer(), try await gasPrice())
        let answers = try await results([
            RPCRequest("eth_getTransactionCount", .string(key.address.hex), "pending"),
            RPCRequest("eth_getBalance", .string(key.address.hex), "latest"),
        ]).map(\.number)
        // Where there are no fees the account may have nothing, though others pay tips.
        let price = answers[1].isZero ? 0 : usual
        let tip = price.isZero ? 0 : LoadAccounts.tip
        let content = Transaction.Content(
            chainID: id, nonce: answers[0].asUInt64 ?? 0, maxPriorityFeePerGas: tip, maxFeePerGas: price * 2 + tip,
            gasLimit: gasLimit, to: contract, value: value, data: data)
        do throws(TestnetError) {
            return try await submit(Transaction.signed(content, by: key))
        } catch {
            guard answers[1].isZero else { throw error }
            throw .operation("\(key.address) has no KLAY on chain \(id) to pay for gas", reason: "\(error)")
        }
    }

    @discardableResult
    func submit(_ signed: Transaction) async throws(TestnetError) -> Transaction {
        _ = try await results([RPCRequest("eth_sendRawTransaction", .string(signed.envelope.hex))])
        return signed
    }

    /// Replaces a transaction that the base fee has left behind.
    func outbid(_ old: Transaction, baseFee: UInt256) async throws(TestnetError) -> Transaction {
        let tip = old.maxPriorityFeePerGas * 2
        let content = Transaction.Content(
            chainID: id, nonce: old.nonce, maxPriorityFeePerGas: tip, maxFeePerGas: baseFee * 2 + tip,
            gasLimit: old.gasLimit, to: old.to, value: old.value, data: old.data)
        return try await submit(Transaction.signed(content, by: payer()))
    }

    /// Waits until a block has a transaction, and gives its receipt.
    @discardableResult
    func settle(_ sent: Transaction, of account: Address) async throws(TestnetError) -> JSONTree {
        let (hash, nonce) = (JSONTree.string(sent.hash.hex), sent.nonce)
        let end = ContinuousClock.now + Self.patience
        var next: UInt256 = 0
        while ContinuousClock.now < end, !Task.isCancelled {
            // The count first: it does not rise after the receipt has been asked for.
            let answers = try await results([
                RPCRequest("eth_getTransactionCount", .string(account.hex), "latest"),
                RPCRequest("eth_getTransactionReceipt", hash),
            ])
            next = answers[0].number
            guard answers[1].isNull else {
                if answers[1]["status"]?.text == "0x1" { return answers[1] }
                throw .operation("a transaction failed on chain \(id)", reason: "see transaction \(hash.text ?? "")")
            }
            guard next <= UInt256(nonce) else {
                throw .operation("a transaction from \(account) was not included", reason: Self.replaced)
            }
            await pause(Self.interval)
        }
        if Task.isCancelled { throw .waitGivenUp }
        throw .operation(
            "\(hash.text ?? "a transaction") is still pending on chain \(id)",
            reason: next < UInt256(nonce)
                ? "it is queued behind the transaction of \(account) with nonce \(next), which is stuck. Replace that "
                    + "transaction with one that pays a higher fee"
                : "no block included it within \(Self.patience.text)")
    }

    package static func bytes(_ answer: JSONTree) throws(TestnetError) -> Bytes {
        guard let text = answer.text, let bytes = try? Bytes(hex: text) else {
            throw .operation(
                "a node returned an invalid response", reason: "expected hex data, found \(answer.summary)")
        }
        return bytes
    }
}
