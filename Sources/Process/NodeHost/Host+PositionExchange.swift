import Chain
import ChainClient
import Coordination
import JSON
import Logging
import NIOCore
import Node
import NodeAPI
import Primitives
import Waiting

/// Position requests that travel over the links between nodes (Sources/Node/Coordination/README.md). They cost a third
/// of a JSON-RPC call.
///
/// Only a response that ends the wait is sent, so after silence the coordinator asks by JSON-RPC.
struct PositionExchange {
    fileprivate static let timeout: Duration = .milliseconds(80)
    /// With more, the oldest is dropped.
    fileprivate static let heldRequestsMax: Int = 32

    /// A node responds only once it serves clients, as it does by JSON-RPC.
    var isOpen: Bool = false
    fileprivate var held: [(peer: PeerNumber, id: Int64, request: PositionRequest, expiry: Duration)] = []
    fileprivate var lastID: Int64 = 0
    /// This node's requests, each with its response once that has come.
    fileprivate var asked: [Int64: (peer: PeerNumber, report: PositionReport?)] = [:]
}

/// A request, or the report that responds to it.
private struct PositionMessage: JSONDocument {
    var id: Int64
    var request: PositionRequest?
    var report: PositionReport?

    static let format: JSONFormat<Self> = .object("PositionMessage", blank: Self(id: 0)) { fields in
        fields.required("id", \.id, .integer)
        fields.optional("request", \.request, PositionRequest.format)
        fields.optional("report", \.report, PositionReport.format)
    }
}

extension Host {
    /// Nil if the peer is not connected or is paused, or has not reached the position in time.
    func askOverLink(_ address: Address, _ request: PositionRequest, within timeout: Duration? = nil) async
        -> PositionReport?
    {
        // These frames must not change which frames an injected fault loses.
        guard !hasLinkFaults, let peer = node.peers.first(where: { $0.address == address && $0.hello != nil }) else {
            return nil
        }
        positionExchange.lastID += 1
        let id: Int64 = positionExchange.lastID
        positionExchange.asked[id] = (peer.number, nil)
        send(PositionMessage(id: id, request: request), to: peer.number)
        _ = await waitForRunningPeers(atMost: timeout ?? PositionExchange.timeout) {
            positionExchange.asked[id]?.report == nil ? [address] : []
        }
        return positionExchange.asked.removeValue(forKey: id)?.report
    }

    func receivePosition(_ bytes: Bytes, from peer: PeerNumber) {
        guard positionExchange.isOpen, !hasStopped else { return }
        do {
            let received: PositionMessage = try .init(json: JSONParser.parse(bytes))
            let id: Int64 = received.id
            if let request = received.request {
                if positionExchange.held.count == PositionExchange.heldRequestsMax {
                    positionExchange.held.removeFirst()
                }
                positionExchange.held.append((peer, id, request, uptime + PositionExchange.timeout))
                if !request.links.isEmpty { handle(.linksAwaited(request.links)) }
                answerPositionRequests()
            } else if positionExchange.asked[id]?.peer == peer {
                guard let report = received.report else { throw JSONMismatch("the report is missing") }
                positionExchange.asked[id]?.report = report
                changes.notify()
            }
        } catch {
            log.debug("a peer sent an invalid position message: \(error.readableDescription)")
        }
    }

    /// Responds to the held requests whose position this node has reached.
    func answerPositionRequests() {
        guard !positionExchange.held.isEmpty else { return }
        let (held, now) = (positionExchange.held, uptime)
        positionExchange.held = []
        for entry in held where now < entry.expiry && !hasLinkFaults && patience.trouble == nil {
            if case .behind = node.progress(towards: entry.request) {
                positionExchange.held.append(entry)
                continue
            }
            guard node.storedHeights(in: entry.request).isEmpty else { continue }
            let response: PositionMessage = .init(id: entry.id, report: currentReport(on: entry.request))
            let needed: Height = node.heightToServe(for: entry.request)
            let respond: @Sendable (isolated Host) -> Void = { [peer = entry.peer] in
                if $0.board.head >= needed { $0.send(response, to: peer) }
            }
            if board.head < node.tail.height { onceStored(respond) } else { respond(self) }
        }
    }

    private func send(_ message: PositionMessage, to peer: PeerNumber) {
        var writer: JSONWriter = JSONWriter()
        writer.value(message.json)
        let json: Bytes = Bytes(writer.finish().readableBytesView)
        if json.count <= Message.positionBytesMax { send(Message.position(json).encoded, to: [peer]) }
    }

    func openPositionExchange() { positionExchange.isOpen = true }
}
