import Chain

// A socket write and the wake-up that it causes cost as much as a signature. So messages for which no peer usually
// waits travel with the next one for which it does (architecture.md D26).
extension Node {
    /// Whether the host may hold `message` briefly, to send it with a later one. It keeps the order of messages.
    public func mayBatch(_ message: Message, to number: PeerNumber) -> Bool {
        let isToValidator: Bool = table[number]?.isCouncil == true
        return switch message {
        // Rangers only archive votes. The seal of the block takes them along.
        case .votes: true
        case .vote: !isToValidator
        // The committee counts the commits itself, and rangers hear first from validators. The rest waits for it.
        case .sealed(let certificate): (isToValidator || isRanger) && !drawsCommittee(at: certificate.height)
        // The node that has decided on a rollback tells all its peers at once.
        case .decisions(_, let areAll): !areAll && !runState.announcesEra
        case .hello: true
        default: false
        }
    }
}
