import ClientProfiles
import EthereumChain
import Primitives
import Seals

/// Blocks as geth exports them: their encodings, one behind the other; packed or not, in bytes or as hex in a text.
struct ChainFile {
    let name: String
    /// Those before `firstUnknown`.
    let blocks: [EthereumBlock]
    /// The first block whose rules are unknown. The file is not read beyond it.
    private(set) var firstUnknown: (height: Height, reason: UnknownRules)?

    /// - Throws: `.malformed` names the byte at which no whole block begins.
    init(_ name: String, under rules: EthereumRules) throws(ImportProblem) {
        self.name = name
        let content = try ImportedFile.content(of: name, limit: ImportLimits.chainBytesMax)
        var decoder = RLPDecoder(try ChainFile.binary(content, file: name))
        var blocks: [EthereumBlock] = []
        while !decoder.isAtEnd {
            firstUnknown = rules.unknownRules(ofBlock: decoder)
            if firstUnknown != nil { break }
            var start = decoder
            do throws(RLPError) {
                blocks.append(try EthereumBlock(from: &decoder))
            } catch {
                let position = start.position
                let reason = (try? start.skip()) == nil ? "the file is truncated" : "\(error)"
                throw .malformed(file: name, reason: "invalid block at byte \(position): \(reason)")
            }
        }
        self.blocks = blocks
    }

    init(_ name: String, _ blocks: [EthereumBlock]) { (self.name, self.blocks) = (name, blocks) }

    /// The same with the hashes that a permissioned network has for its blocks.
    func named(by seals: SealSettings?) throws(ImportProblem) -> ChainFile {
        guard let seals else { return self }
        var named: [EthereumBlock] = []
        for block in blocks {
            do throws(RLPError) {
                named.append(block.named(try seals.read(block.header).hash))
            } catch {
                throw .malformed(file: name, reason: "invalid seals in block \(block.header.number): \(error)")
            }
        }
        return ChainFile(name, named)
    }

    /// The list that is a block has a header of several bytes: no text begins so, nor does any byte-order mark.
    private static func binary(_ content: Bytes, file: String) throws(ImportProblem) -> Bytes {
        guard let first = content.first, !(0xf8...0xfd).contains(first) else { return content }
        let text = ImportedFile.text(content)
        var (bytes, high) = (Bytes(), UInt8?.none)
        bytes.reserveCapacity(text.count / 2)
        for (position, character) in text.enumerated() {
            if let digit = hexValue(character) {
                if let first = high { bytes.append(first << 4 | digit) }
                high = high == nil ? digit : nil
            } else if character | 0x20 == UInt8(ascii: "x"), high == 0 {
                high = nil
            } else if high != nil || !separators.contains(character) {
                throw .malformed(file: file, reason: "expected RLP-encoded blocks or hex digits at byte \(position)")
            }
        }
        guard high == nil else { throw .malformed(file: file, reason: "expected an even number of hex digits") }
        return bytes
    }

    /// What may stand between blocks in hex: white space, and what lists of them have in JSON.
    private static let separators = Bytes(" \t\r\n\",[]".utf8)
}

extension ChainFile {
    /// One chain out of several files in any order. They may overlap, and begin with the genesis, as geth's do.
    ///
    /// - Throws: Where a block is missing, or two have one number.
    static func chain(from genesis: EthereumBlock, _ files: [ChainFile]) throws(ImportProblem) -> [EthereumBlock] {
        var chain = [genesis]
        for file in files.sorted(by: { $0.firstHeight < $1.firstHeight }) {
            for block in file.blocks {
                let (height, next) = (block.header.number, Height(chain.count))
                guard height <= next else { throw .gap(file: file.name, expected: next, found: height) }
                guard height == next else {
                    let known = chain[Int(height)].hash
                    guard known == block.hash else {
                        throw .otherBlock(file: file.name, height: height, expected: known, found: block.hash)
                    }
                    continue
                }
                let parent = chain[chain.count - 1].hash
                guard block.header.parentHash == parent else {
                    throw .noParent(height: height, expected: parent, found: block.header.parentHash)
                }
                chain.append(block)
            }
        }
        return chain
    }

    private var firstHeight: Height { blocks.first?.header.number ?? 0 }
}
