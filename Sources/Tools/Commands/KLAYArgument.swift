import ArgumentParser
import Chain
package import Primitives

/// An amount on the command line: "500", "0.25".
package struct KLAYArgument: ExpressibleByArgument {
    package let peb: UInt256

    package init(_ peb: UInt256) { self.peb = peb }

    package init?(argument: String) {
        guard let peb = UInt256(typedKLAY: argument) else { return nil }
        self.peb = peb
    }

    package var defaultValueDescription: String { peb.formattedKLAY }
}
