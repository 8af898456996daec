import Dispatch
import NIOCore
import NIOPosix
import Platform
import Primitives

/// One name lookup on a thread of its own.
///
/// NIO's resolver runs all lookups of a loop in turn, so one lost DNS packet would delay every peer for seconds.
struct HostLookup: Resolver, Sendable {
    let addresses: EventLoopFuture<[SocketAddress]>

    init(_ endpoint: Endpoint, on eventLoop: any EventLoop) {
        addresses = DispatchQueue(label: "lookup").asyncWithFuture(eventLoop: eventLoop) { try Self.resolve(endpoint) }
    }

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        addresses.map { $0.filter { $0.protocol == .inet } }
    }

    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        addresses.map { $0.filter { $0.protocol == .inet6 } }
    }

    /// `getaddrinfo` cannot be canceled.
    func cancelQueries() {}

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
