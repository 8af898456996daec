package import Incidents
package import JSON
import Primitives

extension HeightExplanation {
    package var json: JSONValue {
        [
            "height": .integer(height), "ending": .string(ending.rawValue), "committee": .texts(committee),
            "quorum": quorum.map { .integer($0) } ?? .null,
            "unavailable": .array(unavailable.map { ["node": .string($0.node), "reason": .string($0.reason)] }),
            "rounds": .array(rounds.map(\.json)), "proofs": .texts(proofs.map(\.id.hex)), "text": .texts(lines),
        ]
    }
}

extension HeightExplanation.Round {
    fileprivate var json: JSONValue {
        [
            "round": .integer(number), "proposer": .string(proposer), "recorded": .bool(isRecorded),
            "blocks": .texts(blocks.map(\.hex)),
            "rejections": .array(rejections.map { ["nodes": .texts($0.nodes), "reason": .string($0.reason)] }),
            "missingPrepares": .texts(missingPrepares), "missingCommits": .texts(missingCommits),
        ]
    }
}
