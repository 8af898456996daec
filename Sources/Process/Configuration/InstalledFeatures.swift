package import NativeCalls
internal import Synchronization

/// The chain features that this program has beyond the built-in ones.
///
/// The list is process-wide because it is a property of the executable, and the code that reads manifests and genesis
/// files is below the modules of the features. Pure modules never read it: they get the list as an argument.
package enum InstalledFeatures {
    private static let list = Mutex<[ChainFeature]>([])

    package static var all: [ChainFeature] { list.withLock { $0 } }

    /// Call this before reading a manifest or assembling a chain. A feature replaces an earlier one of the same name.
    package static func install(_ features: [ChainFeature]) {
        list.withLock { list in
            list.removeAll { old in features.contains { $0.name == old.name } }
            list += features
        }
    }
}
