import ABI
public import Chain
public import Crypto
public import Primitives

/// What the members of a council decide together, as a call of its contract, at `SystemAddress.council`.
public enum CouncilDecision: Hashable, Sendable {
    case add(NodePublicKey, rewardAddress: Address)
    case remove(Address)
    /// Values of a parameter from a height on; zero: from the height after the vote that decides.
    case set(ChainParameter, [UInt256], from: Height)
    case partner(PartnerChange)

    /// The input of a transaction by which a voter agrees, or takes that back.
    public func vote(agrees: Bool) -> Bytes {
        switch self {
        case .add(let key, let reward):
            CouncilABI.voteToAdd.data((key.x, key.y, reward, agrees))
        case .remove(let node):
            CouncilABI.voteToRemove.data((node, agrees))
        case .set(let parameter, let values, let height):
            CouncilABI.voteToSet.data((parameter.name, values, height, agrees))
        case .partner(.add(let service, let payee)):
            CouncilABI.voteToAddPartner.data((service, payee, agrees))
        case .partner(.remove(let service)):
            CouncilABI.voteToRemovePartner.data((service, agrees))
        }
    }

    /// Reads the input of such a transaction; nil where it is none.
    public init?(vote input: Bytes) {
        if let (node, _) = CouncilABI.voteToRemove.arguments(ofCall: input) {
            self = .remove(node)
        } else if let (x, y, reward, _) = CouncilABI.voteToAdd.arguments(ofCall: input) {
            guard let key = try? NodePublicKey(checking: x.bytes + y.bytes) else { return nil }
            self = .add(key, rewardAddress: reward)
        } else if let (name, words, height, _) = CouncilABI.voteToSet.arguments(ofCall: input) {
            guard let parameter = ChainParameter(name: name) else { return nil }
            self = .set(parameter, words, from: height)
        } else if let (service, payee, _) = CouncilABI.voteToAddPartner.arguments(ofCall: input) {
            self = .partner(.add(service, payee: payee))
        } else if let (service, _) = CouncilABI.voteToRemovePartner.arguments(ofCall: input) {
            self = .partner(.remove(service))
        } else {
            return nil
        }
    }
}

/// One member as the council's contract tells of it.
public struct CouncilSeat: Hashable, Sendable {
    public let node: Address
    public let rewardAddress: Address
    /// The account that votes for it.
    public let voter: Address

    /// The input of a call that asks how many members there are; the answer is a number of 32 bytes.
    public static let countQuestion: Bytes = CouncilABI.count.data()

    /// The input of a call that asks for a member.
    ///
    /// - Parameter position: From 0, below the count.
    public static func question(_ position: UInt64) -> Bytes {
        CouncilABI.member.data(position)
    }

    /// Reads the answer to `question`; nil where it is none.
    public init?(answer: Bytes) {
        guard let (node, reward, voter, _, _) = try? CouncilABI.member.decode(answer)
        else { return nil }
        (self.node, rewardAddress, self.voter) = (node, reward, voter)
    }
}

/// Something that members vote on now, as the council's contract tells of it.
public struct OpenMotion: Hashable, Sendable {
    public let decision: CouncilDecision
    /// The members that agree.
    public let agreeing: [Address]

    /// The input of a call that asks how many there are; the answer is a number of 32 bytes.
    public static let countQuestion: Bytes = CouncilABI.motionCount.data()

    /// The input of a call that asks for one.
    ///
    /// - Parameter position: From 0, below the count.
    public static func question(_ position: UInt64) -> Bytes { CouncilABI.motion.data(position) }

    /// Reads the answer to `question`; nil where it is none.
    public init?(answer: Bytes) {
        guard let (vote, agreeing) = try? CouncilABI.motion.decode(answer), let decision = CouncilDecision(vote: vote)
        else { return nil }
        (self.decision, self.agreeing) = (decision, agreeing)
    }
}

/// What a parameter of the chain is by votes.
public enum ParameterCall {
    /// The input of a call that asks for the values of `parameter` at `height`.
    public static func question(_ parameter: ChainParameter, at height: Height) -> Bytes {
        CouncilABI.parameter.data((parameter.name, height))
    }

    /// The values in the answer; empty where the genesis says them, nil where it is no answer.
    public static func values(in answer: Bytes) -> [UInt256]? {
        try? CouncilABI.parameter.decode(answer)
    }
}
