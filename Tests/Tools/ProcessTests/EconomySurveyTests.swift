import EconomyContracts
import Primitives
import Testing

@testable import EconomyCommands

struct `The slashings in status` {
    @Test
    func `name a validator once for one offence, and again for a later one`() {
        let (proposer, signer) = (Address(truncating: UInt256(1)), Address(truncating: UInt256(2)))
        func conviction(of guilty: [Address], for height: Height) -> EconomyEvent {
            .convicted(finder: .zero, rule: "stateRoot", height: height, guilty: guilty, lost: 2, toFinder: 1)
        }
        let penalties = EconomySurvey.penalties(in: [
            (15, conviction(of: [proposer], for: 6)), (15, conviction(of: [proposer, signer], for: 6)),
            (50, conviction(of: [proposer, signer], for: 40)),
        ])
        #expect(penalties.map(\.guilty) == [[proposer], [signer], [proposer, signer]])
    }
}
