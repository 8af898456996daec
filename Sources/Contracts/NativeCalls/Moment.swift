package import Chain
import EVM
package import Primitives

/// A block of a chain, and the Unix second that it names.
package struct Moment: Hashable {
    package let height: Height
    package let time: UInt64

    package init(height: Height, time: UInt64) { (self.height, self.time) = (height, time) }

    /// Whether more than `count` blocks, and at least as many seconds, have gone by: blocks alone can come faster than anybody
    /// finds a fault.
    package func isOver(_ count: UInt64, at now: Moment) -> Bool {
        // The words may be those of another chain, whose council can lie: no sum of them is formed.
        now.height > height && now.height - height > count && now.time > time && now.time - time >= count
    }
}

extension Moment {
    package init(_ header: Header) { self.init(height: header.number, time: header.timestamp) }

    /// As it stands in a word of storage, whose lowest and highest 64 bits are for something else.
    package init(word: UInt256) {
        func part(_ shift: Int) -> UInt64 { ((word >> shift) & UInt256(UInt64.max)).asUInt64 ?? 0 }
        self.init(height: part(64), time: part(128))
    }

    package var word: UInt256 { UInt256(height) << 64 | UInt256(time) << 128 }
}

extension SystemCall {
    package var moment: Moment { Moment(height: block.number, time: block.timestamp) }
}
