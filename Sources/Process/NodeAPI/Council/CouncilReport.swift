package import Chain
import Crypto
package import JSON
package import Primitives

/// The council and the committee of one height.
package struct CouncilReport: JSONDocument {
    package struct Member: JSONDocument {
        package var address: Address = .zero
        package var publicKey: Bytes = []
        package var rewardAddress: Address = .zero

        package static let format: JSONFormat<Self> = .object("CouncilMember", blank: .init()) { fields in
            fields.required("address", \.address, .address)
            fields.required("publicKey", \.publicKey, .data)
            fields.required("rewardAddress", \.rewardAddress, .address)
        }
    }

    package var height: Height = 0
    package var councilHash: Hash32 = .zero
    package var members: [Member] = []
    package var committee: [Address] = []
    package var committeeSize: Int?
    package var quorum: Int = 0
    package var faultTolerance: Int = 0

    package static let format: JSONFormat<Self> = .object("Council", blank: .init()) { fields in
        fields.required("height", \.height, .quantity)
        fields.required("councilHash", \.councilHash, .hash)
        fields.required("members", \.members, .array(Member.format))
        fields.required("committee", \.committee, .array(.address))
        fields.nullable("committeeSize", \.committeeSize, .quantity, "Null while the limit of the genesis applies.")
        fields.required("quorum", \.quorum, .quantity)
        fields.required("faultTolerance", \.faultTolerance, .quantity)
    }
}

extension CouncilReport {
    package init(_ council: Council, _ committee: Committee, at height: Height) {
        self.init(
            height: height, councilHash: council.hash, members: council.members.map(Member.init),
            committee: committee.members.map(\.address), committeeSize: council.committeeSize, quorum: committee.quorum,
            faultTolerance: committee.faultTolerance)
    }

    /// Checks the public keys, and that the members match the hash.
    package func council() throws(JSONMismatch) -> Council {
        let members: [CouncilMember] = try members.map { member throws(JSONMismatch) in
            guard let key = try? NodePublicKey(checking: member.publicKey) else {
                throw JSONMismatch("\(member.publicKey.hex) is not a validator's public key")
            }
            return CouncilMember(publicKey: key, rewardAddress: member.rewardAddress)
        }
        guard let council = try? Council(members, committeeSize: committeeSize), council.hash == councilHash else {
            throw JSONMismatch("the validators do not match the council hash \(councilHash)")
        }
        return council
    }
}

extension CouncilReport.Member {
    fileprivate init(_ member: CouncilMember) {
        self.init(address: member.address, publicKey: member.publicKey.bytes, rewardAddress: member.rewardAddress)
    }
}

package typealias ProposerReport = (height: Height, round: UInt64, proposer: CouncilMember)

extension JSONFormat<ProposerReport> {
    static let proposer: JSONFormat<ProposerReport> = .output("Proposer") { fields in
        fields.derived("height", .quantity) { $0.height }
        fields.derived("round", .quantity) { $0.round }
        fields.derived("proposer", CouncilReport.Member.format) { CouncilReport.Member($0.proposer) }
    }
}
