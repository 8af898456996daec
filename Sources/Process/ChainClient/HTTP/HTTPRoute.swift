import NIOCore
import NIOHTTP1
import Primitives

/// The connections of one client, including those to which a provider redirects it. Used on one event loop.
final class HTTPRoute {
    private let address: RPCAddress
    private let options: RPCClientOptions
    private let loop: any EventLoop
    private let direct: HTTPConnections
    /// Oldest first.
    private var redirected: [(address: RPCAddress, connections: HTTPConnections)] = []
    /// Where permanent redirects have led. It is forgotten when a request fails.
    private var moved: RPCAddress?

    private static let redirectsMax: Int = 10
    private static let destinationsMax: Int = 128
    private static let (permanent, temporary): (Set<Int>, Set<Int>) = ([301, 308], [302, 307])

    init(_ address: RPCAddress, _ options: RPCClientOptions, on loop: any EventLoop) {
        (self.address, self.options, self.loop) = (address, options, loop)
        direct = HTTPConnections(address, options, on: loop)
    }

    func send(_ question: ServerQuestion, completion: @escaping (HTTPExchange.Outcome) -> Void) {
        guard address.isProvider, question.report == nil else { return direct.send(question, completion: completion) }
        send(question, to: moved ?? address, after: [], completion: completion)
    }

    func close() {
        direct.close()
        for (_, connections) in redirected { connections.close() }
    }

    /// - Parameter redirects: The statuses that have led here.
    private func send(
        _ question: ServerQuestion, to target: RPCAddress, after redirects: [Int],
        completion: @escaping (HTTPExchange.Outcome) -> Void
    ) {
        connections(to: target).send(question) { [self] outcome in
            let answer: ServerAnswer? = try? outcome.get()
            guard let answer, Self.permanent.contains(answer.status) || Self.temporary.contains(answer.status),
                let location = answer.head.headers.first(name: "Location")
            else {
                moved = answer?.isGood == true && redirects.allSatisfy(Self.permanent.contains) ? target : nil
                return completion(outcome)
            }
            do throws(RPCAddressError) {
                guard redirects.count < Self.redirectsMax else {
                    throw .badRedirect("more than \(Self.redirectsMax) times")
                }
                let next: RPCAddress = try target.redirected(to: location)
                send(question, to: next, after: redirects + [answer.status], completion: completion)
            } catch {
                moved = nil
                completion(.failure(.unreachable(address.endpoint, reason: error.description)))
            }
        }
    }

    private func connections(to target: RPCAddress) -> HTTPConnections {
        guard target != address else { return direct }
        if let known = redirected.first(where: { $0.address == target }) { return known.connections }
        if redirected.count == Self.destinationsMax { redirected.removeFirst().connections.close() }
        let opened: HTTPConnections = .init(target, options, on: loop)
        redirected.append((target, opened))
        return opened
    }
}
