import ABI
import Chain
import EVM
import NativeCalls
import Primitives

// The other half of the council's contract: votes on parameters of the chain.
extension CouncilVotes {
    static let votedToSet = ContractEvent<Address, String, [UInt256], UInt64, Bool>(
        "VotedToSet", .indexed("member"), .plain("name"), .plain("values"), .plain("height"), .plain("agrees"))
    static let parameterSet = ContractEvent<String, [UInt256], UInt64>(
        "ParameterSet", .plain("name"), .plain("values"), .plain("height"))

    func parameterFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(CouncilABI.voteToSet, body: voteToSet),
            SystemFunction(CouncilABI.parameter) {
                (call: inout SystemCall<State>, name: String, height: UInt64) throws(NativeFailure<State.Failure>) in
                let parameter = try parameter(named: name, &call)
                return try word(of: parameter, at: height, &call).map { parameter.values(of: $0) } ?? []
            },
        ]
    }

    private func parameter<State: StateReader>(
        named name: String, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> ChainParameter {
        let known = ChainParameter.all(under: rules)
        guard let parameter = known.first(where: { $0.name.utf8.elementsEqual(name.utf8) }) else {
            let names = known.map(\.name).joined(separator: ", ")
            throw call.reverted("there is no parameter of this name; there are \(names)")
        }
        return parameter
    }

    /// - Parameter height: The first one that goes by the values; zero for the one after the vote that decides.
    private func voteToSet<State: StateReader>(
        _ call: inout SystemCall<State>, name: String, values: [UInt256], height: Height, agrees: Bool
    ) throws(NativeFailure<State.Failure>) {
        let parameter = try parameter(named: name, &call)
        guard let word = parameter.word(of: values) else {
            throw call.reverted("\(parameter.name) is \(parameter.revertText)")
        }
        if rules.hasIsolatedMessages, !word.isZero, let reason = parameter.objection(under: rules) {
            throw call.reverted(reason)
        }
        let next = call.block.number &+ 1
        try call.require(height == 0 || height >= next, "height \(height) has passed: this is block \(next - 1)")
        // Where later heights have something else, the vote may be meant against that.
        let first = max(height, next)
        let decided = [
            try self.word(of: parameter, at: first, &call), try self.word(of: parameter, at: .max, &call),
        ]
        try call.require(decided != [word, word], "it was decided already that \(parameter.name) is that")
        // Nobody shall vote for what cannot come about.
        if agrees { try requireOrder(of: parameter, word, &call) }
        guard
            try vote(
                on: .set(parameter, to: word, from: height), agrees: agrees, among: try seats(&call), &call,
                noting: { (call, member) throws(NativeFailure<State.Failure>) in
                    try call.emit(Self.votedToSet, member, name, values, height, agrees)
                })
        else { return }
        // Members may have left since the others agreed: then also a vote against it decides.
        if !agrees { try requireOrder(of: parameter, word, &call) }
        try set(parameter, to: word, from: first, &call)
        try call.emit(Self.parameterSet, name, values, first)
    }

    /// The bounds of the base fee must leave room for one.
    private func requireOrder<State: StateReader>(
        of parameter: ChainParameter, _ word: UInt256, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        switch parameter {
        case .baseFeeMin:
            let other = try self.word(of: .baseFeeMax, at: .max, &call) ?? .max
            try call.require(word <= other, "the least base fee would be above the greatest, \(other)")
        case .baseFeeMax:
            let other = try self.word(of: .baseFeeMin, at: .max, &call) ?? 0
            try call.require(word >= other, "the greatest base fee would be below the least, \(other)")
        default: break
        }
    }

    /// What was decided for `first` and later heights gives way.
    private func set<State: StateReader>(
        _ parameter: ChainParameter, to word: UInt256, from first: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let terms = ParameterTerms(of: parameter)
        var count = try call.storage(terms.countSlot).asUInt64 ?? 0
        while count > 0, try call.storage(terms.firstSlot(ofTerm: count - 1)) >= UInt256(first) {
            count -= 1
            try call.setStorage(terms.firstSlot(ofTerm: count), to: 0)
            try call.setStorage(terms.wordSlot(ofTerm: count), to: 0)
        }
        try call.setStorage(terms.firstSlot(ofTerm: count), to: UInt256(first))
        try call.setStorage(terms.wordSlot(ofTerm: count), to: word)
        try call.setStorage(terms.countSlot, to: UInt256(count + 1))
        guard parameter.isInHeaders else { return }
        let change = try call.storage(CouncilSlots.change)
        if change.isZero || change > UInt256(first) { try call.setStorage(CouncilSlots.change, to: UInt256(first)) }
    }

    // MARK: What holds

    /// What `parameter` is at `height`, as decided by now; nil: as the genesis says.
    func word<State: StateReader>(
        of parameter: ChainParameter, at height: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt256? {
        try ParameterTerms(of: parameter).word(at: height) { (slot) throws(NativeFailure<State.Failure>) in
            try call.storage(slot)
        }
    }

    func gas<State: StateReader>(
        at height: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> GasTerms {
        GasTerms(
            gasLimit: try word(of: .gasLimit, at: height, &call)?.asUInt64,
            baseFeeMin: try word(of: .baseFeeMin, at: height, &call),
            baseFeeMax: try word(of: .baseFeeMax, at: height, &call))
    }

    /// The first height above `height` whose header tells of another decision; zero if there is none.
    func changeInHeaders<State: StateReader>(
        after height: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        var earliest = UInt256.zero
        for parameter in ChainParameter.allCases where parameter.isInHeaders {
            let terms = ParameterTerms(of: parameter)
            var index = try call.storage(terms.countSlot).asUInt64 ?? 0
            while index > 0 {
                index -= 1
                let first = try call.storage(terms.firstSlot(ofTerm: index))
                guard first > UInt256(height) else { break }
                if earliest.isZero || first < earliest { earliest = first }
            }
        }
        return earliest
    }
}

extension ChainParameter {
    /// Whether who has only headers must know of it.
    fileprivate var isInHeaders: Bool {
        switch self {
        case .gasLimit, .baseFeeMin, .baseFeeMax, .committeeSize: true
        default: false
        }
    }
}
