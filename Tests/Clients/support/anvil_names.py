"""The options and methods of anvil and Hardhat that work. docs/reference/compatibility.md lists only the exceptions."""

# Without those that the manual lists as different.
OPTIONS: list[str] = [
    "--port", "--host", "--ipc", "--config-out", "--quiet", "--accounts", "--balance", "--fund-accounts", "--mnemonic",
    "--mnemonic-random", "--mnemonic-seed-unsafe", "--derivation-path", "--gas-price", "--chain-id", "--block-time",
    "--no-mining", "--mixed-mining", "--slots-in-an-epoch", "--auto-impersonate", "--gas-limit",
    "--enable-tx-gas-limit", "--disable-min-priority-fee", "--disable-default-create2-deployer", "--state",
    "--load-state", "--dump-state", "--state-interval", "--preserve-historical-states", "--fork-block-number",
    "--fork-header", "--fork-chain-id", "--fork-state-by-number", "--timeout", "--retries", "--fork-retry-backoff",
    "--no-storage-caching", "--no-fork-node-info", "--block-base-fee-per-gas", "--order",
    "--transaction-coalescing-window", "--allow-equal-timestamps", "--disable-pool-balance-checks",
]

_NAMES_BY_PREFIXES: dict[str, str] = {
    "web3_": "clientVersion sha3",
    "net_": "version listening",
    "personal_": "sign",
    "erigon_": "getHeaderByNumber",
    "txpool_": "status inspect content contentFrom",
    "eth_": """
        protocolVersion chainId networkId hashrate gasPrice baseFee maxPriorityFeePerGas blobBaseFee accounts
        requestAccounts blockNumber coinbase syncing config feeHistory getAccount getAccountInfo getBalance getStorageAt
        getStorageValues getCode getProof getTransactionCount getBlockByHash getBlockByNumber getHeaderByHash
        getHeaderByNumber getBlockTransactionCountByHash getBlockTransactionCountByNumber getUncleCountByBlockHash
        getUncleCountByBlockNumber getUncleByBlockHashAndIndex getUncleByBlockNumberAndIndex getBlockReceipts
        getBlockAccessList getBlockAccessListRaw getBlockAccessListByBlockHash getBlockAccessListByBlockNumber
        getTransactionByHash getTransactionByBlockHashAndIndex getTransactionByBlockNumberAndIndex
        getTransactionBySenderAndNonce getRawTransactionByHash getRawTransactionByBlockHashAndIndex
        getRawTransactionByBlockNumberAndIndex getTransactionReceipt pendingTransactions sign signTransaction
        signTypedData signTypedData_v4 fillTransaction sendTransaction sendTransactionSync sendUnsignedTransaction
        sendRawTransaction sendRawTransactionSync sendRawTransactionConditional resend call callMany callBundle
        simulateV1 createAccessList estimateGas getLogs newFilter newBlockFilter newPendingTransactionFilter
        getFilterChanges getFilterLogs uninstallFilter subscribe unsubscribe
    """,
    "debug_": """
        getRawTransaction getRawTransactions getRawReceipts getRawHeader getRawBlock traceTransaction traceCall
        traceBlock traceBlockByHash traceBlockByNumber executionWitness clearTxpool accountInfoAt codeByHash dbGet
        freeOSMemory getModifiedAccountsByNumber
    """,
    "trace_": """
        call transaction block filter get replayBlockTransactions replayTransaction callMany rawTransaction
        transactionOpcodeGas blockOpcodeGas
    """,
    "ots_": """
        getApiLevel getInternalOperations hasCode traceTransaction getTransactionError getBlockDetails
        getBlockDetailsByHash getBlockTransactions searchTransactionsBefore searchTransactionsAfter
        getTransactionBySenderAndNonce getContractCreator
    """,
    "anvil_ hardhat_": """
        impersonateAccount stopImpersonatingAccount autoImpersonateAccount getAutomine mine dropTransaction
        dropAllTransactions reset setBalance addBalance dealERC20 setCode setNonce setStorageAt setCoinbase
        setNextBlockBaseFeePerGas dumpState loadState metadata setLoggingEnabled
    """,
    "anvil_ evm_": """
        setAutomine setIntervalMining setTime snapshot revert increaseTime setNextBlockTimestamp setBlockGasLimit
        mine_detailed
    """,
    "anvil_": """
        getIntervalMining getMiningPaused setMiningPaused setPrevRandao getGenesisTime getBlobByHash
        getBlobsByTransactionHash setERC20Balance setERC20Allowance setNextBlockPrevRandao setChainId nodeInfo
        setBlockTimestampInterval removeBlockTimestampInterval removePoolTransactions reorg rollback enableTraces
        setRpcUrl getLastBlockWallTime impersonateSignature setNextBlockParentBeaconBlockRoot
    """,
    "evm_": "mine setAccountNonce",
    "tenderly_": "setBalance addBalance",
}
METHODS: set[str] = {
    prefix + name
    for prefixes, names in _NAMES_BY_PREFIXES.items()
    for prefix in prefixes.split()
    for name in names.split()
}
