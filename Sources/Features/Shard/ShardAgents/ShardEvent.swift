import ABI
import Chain
import ChainAccess
import ChildChainContracts
import Primitives
import ShardContracts
import Validation

/// A log by which the shards keep their books. Clients of the router do not see it.
enum ShardEvent {
    case sent(to: UInt8, ShardMessage)
    /// The kind is nil if the message was only passed on.
    case received(cause: Hash32, kind: ShardMessage.Kind?, failure: Bytes?)
    case accessed([Address])
    case placed(AccountPlacement.Change)
    case hidden

    init?(_ log: Log, under rules: ShardRules) {
        var number: UInt64 = 0
        if log.address == SystemAddress.mailbox {
            // The mailbox itself sends only what it returns, such as an order to move that has failed.
            guard log.topics.first == MailboxCall.sentTopic, log.topics[2] != UInt256(SystemAddress.mailbox).hash else {
                self = .hidden
                return
            }
            // A withdrawal to the root is the user's own business.
            guard let target = UInt256(log.topics[1]).asUInt64.flatMap(rules.number),
                let message = Letter(topics: log.topics, data: log.data, number: &number)
                    .flatMap({ try? ShardMessage($0) })
            else { return nil }
            self = .sent(to: target, message)
        } else if log.address != SystemAddress.shards {
            return nil
        } else if let (cause, kind, succeeded, output) = try? ShardABI.received.decode(
            topics: log.topics, data: log.data)
        {
            self = .received(cause: cause, kind: ShardMessage.Kind(rawValue: kind), failure: succeeded ? nil : output)
        } else if let accounts = try? ShardHooks.accessed.decode(topics: log.topics, data: log.data) {
            self = .accessed(accounts)
        } else if let (contract, owner) = try? ShardABI.created.decode(topics: log.topics, data: log.data) {
            self = .placed(.created(contract, owner: owner))
        } else if let (target, accounts) = try? ShardABI.departed.decode(topics: log.topics, data: log.data) {
            self = .placed(.departed(accounts, to: target))
        } else if let accounts = try? ShardABI.arrived.decode(topics: log.topics, data: log.data) {
            self = .placed(.arrived(accounts))
        } else {
            return nil
        }
    }
}
