package import JSON
import NIOCore
import Primitives

/// Produces notifications while a server runs.
package protocol NotificationSource: Sendable {
    func stop() async
}

/// The connections of a running server, for use from another thread than its event loop.
package struct NotificationSink: Sendable {
    let loop: any EventLoop
    let connections: NIOLoopBound<Connections>
}

// For a `RequestHandler`, which runs on the server's event loop.
extension NotificationSink {
    package func send<Topic>(_ result: JSONValue, for subscription: Subscription<Topic>) {
        var content: JSONWriter = JSONWriter()
        content.value(result)
        var writer: JSONWriter = JSONWriter()
        writer.notification(subscription, content.finish())
        connections.value[socket: subscription.subscriber]?.notify([
            Notification(subscription: subscription.id, text: writer.finish())
        ])
    }

    /// Closes a connection that has missed notifications, or drops it without a close frame.
    package func close(_ subscriber: UInt64, abruptly: Bool = false) {
        if abruptly {
            connections.value[socket: subscriber]?.disconnect()
        } else {
            connections.value.fail([subscriber])
        }
    }

    package func silence(_ subscriber: UInt64, for duration: Duration) {
        connections.value[socket: subscriber]?.silentUntil = .now() + TimeAmount(duration)
    }

    /// Nil if the connection has ended.
    package func isSilent(_ subscriber: UInt64) -> Bool? { connections.value[socket: subscriber]?.isSilent }
}

/// Notifications on their way, by connection.
package struct NotificationBatch {
    /// Bytes of notifications that are handed over at once.
    private static let bytesMax = 256 << 10

    private let sink: NotificationSink
    private var notifications: [UInt64: [Notification]] = [:]
    private var bytes = 0

    package init(to sink: NotificationSink) {
        self.sink = sink
    }

    /// Writes the result once, and a notification with it for each of `listeners`.
    package mutating func add<Topic, Failure>(
        _ listeners: [Subscription<Topic>], _ result: (inout JSONWriter) throws(Failure) -> Void
    ) throws(Failure) {
        guard !listeners.isEmpty else { return }
        var writer = JSONWriter()
        try result(&writer)
        let result = writer.finish()
        for listener in listeners {
            var writer = JSONWriter()
            writer.notification(listener, result)
            let notification = Notification(subscription: listener.id, text: writer.finish())
            notifications[listener.subscriber, default: []].append(notification)
            bytes += notification.text.readableBytes
            if bytes >= Self.bytesMax { handOver() }
        }
    }

    package mutating func handOver() {
        guard !notifications.isEmpty else { return }
        let piece = notifications
        (notifications, bytes) = ([:], 0)
        let connections = sink.connections
        // A loop that has ended takes nothing, and nobody is left to tell.
        try? sink.loop.submit { connections.value.deliver(piece) }.wait()
    }

    /// Ends the connections of `listeners`: they cannot be told what they asked for.
    package mutating func giveUp<Topic>(_ listeners: [Subscription<Topic>]) {
        handOver()
        let subscribers = Set(listeners.map(\.subscriber))
        let connections = sink.connections
        try? sink.loop.submit { connections.value.fail(subscribers) }.wait()
    }
}

/// One message of a subscription, ready to be sent.
struct Notification: Sendable {
    let subscription: UInt256
    let text: ByteBuffer
}

extension JSONWriter {
    fileprivate mutating func notification<Topic>(_ subscription: Subscription<Topic>, _ result: ByteBuffer) {
        object { writer in
            writer.name("jsonrpc")
            writer.string("2.0")
            writer.name("method")
            writer.string(subscription.method)
            writer.name("params")
            writer.object { writer in
                writer.name("subscription")
                writer.quantity(subscription.id)
                writer.name("result")
                writer.written(result)
            }
        }
    }
}
