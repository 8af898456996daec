public import Chain
import Primitives
import SystemContracts
public import Validation

extension SampleChain {
    /// A development chain whose blocks may carry overrides.
    public static func withOverrides() throws -> SampleChain {
        try SampleChain(changingRules: { ($0.isForDevelopment, $0.features) = (true, [.overrides]) })
    }

    public func request(_ candidates: [SentTransaction] = [], overriding changes: [Override.Change]) -> BuildRequest {
        var request = request(candidates)
        request.overrides = changes.enumerated().map { Override(id: UInt64($0), $1) }
        let cheats = BlockCheats(request.overrides, after: head.extension.cheats, clockOffset: 0)
        request.beneficiary = cheats.coinbase ?? request.beneficiary
        return request
    }

    public func build(_ candidates: [SentTransaction] = [], overriding changes: [Override.Change]) throws
        -> ValidatedBlock
    {
        try Validation.build(request(candidates, overriding: changes), reading: ledger, on: spec)
    }
}
