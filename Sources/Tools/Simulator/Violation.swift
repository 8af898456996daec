public import Chain
public import Primitives

extension Oracle {
    public enum Violation: Sendable, Hashable, CustomStringConvertible {
        /// Two blocks were sealed at one height, with no more liars than the council withstands.
        case disagreement(height: Height, blocks: [Hash32], by: String)
        /// A block was sealed that the rules forbid.
        case invalidBlock(height: Height, why: String)
        /// A block was sealed on one that is forgotten, so that its validity could not be checked.
        case unchecked(height: Height)
        /// A ranger trusts a block that the rules forbid, or has no proof of it.
        case unnoticed(height: Height, by: String)
        /// Provable misbehavior has reached an honest machine, and a ranger has no proof of it.
        case undetected(height: Height, by: String)
        /// A report blames an honest validator, or misses a lasting fault.
        case wrongVerdict(String)
        /// The votes that honest machines received convict too few of those who made a fork.
        case impunity(height: Height, convicted: [Address], wanted: Int)
        /// A ranger that could have known better has convicted too few of them.
        case unproven(height: Height, convicted: [Address], wanted: Int, by: String)
        /// An honest validator was shown at fault.
        case honestAccused(Address, rule: String, by: String)
        /// An honest node was treated as an abuser.
        case honestPenalised(Address, why: String, by: String)
        /// An honest validator signed what it must not.
        case badSignature(by: String, vote: Vote, why: String)
        /// An honest node gave up.
        case halted(machine: String, why: String)
        /// The calm network made no progress.
        case noProgress(machine: String, height: Height, wanted: Height)
        /// A transaction is in no block although an honest node had taken it.
        case lostTransaction(wallet: Int, nonce: UInt64, by: String, waitsAt: [String])
        /// An honest node lacks blobs that it must have, or retains too many.
        case wrongSidecars(machine: String, String)
        /// Somebody has more on two chains together than he had.
        case moneyMade(wallet: Int, peb: UInt256)
        /// He has less, though everything has come that was sent.
        case moneyLost(wallet: Int, peb: UInt256)
        /// A user's bridged tokens, on both chains and in transit, are not what it had.
        case wrongTokens(wallet: Int, expected: UInt256, found: UInt256)
        /// A service was paid another amount than its use entitles it to.
        case wrongServiceReward(String)
        case wrongRewardTokens(chain: UInt64, subject: String, expected: UInt256, found: UInt256)
        /// Letters between two chains have not come.
        case lettersWait(down: UInt64, up: UInt64)
        /// The balances of a chain do not add up to what was allocated, minted, burned and deposited.
        case wrongSupply(chain: UInt64, expected: UInt256, found: UInt256)
        /// A cross-chain message was skipped, repeated, or refunded wrongly.
        case messageMishandled(chain: UInt64, why: String)
        /// The checkpoint of an invalid block can no longer be refuted.
        case forgeryFinal(chain: UInt64, height: Height)
        /// A child has discarded a block that its parent holds to be final.
        case discardedFinal(chain: UInt64, height: Height)
        /// A validator was slashed without an offence, for one that a rollback has undone, or twice for one.
        case wronglySlashed(Address, height: Height)
        /// A validator keeps its stake after a proven fault.
        case unpunished(Address, height: Height)
        /// All health checks passed, but a test message that was sent then has not arrived.
        case falseHealth(String)
        /// The network has not recovered from its operations.
        case unrecovered(String)
        /// A node went back as somebody had decided whom it does not trust.
        case usurped(machine: String, height: Height)
        /// A node cannot read what it has written itself.
        case badDisk(machine: String, why: String)
        /// The court has upheld a false result although an honest challenger was running.
        case falseResult(task: UInt64)
        /// A move of an honest solver or challenger was refuted.
        case depositLost(move: UInt64, by: Address)
        /// A task or a dispute did not end.
        case courtStalled(String)
        /// An honest channel node has lost money, or the result of a payment is not what has happened.
        case channelLoss(String)
        /// A payment or a channel did not end, or a payment failed although it had a route.
        case channelStalled(String)
        /// An honest Plasma wallet has lost a coin or a bond, or has accepted a coin that is not its own.
        case coinLoss(String)
        /// A transfer or an exit did not end.
        case plasmaStalled(String)
        /// A forged block of a shard has become final, or an account's state is not what its receipts say.
        case shardLoss(String)
        /// What clients were told is not what has happened.
        case falseHistory(String)
        /// Too much happened: something is looping.
        case endless(steps: Int)

        /// The promise that was broken, in a word or two.
        public var law: Substring { description.prefix { $0 != ":" } }

        public var description: String {
            switch self {
            case .disagreement(let height, let blocks, let machine):
                "agreement: \(machine) sealed \(blocks[1].short) at height \(height), another node sealed \(blocks[0].short)"
            case .invalidBlock(let height, let why): "validity: block \(height): \(why)"
            case .unchecked(let height): "validity: block \(height) could not be checked"
            case .unnoticed(let height, let machine): "detection: \(machine) did not detect the invalid block \(height)"
            case .wrongVerdict(let reason): "verdicts: \(reason)"
            case .undetected(let height, let machine):
                "detection: \(machine) has no proof of the misbehavior at height \(height)"
            case .impunity(let height, let convicted, let wanted):
                "accountability: the votes at height \(height) convict \(convicted.count.counted("validator")), "
                    + "expected \(wanted)"
            case .unproven(let height, let convicted, let wanted, let machine):
                "accountability: \(machine) convicted \(convicted.count.counted("validator")) at height \(height), "
                    + "expected \(wanted)"
            case .honestAccused(let address, let rule, let machine):
                "false accusation: \(machine) has a proof of \(rule) against \(address.short)"
            case .honestPenalised(let address, let why, let machine):
                "false penalty: \(machine) penalised \(address.short): \(why)"
            case .badSignature(let machine, let vote, let why):
                "votes: \(machine) signed an invalid vote at height \(vote.height), round \(vote.round) "
                    + "(one of its \(vote.kind.plural)): \(why)"
            case .halted(let machine, let why): "honest node halted: \(machine): \(why)"
            case .noProgress(let machine, let height, let wanted):
                "liveness: \(machine) is at height \(height), expected \(wanted)"
            case .wrongSidecars(let machine, let problem): "blobs: \(machine) \(problem)"
            case .lostTransaction(let wallet, let nonce, let machine, let places):
                "transactions: nonce \(nonce) of wallet \(wallet) was accepted by \(machine) but never included; pending on "
                    + (places.isEmpty ? "no node" : places.joined(separator: ", "))
            case .usurped(let machine, let height):
                "trust: \(machine) accepted an unauthorized rollback to block \(height)"
            case .moneyMade(let wallet, let peb): "balances: wallet \(wallet) gained \(peb.formattedKLAY)"
            case .moneyLost(let wallet, let peb): "balances: wallet \(wallet) lost \(peb.formattedKLAY)"
            case .wrongTokens(let wallet, let expected, let found):
                "tokens: wallet \(wallet) has \(found), expected \(expected)"
            case .wrongRewardTokens(let chain, let subject, let expected, let found):
                "reward token of chain \(chain): expected \(expected) for \(subject), found \(found)"
            case .wrongServiceReward(let reason): "service rewards: \(reason)"
            case .lettersWait(let down, let up):
                "cross-chain messages: \(down.grouped) undelivered to the child chain, \(up.grouped) to the parent chain"
            case .wrongSupply(let chain, let expected, let found):
                "supply: chain \(chain) has \(found) peb, expected \(expected)"
            case .falseHistory(let what): "client history: \(what)"
            case .shardLoss(let what): "shards: \(what)"
            case .messageMishandled(let chain, let why): "exactly once: chain \(chain) \(why)"
            case .forgeryFinal(let chain, let height): "finality: invalid block \(height) of chain \(chain) is final"
            case .discardedFinal(let chain, let height): "finality: chain \(chain) has discarded final block \(height)"
            case .wronglySlashed(let validator, let height):
                "false slashing: \(validator.short) was slashed for height \(height)"
            case .unpunished(let validator, let height):
                "slashing: \(validator.short) keeps its stake after its fault at height \(height)"
            case .falseHealth(let reason): "health: the network was healthy, but \(reason)"
            case .unrecovered(let reason): "recovery: \(reason)"
            case .falseResult(let task): "court: the false result of task \(task) became final"
            case .depositLost(let move, let owner): "deposits: honest \(owner.short) lost its deposit on move \(move)"
            case .courtStalled(let reason): "court liveness: \(reason)"
            case .channelLoss(let reason): "channel safety: \(reason)"
            case .channelStalled(let reason): "channel liveness: \(reason)"
            case .coinLoss(let reason): "Plasma safety: \(reason)"
            case .plasmaStalled(let reason): "Plasma liveness: \(reason)"
            case .badDisk(let machine, let why): "disks: \(machine): \(why)"
            case .endless(let steps): "liveness: still busy after \(steps.counted("step"))"
            }
        }
    }
}
