package import Primitives
import Synchronization

/// One wish of one connection.
package struct Subscription<Topic: Sendable>: Sendable {
    /// Random, so that nobody can guess another's.
    package let id: UInt256
    package let topic: Topic
    /// The `method` of its notifications: "eth_subscription".
    package let method: String
    /// The connection that it belongs to.
    package let subscriber: UInt64
}

/// What a connection does with its subscriptions, whatever their topics are.
package protocol SubscriptionRegistry: Sendable {
    /// Whether there was such a subscription of that connection.
    func remove(_ id: UInt256, of subscriber: UInt64) -> Bool

    func removeAll(of subscriber: UInt64)
}

/// Every subscription of the server.
package final class Subscriptions<Topic: Sendable>: SubscriptionRegistry {
    private let limits: RPCLimits
    /// In the order in which they were made.
    private let state = Mutex<[Subscription<Topic>]>([])

    package init(limits: RPCLimits) {
        self.limits = limits
    }

    package var all: [Subscription<Topic>] { state.withLock { $0 } }

    func add(_ topic: Topic, as method: String, for subscriber: UInt64) throws(RPCError) -> UInt256 {
        // 128 bits as geth gives them, and never with a leading zero.
        let id = UInt256(limbs: .random(in: .min ... .max), .random(in: 1 << 60 ... .max), 0, 0)
        let refusal: RPCError? = state.withLock { subscriptions in
            let own = subscriptions.count { $0.subscriber == subscriber }
            guard own < limits.subscriptionsPerConnectionMax else {
                return .tooManySubscriptions(limit: limits.subscriptionsPerConnectionMax, "this connection")
            }
            guard subscriptions.count < limits.subscriptionsMax else {
                return .tooManySubscriptions(limit: limits.subscriptionsMax, "this node")
            }
            subscriptions.append(Subscription(id: id, topic: topic, method: method, subscriber: subscriber))
            return nil
        }
        if let refusal { throw refusal }
        return id
    }

    package func remove(_ id: UInt256, of subscriber: UInt64) -> Bool {
        state.withLock { subscriptions in
            guard let index = subscriptions.firstIndex(where: { $0.id == id && $0.subscriber == subscriber })
            else { return false }
            subscriptions.remove(at: index)
            return true
        }
    }

    package func removeAll(of subscriber: UInt64) {
        state.withLock { $0.removeAll { $0.subscriber == subscriber } }
    }
}

/// The connection that a request came from: whose filters these are, and how a method talks back later.
package final class Caller: Sendable {
    /// The connection's number.
    package let connection: UInt64
    /// What the headers of the request, or of the WebSocket handshake, entitle it to.
    package let access: ClientAccess
    /// Whether a parser limit has kept the ids of the request from being read.
    let exceedsLimit: Atomic<Bool> = Atomic(false)
    private let policy: AccessPolicy
    /// nil where nobody can be talked back to: over HTTP.
    private let subscriptions: (any SubscriptionRegistry)?
    /// What the request has changed: nothing may be said of a subscription before its id has been told.
    private let changes = Mutex<(opened: [UInt256], closed: [UInt256])>(([], []))

    init(
        connection: UInt64, subscriptions: (any SubscriptionRegistry)?, access: ClientAccess, under policy: AccessPolicy
    ) {
        (self.access, self.policy) = (access, policy)
        (self.connection, self.subscriptions) = (connection, subscriptions)
    }

    /// A call may carry the token itself, because IPC and a browser's WebSocket have no headers.
    func access(withToken token: String?) -> ClientAccess {
        token.map { policy.access(presenting: Bytes($0.utf8)) } ?? access
    }

    package var canBeToldLater: Bool { subscriptions != nil }

    /// - Parameter registry: The one that the server was started with.
    package func subscribe<Topic>(
        to topic: Topic, as method: String, in registry: Subscriptions<Topic>
    ) throws(RPCError) -> UInt256 {
        guard canBeToldLater else { throw .notificationsUnsupported }
        let id = try registry.add(topic, as: method, for: connection)
        changes.withLock { $0.opened.append(id) }
        return id
    }

    package func unsubscribe(_ id: UInt256) throws(RPCError) {
        guard let subscriptions else { throw .notificationsUnsupported }
        guard subscriptions.remove(id, of: connection) else { throw .subscriptionNotFound }
        changes.withLock { $0.closed.append(id) }
    }

    var opened: [UInt256] { changes.withLock { $0.opened } }
    var closed: [UInt256] { changes.withLock { $0.closed } }
}

extension RPCError {
    static let notificationsUnsupported = RPCError(code: -32601, message: "notifications not supported")
    static let subscriptionNotFound = server("subscription not found")

    static func tooManySubscriptions(limit: Int, _ whose: String) -> RPCError {
        server("too many subscriptions: the limit is \(limit.grouped) for \(whose)")
    }

    package static func unknownSubscription(_ name: String, in namespace: String) -> RPCError {
        RPCError(
            code: -32601,
            message: "no \"\(name.prefix(echoedTextMax))\" subscription in \(namespace) namespace")
    }
}
