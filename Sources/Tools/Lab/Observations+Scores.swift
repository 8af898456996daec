public import Ranger

extension Observations {
    /// Takes a node's account of the validators.
    public mutating func tell(_ scores: [ValidatorScore], of node: String) {
        for entry in scores {
            for score in Expectation.Score.allCases {
                let (count, last): (Int, UInt64?) = entry.reading(of: score)
                tell(Score(node: node, at: now, score: score, about: entry.validator, count: UInt64(count), last: last))
            }
        }
    }
}

extension ValidatorScore {
    fileprivate func reading(of score: Expectation.Score) -> (count: Int, last: UInt64?) {
        switch score {
        case .missingSeals: (sealsMissed, lastSealMissed)
        case .unheard: (unheard, lastUnheard)
        case .missedProposals: (proposalsMissed, lastProposalMissed)
        case .censorship:
            observed.filter { $0.kind == .censorship }.reduce((0, nil)) { ($0.0 + $1.blocks, max($0.1 ?? 0, $1.last)) }
        }
    }
}
