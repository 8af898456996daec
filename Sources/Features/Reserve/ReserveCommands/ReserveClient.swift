import ABI
import Chain
import ChainAccess
import ChainClient
import Commands
import Configuration
import Crypto
import JSON
import Launcher
import Primitives

/// The functions of contracts/Reserve.vy and BasketToken.vy that the commands use.
enum ReserveABI {
    static let backing = ABIMethod<Void, ([Address], [UInt256], [UInt256])>.view(
        "backing", returns: "tokens", "held", "required")
    static let isStopped = ABIMethod<Void, Bool>.view("isStopped", returns: "isStopped")
    static let totalSupply = ABIMethod<Void, UInt256>.view("totalSupply", returns: "supply")
    static let balanceOf = ABIMethod<Address, UInt256>.view("balanceOf", "owner", returns: "amount")
    static let mint = ABIMethod<(UInt256, UInt256), UInt256>.nonpayable("mint", "amount", "least", returns: "minted")
    static let burn = ABIMethod<(UInt256, [Address]), Void>.nonpayable("burn", "amount", "waived")
    static let check = ABIMethod<Void, Bool>.nonpayable("check", returns: "isBacked")
    static let resume = ABIMethod<Void, Void>.nonpayable("resume")
    static let transfer = ABIMethod<(Address, UInt256), Bool>.nonpayable(
        "transfer", "receiver", "amount", returns: "done")
    static let approve = ABIMethod<(Address, UInt256), Bool>.nonpayable("approve", "spender", "amount", returns: "done")
    static let confiscate = ABIMethod<(Address, UInt256), Void>.nonpayable("confiscate", "owner", "amount")
}

/// What the reserve holds, as of one block.
struct ReserveBacking: Sendable {
    struct Asset: Sendable {
        let symbol: String
        let token: Address
        let held, required: UInt256
    }

    let address: Address
    let supply: UInt256
    let isStopped: Bool
    let assets: [Asset]

    var shortfalls: [Asset] { assets.filter { $0.held < $0.required } }

    var json: JSONValue {
        let list: [JSONValue] = assets.map {
            [
                "symbol": .string($0.symbol), "token": .string($0.token.hex), "held": .string($0.held.description),
                "required": .string($0.required.description),
            ]
        }
        return [
            "address": .string(address.hex), "supply": .string(supply.description), "stopped": .bool(isStopped),
            "backed": .bool(shortfalls.isEmpty), "assets": .array(list),
        ]
    }

    var text: String {
        var table = Table("token", "held", "required", "address")
        for asset in assets { table.add(asset.symbol, asset.held.inTokens, asset.required.inTokens, asset.token.hex) }
        let verdict: String = shortfalls.isEmpty ? "fully backed" : "short of \(shortfalls.map(\.symbol).enumeration)"
        let minting: String = isStopped || !shortfalls.isEmpty ? "; minting is stopped" : ""
        return (["\(supply.inTokens) RSV at \(address.hex): \(verdict)\(minting)"] + table.lines).joined(
            separator: "\n")
    }
}

extension UInt256 {
    /// An amount with 18 decimals, exactly.
    var inTokens: String { String(inKLAY.dropLast(" KLAY".count)) }
}

/// A network's sample reserve. Development account 0 is its dealer, and the issuer of the tokens in its basket.
struct ReserveClient: Sendable {
    let chain: ChainClient
    let dealer: AccountKey
    let address: Address
    let tokens: [Address]
    private let network: any NetworkView
    private let proxy: DeploymentProxy
    private let creationCodes: [Bytes]

    /// In tenths of a token for each coin.
    static let basket: [(symbol: String, tenths: UInt64)] = [("USD", 5), ("EUR", 3), ("JPY", 300)]
    private static let tokenSupply: UInt256 = UInt64(1_000_000_000_000).klay

    init(_ network: any NetworkView, timeout: Duration = .seconds(30)) throws {
        (self.network, chain, proxy) = (network, network.chainClient(timeout: timeout), try DeploymentProxy())
        dealer = try network.signer(account: 0, keyFile: nil)
        (address, tokens, creationCodes) = try Self.deployment(by: dealer.address)
    }

    typealias Deployment = (address: Address, tokens: [Address], creationCodes: [Bytes])

    /// Every health check needs it, and parsing the contracts took a fifth of the time of a check.
    private static let deployments: Memo<Address, Deployment> = Memo(generationMax: 1)

    static func deployment(by issuer: Address) throws -> Deployment {
        try deployments.value(for: issuer) {
            let proxy: DeploymentProxy = try DeploymentProxy()
            let tokenCode: Bytes = try ShippedFile.compiled("contracts", "BasketToken", in: "reserve")
            let tokenCodes: [Bytes] = basket.map {
                tokenCode + ABIValue.encode([$0.symbol.abiValue, issuer.abiValue, tokenSupply.abiValue])
            }
            let tokens: [Address] = tokenCodes.map(proxy.address(of:))
            let arguments: [ABIValue] = [
                [issuer].abiValue, tokens.abiValue, basket.map { $0.tenths.klay / 10 }.abiValue,
            ]
            let code: Bytes =
                try ShippedFile.compiled("contracts", "Reserve", in: "reserve") + ABIValue.encode(arguments)
            return (proxy.address(of: code), tokens, tokenCodes + [code])
        }
    }

    func deploy() async throws {
        try await proxy.deploy(creationCodes, on: chain, from: dealer)
    }

    var isDeployed: Bool {
        get async throws(ChainError) { try await !chain.code(of: address, at: .latest).isEmpty }
    }

    func requireDeployment() async throws {
        try await ChainClient.requireSoundChain(at: chain.addresses)
        guard try await isDeployed else {
            throw TestnetError.operation("the chain has no reserve", reason: "run \(network.command("reserve up"))")
        }
    }

    func backing() async throws(ChainError) -> ReserveBacking { try await Self.backing(of: address, on: chain) }

    static func backing(of address: Address, on chain: ChainClient) async throws(ChainError) -> ReserveBacking {
        let block = BlockID.height(try await chain.height())
        let (tokens, held, required) = try await chain.read(ReserveABI.backing, (), of: address, at: block)
        return ReserveBacking(
            address: address, supply: try await chain.read(ReserveABI.totalSupply, (), of: address, at: block),
            isStopped: try await chain.read(ReserveABI.isStopped, (), of: address, at: block),
            assets: zip(zip(Self.basket, tokens), zip(held, required)).map {
                ReserveBacking.Asset(symbol: $0.0.symbol, token: $0.1, held: $1.0, required: $1.1)
            })
    }

    func balance(of account: Address) async throws(ChainError) -> UInt256 {
        try await chain.read(ReserveABI.balanceOf, account, of: address)
    }

    func token(_ symbol: String) throws -> Address {
        guard let index = Self.basket.firstIndex(where: { $0.symbol == symbol.uppercased() }) else {
            throw TestnetError.operation(
                "the basket has no \(symbol)", reason: "it has \(Self.basket.map(\.symbol).enumeration)")
        }
        return tokens[index]
    }

    /// - Throws: If the account has less of the token.
    func require(_ amount: UInt256, of token: Address, _ symbol: String, at account: Address, _ name: String)
        async throws
    {
        let balance: UInt256 = try await chain.read(ReserveABI.balanceOf, account, of: token)
        guard balance >= amount else {
            throw TestnetError.operation("\(name) has too little \(symbol)", reason: "it has \(balance.inTokens)")
        }
    }

    func mint(_ amount: UInt256) async throws {
        for (token, asset) in zip(tokens, Self.basket) {
            let cost: UInt256 = (min(amount, Self.tokenSupply * 10) * UInt256(asset.tenths) + 9) / 10
            try await require(cost, of: token, asset.symbol, at: dealer.address, "the dealer")
        }
        // Without a limit, so that several mints can run at once.
        let approvals: [ContractCall] = tokens.map { ContractCall(ReserveABI.approve, (address, .max), to: $0) }
        let gas: Gas = GasAllowance(100_000, newSlots: 1).limit(after: try await chain.head())
        try await Submissions.preparing { try await chain.sendAll(approvals, from: dealer, gasLimit: gas) }
        try await send(ContractCall(ReserveABI.mint, (amount, amount), to: address))
    }

    /// - Parameter sender: By default the dealer.
    func send(_ call: ContractCall, from sender: AccountKey? = nil) async throws {
        try await chain.send(call, from: sender ?? dealer)
    }

    /// A Klaytn transaction that the sender signs, and whose whole fee the fee payer bears.
    func sponsored(_ call: ContractCall, from sender: AccountKey, by payer: AccountKey) async throws -> Transaction {
        let gas: Gas = try await chain.estimateGas(of: call, from: sender.address) * 5 / 4 + 50_000
        let price: UInt256 = FeePolicy.prompt.offer(at: try await chain.fees(), balance: .max).cap
        let fields = KlaytnTransaction(
            KlaytnType(.smartContractExecution, .byFeePayer), chainID: chain.chainID,
            nonce: try await chain.nonce(of: sender.address, at: .pending), gasPrice: price, gasLimit: gas,
            from: sender.address,
            to: call.to, input: call.data, feePayer: payer.address)
        return try Transaction(fields.signed(by: [sender], paidBy: [payer]))
    }

    /// - Parameter feePayer: Nil if the sender pays.
    func pay(_ amount: UInt256, from sender: AccountKey, to receiver: Address, feePayer: AccountKey?) async throws {
        guard !(tokens + [.zero, address]).contains(receiver) else {
            throw TestnetError.operation("cannot pay \(receiver)", reason: "nobody could spend the coins there")
        }
        try await require(amount, of: address, "RSV", at: sender.address, "the sender")
        let call = ContractCall(ReserveABI.transfer, (receiver, amount), to: address)
        guard let feePayer else { return try await send(call, from: sender) }
        let transaction = try await sponsored(call, from: sender, by: feePayer)
        try await chain.submit(transaction)
        var (notice, end) = (WaitNotice(chain), ContinuousClock.now + ChainClient.inclusionTimeout)
        while .now < end, !Task.isCancelled {
            if let receipt = try await chain.receipt(of: transaction.hash) {
                guard receipt.succeeded else {
                    Submissions.retract(transaction.hash.hex)
                    throw TestnetError.operation(
                        "the transfer has reverted", reason: "see transaction \(transaction.hash)")
                }
                return
            }
            await notice.waitForChange()
        }
        throw TestnetError.operation("\(transaction.hash) is still pending", reason: "a later block may include it")
    }
}
