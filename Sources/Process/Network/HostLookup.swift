import Dispatch
package import NIOCore
import NIOPosix
import Platform
package import Primitives
import Synchronization

/// One name lookup on a thread of its own.
///
/// NIO's resolver runs all lookups of a loop in turn, so one lost DNS packet would delay every peer for seconds.
package struct HostLookup: Resolver, Sendable {
    let addresses: EventLoopFuture<[SocketAddress]>

    init(_ endpoint: Endpoint, on eventLoop: any EventLoop) {
        addresses = DispatchQueue(label: "lookup").asyncWithFuture(eventLoop: eventLoop) { try Self.resolve(endpoint) }
    }

    package func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        addresses.map { $0.filter { $0.protocol == .inet } }
    }

    package func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        addresses.map { $0.filter { $0.protocol == .inet6 } }
    }

    /// `getaddrinfo` cannot be canceled.
    package func cancelQueries() {}

    private static func resolve(_ endpoint: Endpoint) throws(DisconnectReason) -> [SocketAddress] {
        var hints: addrinfo = unsafe .init()
        unsafe hints.ai_protocol = Int32(IPPROTO_TCP)
        var list: UnsafeMutablePointer<addrinfo>?
        let code: Int32 = unsafe getaddrinfo(endpoint.host, String(endpoint.port), &hints, &list)
        guard code == 0 else { throw .io(unsafe String(cString: gai_strerror(code))) }
        defer { unsafe freeaddrinfo(list) }
        var addresses: [SocketAddress] = []
        var next: UnsafeMutablePointer<addrinfo>? = unsafe list
        while let entry = unsafe next?.pointee, let address = unsafe UnsafeRawPointer(entry.ai_addr) {
            switch unsafe entry.ai_family {
            case AF_INET: addresses.append(.init(unsafe address.load(as: sockaddr_in.self), host: endpoint.host))
            case AF_INET6: addresses.append(.init(unsafe address.load(as: sockaddr_in6.self), host: endpoint.host))
            default: break
            }
            unsafe next = entry.ai_next
        }
        return addresses
    }
}

extension HostLookup {
    private static let running: Mutex<[Endpoint: EventLoopFuture<[SocketAddress]>]> = .init([:])

    /// Joins a lookup of the same endpoint that is still running, so that repeated requests block only one thread.
    package init(sharing endpoint: Endpoint, on eventLoop: any EventLoop) {
        addresses = Self.running.withLock { running in
            if let known = running[endpoint] { return known }
            // This loop outlives every caller's.
            let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()
            let started: EventLoopFuture<[SocketAddress]> = DispatchQueue(label: "lookup")
                .asyncWithFuture(eventLoop: loop) {
                    defer { Self.running.withLock { $0[endpoint] = nil } }
                    return try Self.resolve(endpoint)
                }
            running[endpoint] = started
            return started
        }.hop(to: eventLoop)
    }
}
