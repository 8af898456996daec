extension Array {
    /// The index of the first element that is not below the one looked for, in an ascending array.
    @inlinable
    public func partitionIndex(notBelow isBelow: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if isBelow(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
