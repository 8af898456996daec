import Blobs
import Calls
import Chain
import DebugRPC
import EVM
import EthRPC
import Primitives
import RPCServer
import ToolProfiles
import Waiting

/// A chain that cheat codes can change and mine.
final class DevelopmentChain: ChainQueries {
    let chain: any ChainReader
    let blocks: BlockCache
    let profile: ChainProfile
    let cheatCodes: CheatCodeSettings
    let origin: (any OriginService)?
    let node: any NodeService
    let identity: NodeIdentity?
    let events: EventHub
    let rhythm: BlockRhythm?
    let sending: any TransactionSending
    let calls: any CallRunning
    let miningCalls: MiningCalls = .init()

    init(_ context: RPCContext) {
        (chain, blocks, profile, origin) = (context.chain, context.blocks, context.profile, context.origin)
        (node, identity, events, rhythm) = (context.node, context.identity, context.events, context.rhythm)
        (cheatCodes, sending, calls) = (context.cheatCodes, context, context)
    }

    /// Returns whether the head has reached `height` in time.
    func waitForHead(_ height: Height, atMost timeout: Duration) async -> Bool {
        await events.heads.wait(atMost: timeout) { chain.headHeight >= height }
    }
}

/// Checks, completes and sends transactions as the `eth_` methods do.
protocol TransactionSending: Sendable {
    var accounts: DevelopmentAccounts { get }
    var impersonation: Impersonation { get }
    var requestDialect: (any RequestDialect)? { get }
    func nextNonce(of address: Address) async throws(RPCError) -> UInt64
    func sender(of transaction: Transaction) throws(TransactionError) -> Address
    func envelope(of hash: Hash32) async throws(RPCError) -> Bytes?
    func transactionArgument(_ arguments: Arguments) throws(RPCError) -> CallArgument
    func filled(_ argument: CallArgument) async throws(RPCError) -> Transaction.Content
    func verifiedSidecar(of argument: CallArgument) throws(RPCError) -> BlobSidecar?
    func checkedSubmission(_ envelope: Bytes) throws(RPCError) -> CheckedSubmission
    func sendTransaction(_ arguments: Arguments) async throws(RPCError) -> Hash32
    func sendInTurn(as tool: ToolProfile, sidecar: BlobSidecar?, _ make: () async throws(RPCError) -> SentTransaction)
        async throws(RPCError) -> Hash32
}

/// Executes calls and sealed transactions without changing the chain.
protocol CallRunning: Sendable {
    var limits: RPCLimits { get }
    func run(_ request: CallRequest, at height: Height, supposing overrides: StateOverrides, block: BlockOverrides)
        throws(RPCError) -> CallRun
    func replay(_ block: LoadedBlock) throws(RPCError) -> BlockReplay
    func messageCalls(of found: SealedTransaction) throws(RPCError) -> RPCContext.MessageCalls
    func checkRequestsOfNextBlock() async throws(RPCError)
}

/// What the metadata reports besides the chain.
protocol NodeDescribing: ChainQueries {
    var clientVersion: String { get }
    func gasPrice(as tool: ToolProfile) throws(RPCError) -> UInt256
}

extension RPCContext: TransactionSending, CallRunning, NodeDescribing {}
