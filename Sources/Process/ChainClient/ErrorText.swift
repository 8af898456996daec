internal import NIOCore
internal import NIOPosix
internal import Platform

extension Error {
    /// The error as text for people: its cause, and the file if there is one.
    ///
    /// Use it wherever the type of an error is not known. Interpolation prints most errors of Foundation, NIO and the
    /// standard library as Swift values. An error that has a description of its own keeps it.
    public var readableDescription: String { ErrorText.text(of: self, depth: 0) }
}

private enum ErrorText {
    /// Errors wrap other errors; causes that are nested deeper than this are left out.
    static let depthMax = 8

    static func text(of value: Any, depth: Int) -> String {
        guard depth < depthMax else { return "..." }
        switch value {
        case let error as CocoaError: return text(of: error, depth: depth)
        case let error as POSIXError: return systemReason(error.code.rawValue)
        case let error as IOError: return systemReason(error.errnoCode)
        case let error as NIOConnectionError:
            return error.connectionErrors.first.map { text(of: $0.error, depth: depth + 1) }
                ?? "cannot resolve the host name \(error.host)"
        case let error as ChannelError: return text(of: error)
        case let error as DecodingError: return text(of: error)
        case EncodingError.invalidValue(_, let context): return "cannot encode a value: \(context.debugDescription)"
        case is CancellationError: return "the operation was cancelled"
        case let duration as Duration: return duration.formattedTime
        default:
            let hasDescription = type(of: value) is any CustomStringConvertible.Type
            return hasDescription ? String(describing: value) : reflectedText(of: value, depth: depth)
        }
    }

    private static func text(of error: CocoaError, depth: Int) -> String {
        let cause = error.underlying.map { text(of: $0, depth: depth + 1) } ?? cause(of: error.code)
        let details: [String: Any] = error.details
        let (source, destination) = (details["NSSourceFilePathErrorKey"], details["NSDestinationFilePath"])
        if let source = source as? String, let destination = destination as? String {
            let isMove = (details["NSUserStringVariant"] as? [String])?.first == "Move"
            return "cannot \(isMove ? "move" : "copy") \(source) to \(destination): \(cause)"
        }
        return (error.filePath ?? error.url?.path).map { "\($0): \(cause)" } ?? cause
    }

    private static func cause(of code: CocoaError.Code) -> String {
        switch code {
        case .fileNoSuchFile, .fileReadNoSuchFile: systemReason(ENOENT)
        case .fileReadNoPermission, .fileWriteNoPermission: systemReason(EACCES)
        case .fileWriteFileExists: systemReason(EEXIST)
        case .fileWriteOutOfSpace: systemReason(ENOSPC)
        case .fileWriteVolumeReadOnly: systemReason(EROFS)
        case .fileReadTooLarge: systemReason(EFBIG)
        case .fileReadInvalidFileName, .fileWriteInvalidFileName: "invalid file name"
        case .fileReadCorruptFile, .fileReadInapplicableStringEncoding: "the file is not in the expected format"
        default: "the operation failed (Foundation error \(code.rawValue))"
        }
    }

    private static func text(of error: ChannelError) -> String {
        switch error {
        case .connectTimeout(let time):
            "the connection timed out after \(Duration.nanoseconds(time.nanoseconds).formattedTime)"
        case .ioOnClosedChannel, .alreadyClosed, .inputClosed, .outputClosed, .eof: "the connection was closed"
        default: "connection error: \(error)"
        }
    }

    private static func text(of error: DecodingError) -> String {
        func field(_ path: [any CodingKey]) -> String {
            let names = path.map { $0.intValue.map(String.init) ?? $0.stringValue }
            return names.isEmpty ? "the document" : "field \"\(names.joined(separator: "."))\""
        }
        return switch error {
        case .keyNotFound(let key, let context): "\(field(context.codingPath + [key])) is missing"
        case .valueNotFound(_, let context): "\(field(context.codingPath)) must not be null"
        case .typeMismatch(_, let context): "\(field(context.codingPath)) has the wrong type"
        case .dataCorrupted(let context): "\(field(context.codingPath)) is malformed: \(context.debugDescription)"
        @unknown default: "the document is malformed"
        }
    }

    /// For a value without a description: the name of its case or type in words, followed by what it contains.
    private static func reflectedText(of value: Any, depth: Int) -> String {
        let mirror = Mirror(reflecting: value)
        let parts = mirror.children.map { child in
            let text = text(of: child.value, depth: depth + 1)
            guard let label = child.label, !label.hasPrefix("."), mirror.displayStyle != .optional else { return text }
            return words(label) + (mirror.displayStyle == .enum ? ": " : " ") + text
        }
        let contents = parts.joined(separator: ", ")
        switch mirror.displayStyle {
        case .enum: return parts.isEmpty ? words(String(describing: value)) : contents
        case .optional: return parts.isEmpty ? "none" : contents
        case .tuple: return contents
        default:
            let name = words(String(String(describing: type(of: value)).prefix { $0 != "<" }))
            return parts.isEmpty ? name : "\(name): \(contents)"
        }
    }

    /// "tooManyConnections" becomes "too many connections".
    private static func words(_ identifier: String) -> String {
        var text = ""
        var previous: Character?
        for character in identifier {
            if character.isUppercase, previous?.isLowercase == true { text.append(" ") }
            text += character.lowercased()
            previous = character
        }
        return text
    }
}
