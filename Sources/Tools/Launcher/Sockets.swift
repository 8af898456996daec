internal import Platform
internal import Synchronization

extension System {
    private static let (stream, datagram): (Int32, Int32) = (Syscall.streamSocket, Syscall.datagramSocket)

    /// Why no TCP server could listen at `host`:`port` now, by the system's number; nil if one could, or if `host` is
    /// no address: whoever listens there will say so.
    static func bindFailure(host: String, port: Int) -> Int32? {
        guard let (socket, failure) = boundSocket(of: stream, host: host, port: port) else { return nil }
        if socket >= 0 { close(socket) }
        return failure
    }

    /// Takes `port` for datagrams until this process ends, and answers whether nobody had it. Networks need none: it
    /// is a sign for other launchers, which the system removes.
    static func claim(port: Int) -> Bool {
        guard let (socket, failure) = boundSocket(of: datagram, host: Ports.host, port: port) else { return false }
        if failure != nil, socket >= 0 { close(socket) }
        if failure == nil { claims.withLock { $0[port] = socket } }
        return failure == nil
    }

    /// The socket of each claimed port.
    private static let claims: Mutex<[Int: Int32]> = Mutex([:])

    /// Ends this process's claim on `port`, if it has one.
    static func release(port: Int) {
        if let socket = claims.withLock({ $0.removeValue(forKey: port) }) { close(socket) }
    }

    /// A socket that has `host`:`port`, or the system's number for why not; nil if `host` is no address.
    private static func boundSocket(
        of kind: Int32, host: String, port: Int
    ) -> (socket: Int32, failure: Int32?)? {
        var wanted = unsafe addrinfo()
        unsafe (wanted.ai_family, wanted.ai_socktype, wanted.ai_flags) = (AF_UNSPEC, kind, AI_PASSIVE)
        var found: UnsafeMutablePointer<addrinfo>?
        guard unsafe getaddrinfo(host, String(port), &wanted, &found) == 0, let first = unsafe found else { return nil }
        defer { unsafe freeaddrinfo(first) }
        let (family, address) = unsafe (first.pointee.ai_family, first.pointee.ai_addr)
        let socket = socket(family, kind, 0)
        guard socket >= 0 else { return (socket, errno) }
        // As nodes do: where a connection has just ended, a server may listen again. Datagrams would share the port.
        var reuse: Int32 = kind == stream ? 1 : 0
        unsafe setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &reuse, socklen_t(MemoryLayout<Int32>.size))
        return (socket, unsafe bind(socket, address, first.pointee.ai_addrlen) == 0 ? nil : errno)
    }
}
