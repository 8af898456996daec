public import ABI
public import Primitives

/// The functions and shared events of the Court contract at `SystemAddress.court`.
public enum CourtABI {
    public static let deploy = ABIMethod<(UInt8, Bytes), Hash32>.nonpayable(
        "deploy", "machine", "code", returns: "program")
    public static let claim = ABIMethod<(Hash32, Bytes, UInt64, UInt8, Bytes, [Hash32], UInt64, Address), UInt64>
        .payable(
            "claim", "program", "input", "steps", "status", "output", "checkpoints", "window", "owner", returns: "id")
    public static let refute = ABIMethod<(UInt64, UInt64, Bytes), Void>.nonpayable(
        "refute", "claim", "segment", "witness")
    public static let challenge = ABIMethod<(UInt64, UInt64, Hash32, UInt64), UInt64>.payable(
        "challenge", "claim", "segment", "statement", "parts", returns: "id")
    public static let report = ABIMethod<(UInt64, Hash32, [Hash32]), UInt64>.payable(
        "report", "challenge", "statement", "checkpoints", returns: "id")
    public static let settle = ABIMethod<(UInt64, Bytes), Void>.nonpayable("settle", "challenge", "witness")
    public static let finalize = ABIMethod<UInt64, Void>.nonpayable("finalize", "id")
    public static let replay = ABIMethod<(Hash32, Hash32, UInt64, Bytes), (Hash32, UInt64)>.view(
        "replay", "program", "pre", "steps", "witness", returns: "post", "used")
    public static let depositMin = ABIMethod<Void, UInt256>.view("depositMin", returns: "peb")
    public static let isProgram = ABIMethod<Hash32, Bool>.view("isProgram", "program", returns: "isDeployed")
    public static let program = ABIMethod<Hash32, (UInt8, Bytes)>.view("program", "program", returns: "machine", "code")
    public static let count = ABIMethod<Void, UInt64>.view("count", returns: "moves")
    public static let open = ABIMethod<UInt64, [UInt64]>.view("open", "first", returns: "ids")
    public static let verdict = ABIMethod<UInt64, UInt8>.view("verdict", "id", returns: "verdict")
    public static let move = ABIMethod<UInt64, (CourtMove, UInt8, Bool)>.view(
        "move", "id", returns: "move", "verdict", "takesReplies")
    public static let input = ABIMethod<UInt64, Bytes>.view("input", "id", returns: "input")

    public static let replayed = ContractEvent<UInt64, UInt64, Address, UInt64, UInt64>(
        "Replayed", .indexed("id"), .indexed("root"), .indexed("caller"), .plain("first"), .plain("steps"))

    /// Emitted when a move is upheld or falls, with what is paid and burned of its deposit.
    public static let verdictEvent = Court.decided
}
