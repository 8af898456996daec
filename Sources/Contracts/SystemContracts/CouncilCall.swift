public import Chain
public import Crypto
public import Primitives

/// What the members of a council decide together, as a call of its contract, at `SystemAddress.council`.
public enum CouncilDecision: Hashable, Sendable {
    case add(NodePublicKey, rewardAddress: Address)
    case remove(Address)
    /// Values of a parameter from a height on; zero: from the height after the vote that decides.
    case set(ChainParameter, [UInt256], from: Height)

    /// The input of a transaction by which a voter agrees, or takes that back.
    public func vote(agrees: Bool) -> Bytes {
        switch self {
        case .add(let key, let reward):
            encodedCall(
                "voteToAdd(bytes32,bytes32,address,bool)",
                [key.x.abiValue, key.y.abiValue, reward.abiValue, agrees.abiValue])
        case .remove(let node):
            encodedCall("voteToRemove(address,bool)", [node.abiValue, agrees.abiValue])
        case .set(let parameter, let values, let height):
            encodedCall(
                "voteToSet(string,uint256[],uint64,bool)",
                [parameter.name.abiValue, values.abiValue, height.abiValue, agrees.abiValue])
        }
    }

    /// Reads the input of such a transaction; nil where it is none.
    public init?(vote input: Bytes) {
        func read(_ signature: String, _ types: [ABIType]) -> [ABIValue]? {
            guard input.prefix(4).elementsEqual(abiSelector(of: signature).selectorBytes) else { return nil }
            return try? ABIValue.decode(input.dropFirst(4), as: types)
        }
        if let values = read("voteToRemove(address,bool)", [Address.abiType, Bool.abiType]) {
            guard let node = try? Address(abiValue: values[0]) else { return nil }
            self = .remove(node)
        } else if let values = read(
            "voteToAdd(bytes32,bytes32,address,bool)",
            [Hash32.abiType, Hash32.abiType, Address.abiType, Bool.abiType])
        {
            guard let x = try? Hash32(abiValue: values[0]), let y = try? Hash32(abiValue: values[1]),
                let key = try? NodePublicKey(checking: x.bytes + y.bytes),
                let reward = try? Address(abiValue: values[2])
            else { return nil }
            self = .add(key, rewardAddress: reward)
        } else if let values = read(
            "voteToSet(string,uint256[],uint64,bool)",
            [String.abiType, [UInt256].abiType, UInt64.abiType, Bool.abiType])
        {
            guard let name = try? String(abiValue: values[0]), let parameter = ChainParameter(name: name),
                let words = try? [UInt256](abiValue: values[1]), let height = try? Height(abiValue: values[2])
            else { return nil }
            self = .set(parameter, words, from: height)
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
    public static let countQuestion: Bytes = encodedCall("count()", [])

    /// The input of a call that asks for a member.
    ///
    /// - Parameter position: From 0, below the count.
    public static func question(_ position: UInt64) -> Bytes {
        encodedCall("member(uint64)", [.uint(UInt256(position))])
    }

    /// Reads the answer to `question`; nil where it is none.
    public init?(answer: Bytes) {
        let types = [Address.abiType, Address.abiType, Address.abiType]
        guard let values = try? ABIValue.decode(answer.prefix(96), as: types), values.count == 3,
            let node = try? Address(abiValue: values[0]), let reward = try? Address(abiValue: values[1]),
            let voter = try? Address(abiValue: values[2])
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
    public static let countQuestion: Bytes = encodedCall("motionCount()", [])

    /// The input of a call that asks for one.
    ///
    /// - Parameter position: From 0, below the count.
    public static func question(_ position: UInt64) -> Bytes { encodedCall("motion(uint64)", [position.abiValue]) }

    /// Reads the answer to `question`; nil where it is none.
    public init?(answer: Bytes) {
        guard let values = try? ABIValue.decode(answer[...], as: [Bytes.abiType, [Address].abiType]),
            let vote = try? Bytes(abiValue: values[0]), let decision = CouncilDecision(vote: vote),
            let agreeing = try? [Address](abiValue: values[1])
        else { return nil }
        (self.decision, self.agreeing) = (decision, agreeing)
    }
}

/// What a parameter of the chain is by votes.
public enum ParameterCall {
    /// The input of a call that asks for the values of `parameter` at `height`.
    public static func question(_ parameter: ChainParameter, at height: Height) -> Bytes {
        encodedCall("parameter(string,uint64)", [parameter.name.abiValue, height.abiValue])
    }

    /// The values in the answer; empty where the genesis says them, nil where it is no answer.
    public static func values(in answer: Bytes) -> [UInt256]? {
        (try? ABIValue.decode(answer[...], as: [[UInt256].abiType])).flatMap { try? [UInt256](abiValue: $0[0]) }
    }
}

/// The input of a call: the selector of `signature`, and `values`.
public func encodedCall(_ signature: String, _ values: [ABIValue]) -> Bytes {
    abiSelector(of: signature).selectorBytes + ABIValue.encode(values)
}
