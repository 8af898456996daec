import Accelerated
import Permutations
public import Primitives

/// Keccak-256 as Ethereum uses it: rate 136 bytes and the original padding byte 0x01, not SHA-3's 0x06.
public func keccak256(_ bytes: Bytes) -> Hash32 {
    unsafe bytes.withUnsafeBytes { unsafe keccak256($0) }
}

/// Keccak-256 of part of an array.
public func keccak256(_ bytes: ArraySlice<UInt8>) -> Hash32 {
    unsafe bytes.withUnsafeBytes { unsafe keccak256($0) }
}

/// Keccak-256 of a hash's 32 bytes: the key of a slot or of a hashed word in a secure trie.
public func keccak256(_ word: Hash32) -> Hash32 {
    var state = KeccakState<UInt64>()
    state.y0 = KeccakPlane(
        x0: word.word0.byteSwapped, x1: word.word1.byteSwapped, x2: word.word2.byteSwapped,
        x3: word.word3.byteSwapped, x4: paddingStart)
    state.y3.x1 = paddingEnd
    return state.digest()
}

/// Keccak-256 of two hashes in a row, 64 bytes: how a public key (x‖y) becomes an address.
public func keccak256(_ first: Hash32, _ second: Hash32) -> Hash32 {
    var state = KeccakState<UInt64>()
    state.y0 = KeccakPlane(
        x0: first.word0.byteSwapped, x1: first.word1.byteSwapped, x2: first.word2.byteSwapped,
        x3: first.word3.byteSwapped, x4: second.word0.byteSwapped)
    state.y1 = KeccakPlane(
        x0: second.word1.byteSwapped, x1: second.word2.byteSwapped, x2: second.word3.byteSwapped, x3: paddingStart)
    state.y3.x1 = paddingEnd
    return state.digest()
}

/// Keccak-256 of an address's 20 bytes: the key of an account in the secure trie.
public func keccak256(_ address: Address) -> Hash32 {
    var state = KeccakState<UInt64>()
    state.y0 = KeccakPlane(
        x0: address.word0.byteSwapped, x1: address.word1.byteSwapped,
        x2: UInt64(address.word2.byteSwapped) | paddingStart << 32)
    state.y3.x1 = paddingEnd
    return state.digest()
}

/// Keccak-256 of raw memory.
public func keccak256(_ bytes: UnsafeRawBufferPointer) -> Hash32 {
    var state = KeccakState<UInt64>()
    for block in 0..<blockCount(of: bytes.count) {
        unsafe state.absorb(block, of: bytes)
        state.permute()
    }
    return state.output()
}

/// Keccak-256 of several parts of `bytes`, appended to `digests` in their order. Where the processor can, four are hashed at
/// once: that pays most with parts of like length.
public func keccak256(_ parts: [Range<Int>], of bytes: Bytes, into digests: inout [Hash32]) {
    var rest = parts[...]
    while InstructionSet.hasAVX2, rest.count > 1 {
        let four = rest.prefix(4)
        rest = rest.dropFirst(4)
        unsafe bytes.withUnsafeBytes { unsafe hashAtOnce(four, of: $0, into: &digests) }
    }
    for part in rest { digests.append(keccak256(bytes[part])) }
}

/// - Parameter parts: At most four.
private func hashAtOnce(_ parts: ArraySlice<Range<Int>>, of bytes: UnsafeRawBufferPointer, into digests: inout [Hash32])
{
    var states = KeccakState<FourWords>()
    let first = digests.count
    var blocksMax = 0
    for part in parts {
        precondition(part.lowerBound >= 0 && part.upperBound <= bytes.count, "a part lies within the bytes")
        blocksMax = max(blocksMax, blockCount(of: part.count))
        digests.append(.zero)
    }
    for block in 0..<blocksMax {
        for (place, part) in parts.enumerated() where block < blockCount(of: part.count) {
            unsafe states.absorb(block, of: UnsafeRawBufferPointer(rebasing: bytes[part]), at: place)
        }
        states.permuteAccelerated()
        for (place, part) in parts.enumerated() where block + 1 == blockCount(of: part.count) {
            digests[first + place] = states.output(at: place)
        }
    }
}

/// Bytes absorbed between two permutations: 1600 bits less twice the digest.
private let rateBytes = 136
/// The padding 10…01: its first bit follows the message, its last is the last bit of the rate (lane 16).
private let paddingStart: UInt64 = 1
private let paddingEnd: UInt64 = 1 << 63

/// With the padding, which takes at least a byte.
private func blockCount(of byteCount: Int) -> Int { byteCount / rateBytes + 1 }

extension KeccakState {
    /// How many states lie side by side.
    @inline(__always)
    private static var width: Int { MemoryLayout<Lane>.size / 8 }

    /// XORs one block of the padded `message` into the state at `place`.
    @inline(__always)
    fileprivate mutating func absorb(_ block: Int, of message: UnsafeRawBufferPointer, at place: Int = 0) {
        let start = block * rateBytes
        let count = min(message.count - start, rateBytes)
        unsafe withUnsafeMutableBytes(of: &self) { state in
            func add(_ word: UInt64, to lane: Int) {
                let offset = 8 &* (lane &* Self.width &+ place)
                let sum = unsafe state.load(fromByteOffset: offset, as: UInt64.self) ^ word
                unsafe state.storeBytes(of: sum, toByteOffset: offset, as: UInt64.self)
            }
            for lane in 0..<count / 8 {
                let word = unsafe message.loadUnaligned(fromByteOffset: start &+ 8 &* lane, as: UInt64.self)
                add(UInt64(littleEndian: word), to: lane)
            }
            guard count < rateBytes else { return }
            var last = paddingStart
            for index in (start + count / 8 * 8..<start + count).reversed() {
                last = unsafe last << 8 | UInt64(message[index])
            }
            add(last, to: count / 8)
            add(paddingEnd, to: rateBytes / 8 - 1)
        }
    }

    /// The first 32 bytes of the state at `place`.
    @inline(__always)
    fileprivate mutating func output(at place: Int = 0) -> Hash32 {
        unsafe withUnsafeMutableBytes(of: &self) { state in
            func word(_ lane: Int) -> UInt64 {
                unsafe state.load(fromByteOffset: 8 * (lane * Self.width + place), as: UInt64.self).byteSwapped
            }
            return Hash32(word(0), word(1), word(2), word(3))
        }
    }
}

extension KeccakState<UInt64> {
    @inline(__always)
    fileprivate mutating func permute() {
        if InstructionSet.hasAVX2 { permuteAccelerated() } else { permuteOnAnyProcessor() }
    }

    @inline(never)
    mutating func permuteOnAnyProcessor() { runRounds() }

    /// The last permutation, then the first 32 bytes of the state.
    @inline(__always)
    fileprivate mutating func digest() -> Hash32 {
        permute()
        return output()
    }
}
