public import Chain
public import Primitives

/// What a ranger has found out about one sealed block.
public enum BlockVerdict: Sendable, Hashable {
    case valid
    /// Proven wrong; the hash names the fault proof.
    case invalid(fault: Hash32)
    /// The council has sealed two blocks here or below: neither is final. The hash names the fault proof.
    case forked(fault: Hash32)
    /// It lies above a block that was proven wrong, so its state cannot be known.
    case unknown
}

/// How far a ranger trusts the chain: its own validated head, and the sealed headers it follows beyond it.
public struct RangerState: Sendable {
    public var archive = VoteArchive()
    public var seals: RecentSeals
    public var desk: FaultDesk
    public var participation: ParticipationLog = .init()
    public var censorship: CensorshipWatch = .init()
    /// The lowest height at which the chain was proven wrong: nothing is trusted from there on.
    public private(set) var frozen: Standstill?
    /// The newest sealed block seen, validated or not.
    public private(set) var followed: CertifiedBlock?

    public init(desk: FaultDesk = FaultDesk(), seals: RecentSeals = RecentSeals()) {
        self.desk = desk
        self.seals = seals
    }

    /// Trusts nothing from the height of `standstill` on. The lowest height counts; at one height, the best proof.
    public mutating func freeze(_ standstill: Standstill) {
        if let frozen {
            guard standstill.height <= frozen.height else { return }
            if standstill.height == frozen.height {
                let isBetter = frozen.fault == .zero || standstill.guilty.count > frozen.guilty.count
                guard isBetter, standstill.fault != .zero else { return }
            }
        }
        frozen = standstill
    }

    /// A block is the head now.
    public mutating func sealed(_ block: SealedHeader, at now: Duration) {
        seals.add(block)
        participation.sealed(block.height, at: now, keepingFrom: seals.headers[seals.headers.startIndex].height)
    }

    /// A sealed block above the standstill, which nobody here has executed.
    public mutating func follow(_ block: CertifiedBlock, at now: Duration) {
        followed = block
        sealed(SealedHeader(block.block.header, hash: block.block.hash, certificate: block.certificate), at: now)
    }

    public func verdict(of height: Height, validatedHead: Height) -> BlockVerdict? {
        guard let frozen, height >= frozen.height else { return height <= validatedHead ? .valid : nil }
        if frozen.cause == .fork { return .forked(fault: frozen.fault) }
        return height == frozen.height ? .invalid(fault: frozen.fault) : .unknown
    }
}
