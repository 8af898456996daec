/// The entries that are known without a file: Solidity's errors, ERC-20, ERC-165, ERC-721, ERC-1155 and ERC-6093.
enum StandardABI {
    static let entries: [ABIEntry] = [
        entries(.function, functions), entries(.event, events), entries(.error, errors),
    ].flatMap { $0 }

    private static let functions = """
        name() string
        symbol() string
        decimals() uint8
        totalSupply() uint256
        balanceOf(address owner) uint256
        allowance(address owner, address spender) uint256
        transfer(address to, uint256 value) bool
        transferFrom(address from, address to, uint256 value) bool
        approve(address spender, uint256 value) bool
        supportsInterface(bytes4 interfaceId) bool
        ownerOf(uint256 tokenId) address
        tokenURI(uint256 tokenId) string
        getApproved(uint256 tokenId) address
        setApprovalForAll(address operator, bool approved)
        isApprovedForAll(address owner, address operator) bool
        safeTransferFrom(address from, address to, uint256 tokenId)
        safeTransferFrom(address from, address to, uint256 tokenId, bytes data)
        onERC721Received(address operator, address from, uint256 tokenId, bytes data) bytes4
        uri(uint256 id) string
        balanceOf(address owner, uint256 id) uint256
        balanceOfBatch(address[] owners, uint256[] ids) uint256[]
        safeTransferFrom(address from, address to, uint256 id, uint256 value, bytes data)
        safeBatchTransferFrom(address from, address to, uint256[] ids, uint256[] values, bytes data)
        onERC1155Received(address operator, address from, uint256 id, uint256 value, bytes data) bytes4
        onERC1155BatchReceived(address operator, address from, uint256[] ids, uint256[] values, bytes data) bytes4
        """

    private static let events = """
        Transfer(address indexed from, address indexed to, uint256 value)
        Approval(address indexed owner, address indexed spender, uint256 value)
        Transfer(address indexed from, address indexed to, uint256 indexed tokenId)
        Approval(address indexed owner, address indexed approved, uint256 indexed tokenId)
        ApprovalForAll(address indexed owner, address indexed operator, bool approved)
        TransferSingle(address indexed operator, address indexed from, address indexed to, uint256 id, uint256 value)
        TransferBatch(address indexed operator, address indexed from, address indexed to, uint256[] ids, \
        uint256[] values)
        URI(string value, uint256 indexed id)
        """

    private static let errors = """
        Error(string)
        Panic(uint256)
        ERC20InsufficientBalance(address sender, uint256 balance, uint256 needed)
        ERC20InsufficientAllowance(address spender, uint256 allowance, uint256 needed)
        ERC721NonexistentToken(uint256 tokenId)
        ERC721IncorrectOwner(address sender, uint256 tokenId, address owner)
        ERC721InsufficientApproval(address operator, uint256 tokenId)
        ERC1155InsufficientBalance(address sender, uint256 balance, uint256 needed, uint256 tokenId)
        ERC1155MissingApprovalForAll(address operator, address owner)
        """

    /// Each line is `name(inputs) outputs`.
    private static func entries(_ kind: ABIEntry.Kind, _ lines: String) -> [ABIEntry] {
        lines.split(separator: "\n").map { line in
            let parts = line.split(omittingEmptySubsequences: false) { $0 == "(" || $0 == ")" }
            return ABIEntry(kind: kind, name: String(parts[0]), inputs: fields(parts[1]), outputs: fields(parts[2]))
        }
    }

    private static func fields(_ list: Substring) -> [ABIEntry.Field] {
        list.split(separator: ",").map { field in
            let words = field.split(separator: " ").map { String($0) }
            return ABIEntry.Field(
                name: words.dropFirst().last ?? "", type: words[0], isIndexed: words.contains("indexed"))
        }
    }
}
