internal import Primitives

/// Why the vote log cannot be used. Any of these stops the validator from voting.
public enum VoteLogError: DiskFailure, Hashable {
    /// Bytes that were once written whole have changed. Votes may be lost, so nothing is guessed.
    case damaged(path: String, offset: Int, reason: String)
    /// The log belongs to another chain or another validator.
    case otherOwner(path: String, expected: String, found: String)
    /// A newer program has written the log. Nothing in it was changed.
    case newerVersion(path: String)
    /// The file is no vote log at all.
    case notAVoteLog(path: String)
    /// Another process has the log open: two voters with one key would contradict each other.
    case inUse(path: String)
    /// No space is left. The record is not in the log, and the vote must not be sent.
    case diskFull(path: String)
    /// A record is larger than the log accepts.
    case recordTooLarge(bytes: Int, bytesMax: Int)
    /// The log would outgrow its limit; records of finalised heights were not discarded.
    case full(path: String, bytesMax: Int)
    /// A file operation failed.
    case file(FileError)

    public var description: String {
        switch self {
        case .damaged(let path, let offset, let reason):
            "\(path) is damaged at byte \(offset): \(reason). The validator cannot vote safely with it. Check the "
                + "disk, then move the file away: the node then does not vote until the block after its head is sealed."
        case .otherOwner(let path, let expected, let found):
            "\(path) is the vote log of another chain or validator: expected \(expected), found \(found). "
                + "Use the matching data directory. If this node has lost its chain and kept its votes, move the file "
                + "away: the node then does not vote until it has learned what it may have signed."
        case .notAVoteLog(let path):
            "\(path) is not a vote log. Move the file away: the node then does not vote until the block after its "
                + "head is sealed."
        case .newerVersion(let path):
            "\(path) was written by a newer version of this program. The file was not changed. Use the newer "
                + "program: the validator cannot vote safely without its vote log."
        case .inUse(let path):
            "\(path) is open in another process. Stop that node first: two nodes with one key would sign "
                + "conflicting votes."
        case .diskFull(let path):
            "the disk is full: \(path) cannot grow. Free some space."
        case .recordTooLarge(let bytes, let bytesMax):
            "a vote record of \(bytes.grouped) bytes exceeds the maximum of \(bytesMax.grouped)"
        case .full(let path, let bytesMax):
            "\(path) is full (\(bytesMax.grouped) bytes) and has no votes for finalized blocks to discard"
        case .file(let error):
            error.description
        }
    }

    public var mayPass: Bool {
        switch self {
        case .diskFull, .file: true
        default: false
        }
    }

    init(_ error: FileError) {
        self = error.isDiskFull ? .diskFull(path: error.path) : .file(error)
    }

    /// - Precondition: `error` is a `FileError` or already one of these.
    init(any error: any Error) {
        switch error {
        case let error as FileError: self.init(error)
        case let error as VoteLogError: self = error
        default: preconditionFailure("neither of a file nor of a log: \(error)")
        }
    }
}
