extension Array where Element: Hashable {
    /// Without repetitions, in the order of first appearance.
    package var distinct: [Element] {
        var known: Set<Element> = []
        return filter { known.insert($0).inserted }
    }
}
