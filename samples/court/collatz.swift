// Which start below a limit has the longest Collatz sequence. Both are four bytes, big-endian; 0 where there is none.

private func length(from start: UInt32) -> Int {
    var (number, length) = (UInt64(start), 1)
    while number != 1 {
        // A checked product of 64 bits would call __multi3, which nothing here defines.
        number = number.isMultiple(of: 2) ? number / 2 : number + number + number + 1
        length += 1
    }
    return length
}

@_cdecl("run")
public func findLongest() {
    var limit: UInt32 = 0
    court_input_read(&limit, 0, 4)
    let starts = stride(from: 1, to: UInt32(bigEndian: limit), by: 1)
    let longest = starts.lazy.map { (start: $0, length: length(from: $0)) }.max { $0.length < $1.length }
    var answer = (longest?.start ?? 0).bigEndian
    court_finish(&answer, 4)
}
