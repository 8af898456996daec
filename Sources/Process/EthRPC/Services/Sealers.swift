public import Chain

/// The council and the committee that seal one height.
public struct Sealers: Sendable {
    public let council: Council
    public let committee: Committee

    public init(council: Council, committee: Committee) {
        (self.council, self.committee) = (council, committee)
    }
}
