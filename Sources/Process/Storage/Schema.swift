internal import Platform

/// How the chain lies in its file. `sqlite3 chain.sqlite .schema` prints these comments: they are the manual.
enum Schema {
    /// Raised whenever a table comes, goes or changes its meaning, together with a `Migration` that leads here.
    static let version = 8
    /// "FTWR", in the file's header: tells a chain from any other SQLite file.
    static let applicationID: Int32 = 0x4654_5752

    static let tables = """
        CREATE TABLE meta( -- Facts about this file.
            key TEXT PRIMARY KEY, -- schema_version, chain_id, genesis_hash, state_height, state_root, …
            value ANY NOT NULL
        ) STRICT, WITHOUT ROWID;

        CREATE TABLE blocks( -- Every validated block of the chain. Each is synced to disk before consensus on the next.
            height INTEGER PRIMARY KEY,
            hash BLOB NOT NULL, -- keccak256(header)
            timestamp_ms INTEGER NOT NULL, -- milliseconds since 1970
            transaction_count INTEGER NOT NULL,
            gas_used INTEGER NOT NULL,
            -- If the header's first byte is 0, the next three columns are deltas against meta.block_dictionary.
            header BLOB NOT NULL, -- RLP, as Ethereum encodes it
            extension BLOB NOT NULL, -- RLP; its keccak256 is the header's extraData
            certificate BLOB, -- RLP of the commit certificate: who sealed it; NULL for genesis
            crc INTEGER NOT NULL -- CRC-32C of certificate
        ) STRICT;
        \(blockHashes)

        CREATE TABLE bodies( -- The transactions of each block that has any.
            height INTEGER PRIMARY KEY,
            transactions BLOB NOT NULL, -- RLP list, as in Ethereum's block body
            crc INTEGER NOT NULL
        ) STRICT;

        CREATE TABLE receipts( -- What those transactions did, and who sent them.
            height INTEGER PRIMARY KEY,
            receipts BLOB NOT NULL, -- RLP list of [type, status, cumulative gas used, logs]; blooms are not stored
            senders BLOB NOT NULL, -- addresses of 20 bytes, concatenated: recovering them is slow
            crc INTEGER NOT NULL
        ) STRICT;

        -- From here to trie_nodes: the results of executing the blocks, as of block meta.state_height. Written several
        -- blocks at a time; blocks whose results are missing after a crash are re-executed. While meta.flush_height
        -- exists, the tables have a part of the results up to that block too.

        CREATE TABLE transactions( -- The location of each transaction.
            hash_prefix INTEGER NOT NULL, -- the first 8 bytes of its hash, as a signed integer
            height INTEGER NOT NULL,
            position INTEGER NOT NULL, -- in the block, from 0
            PRIMARY KEY (hash_prefix, height, position)
        ) STRICT, WITHOUT ROWID;

        CREATE TABLE "account_rows"( -- The latest state of each account. Query the view accounts instead.
            address BLOB PRIMARY KEY,
            nonce INTEGER NOT NULL,
            balance BLOB NOT NULL, -- peb, big-endian without leading zeros
            code_hash BLOB, -- NULL without code
            crc INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;

        \(slots)

        \(slotViews)

        CREATE TABLE code( -- Contract code by its keccak256.
            hash BLOB PRIMARY KEY,
            code BLOB NOT NULL
        ) STRICT;

        CREATE TABLE account_history( -- What each block changed: the account BEFORE it. The account at height h is
            -- the row with the lowest height above h, or else the row in accounts.
            height INTEGER NOT NULL,
            address BLOB NOT NULL,
            nonce INTEGER, -- NULL: there was no account
            balance BLOB,
            code_hash BLOB,
            crc INTEGER NOT NULL,
            PRIMARY KEY (height, address)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX account_history_by_address ON account_history(address, height);

        \(stateViews)

        CREATE TABLE "trie_rows"( -- The rows of trie_nodes that are not in account_trie_rows.
            owner BLOB NOT NULL, -- empty: the account trie; 0: the storage of block hashes (EIP-2935); else
                -- keccak256 of the address whose storage it is
            path BLOB NOT NULL, -- nibbles packed in bytes, then a byte with their number
            node BLOB NOT NULL, -- RLP or, if the first byte is 1, a bucket: all keys and values below the path
            PRIMARY KEY (owner, path)
        ) STRICT, WITHOUT ROWID;

        \(accountTrie)

        \(trieDeltas)

        \(trieCheckpoints)

        \(logHeights)

        \(addressTransactions)

        \(councils)

        \(eras)

        \(replay)

        CREATE TABLE faults( -- Fault proofs that this node has verified.
            id BLOB PRIMARY KEY, -- keccak256(proof)
            kind TEXT NOT NULL,
            rule TEXT NOT NULL,
            height INTEGER NOT NULL,
            round INTEGER,
            block BLOB NOT NULL,
            guilty BLOB NOT NULL, -- addresses of 20 bytes, concatenated
            expected TEXT NOT NULL,
            found TEXT NOT NULL,
            origin TEXT NOT NULL, -- where the proof came from
            first_seen_ms INTEGER NOT NULL, -- milliseconds since 1970
            proof BLOB NOT NULL -- RLP
        ) STRICT;
        CREATE INDEX faults_by_height ON faults(height);

        CREATE TABLE votes( -- Recent votes of validators, as seen by a ranger. Two conflicting votes of one validator
            -- convict it (consensus.md, E1 to E6). The signed data includes the genesis.
            height INTEGER NOT NULL,
            validator BLOB NOT NULL, -- address of 20 bytes
            round INTEGER NOT NULL, -- for a round change, the requested round
            kind TEXT NOT NULL, -- proposal, prepare, commit or roundChange
            block BLOB NOT NULL, -- the block voted for; for a round change, the prepared block, or zeros
            prepared_round INTEGER, -- for a round change that names a block: the round in which it was prepared
            content BLOB, -- for a proposal: keccak256 of the whole block
            justification BLOB, -- for a proposal after round 0: keccak256 of its justification
            signature BLOB NOT NULL, -- P-256, r and s of 32 bytes each
            PRIMARY KEY (height, validator, round, kind, signature)
        ) STRICT, WITHOUT ROWID;

        CREATE TABLE followed( -- Sealed blocks received after the node halted because of a fault.
            height INTEGER NOT NULL,
            hash BLOB NOT NULL,
            block BLOB NOT NULL, -- RLP of [block, certificate], as peers send it
            crc INTEGER NOT NULL,
            PRIMARY KEY (height, hash)
        ) STRICT;
        """

    /// Since version 8. A flush rewrites most pages that have values, so the long keys are on other pages.
    static let slots: String = """
        CREATE TABLE slots( -- A number for each storage slot that has a value or history.
            id INTEGER PRIMARY KEY,
            address BLOB NOT NULL,
            slot BLOB NOT NULL, -- big-endian without leading zeros, like values
            UNIQUE (address, slot)
        ) STRICT;

        CREATE TABLE slot_values( -- The latest values of slots; zero has no row. Query the view storage instead.
            id INTEGER PRIMARY KEY,
            value BLOB NOT NULL,
            crc INTEGER NOT NULL
        ) STRICT;

        CREATE TABLE slot_history( -- Query the view storage_history instead.
            height INTEGER NOT NULL,
            id INTEGER NOT NULL,
            value BLOB NOT NULL,
            crc INTEGER NOT NULL,
            PRIMARY KEY (height, id)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX slot_history_by_id ON slot_history(id, height);
        """

    /// Since version 8. Earlier versions have tables with these names and columns.
    static let slotViews: String = """
        CREATE VIEW storage_rows AS -- The latest storage slots of contracts. Query the view storage instead.
            SELECT address, slot, value, crc FROM slots JOIN slot_values USING (id);

        CREATE VIEW storage_history AS -- As account_history, for storage slots. An empty value is zero.
            SELECT height, address, slot, value, crc FROM slot_history JOIN slots USING (id);
        """

    /// Since version 6. With integer keys, SQLite reads and writes these rows a third faster.
    static let accountTrie: String = """
        CREATE TABLE account_trie_rows( -- The nodes of the account trie, down to a depth of ten nibbles.
            id INTEGER PRIMARY KEY, -- path, padded with zeros to six bytes
            path BLOB NOT NULL,
            node BLOB NOT NULL
        ) STRICT;

        CREATE VIEW trie_nodes AS -- The latest Merkle Patricia tries; nodes under 32 bytes are inlined.
            SELECT x'' AS owner, path, node FROM account_trie_rows UNION ALL SELECT owner, path, node FROM trie_rows;
        """

    /// Since version 6. They are for users, and hide a flush that is under way: for a key that it has reached, the first
    /// history row above `state_height` has the value.
    static let stateViews: String = """
        CREATE VIEW accounts AS -- Each account as of block meta.state_height.
            SELECT address, nonce, balance, code_hash, crc FROM account_rows AS this
            WHERE \(noFlush) OR NOT EXISTS (
                SELECT 1 FROM account_history WHERE address = this.address AND height > \(stateHeight))
            UNION ALL SELECT address, nonce, balance, code_hash, crc FROM account_history AS this
            WHERE height > \(stateHeight) AND nonce IS NOT NULL AND NOT EXISTS (
                SELECT 1 FROM account_history WHERE address = this.address AND height < this.height
                    AND height > \(stateHeight));

        CREATE VIEW storage AS -- Each storage slot that is not zero, as of block meta.state_height.
            SELECT address, slot, value, crc FROM storage_rows AS this
            WHERE \(noFlush) OR NOT EXISTS (
                SELECT 1 FROM storage_history WHERE address = this.address AND slot = this.slot
                    AND height > \(stateHeight))
            UNION ALL SELECT address, slot, value, crc FROM storage_history AS this
            WHERE height > \(stateHeight) AND value != x'' AND NOT EXISTS (
                SELECT 1 FROM storage_history WHERE address = this.address AND slot = this.slot AND height < this.height
                    AND height > \(stateHeight));
        """

    /// Today's names for the tables of versions 2 to 5.
    static let earlierStateTables: String = """
        CREATE TEMP VIEW account_rows AS SELECT * FROM accounts; CREATE TEMP VIEW storage_rows AS SELECT * FROM storage;
        CREATE TEMP VIEW trie_rows AS SELECT * FROM trie_nodes;
        """

    private static let stateHeight: String = "(SELECT value FROM meta WHERE key = 'state_height')"
    private static let noFlush: String = "NOT EXISTS (SELECT 1 FROM meta WHERE key = 'flush_height')"

    /// Since version 3; some files of version 2 have it.
    static let trieCheckpoints = """
        CREATE TABLE IF NOT EXISTS trie_checkpoints( -- The heights whose tries are in trie_nodes and trie_deltas.
            height INTEGER PRIMARY KEY,
            root BLOB NOT NULL -- of the account trie
        ) STRICT;
        """

    /// Since version 5.
    static let trieDeltas = """
        CREATE TABLE trie_deltas( -- The tries at past checkpoints: the nodes changed since the checkpoint before
            -- `height`. A node at checkpoint h is the row with the lowest height above h, or else the row in
            -- trie_nodes. Other heights follow from account_history and storage_history.
            segment INTEGER NOT NULL,
            owner BLOB NOT NULL,
            path BLOB NOT NULL,
            height INTEGER NOT NULL,
            node BLOB NOT NULL, -- as in trie_nodes; empty: none; first byte 0: a delta against the next version
            PRIMARY KEY (segment, owner, path, height)
        ) STRICT, WITHOUT ROWID;

        CREATE TABLE trie_segments( -- Consecutive ranges of heights in trie_deltas. Only the last one takes new rows.
            id INTEGER PRIMARY KEY,
            first INTEGER NOT NULL,
            last INTEGER NOT NULL,
            room INTEGER NOT NULL -- the number of rows that it still takes
        ) STRICT;
        """

    /// Since version 5.
    static let logHeights = """
        CREATE TABLE log_heights( -- The blocks that have logs, up to meta.state_height.
            address BLOB NOT NULL, -- the contract that emitted one; empty for any contract
            height INTEGER NOT NULL,
            PRIMARY KEY (address, height)
        ) STRICT, WITHOUT ROWID;
        """

    /// Since version 7.
    static let addressTransactions: String = """
        CREATE TABLE address_transactions( -- The transactions that involve each account, up to meta.state_height.
            segment INTEGER NOT NULL, -- the first height of a range of blocks; only the last range takes new rows
            address BLOB NOT NULL,
            height INTEGER NOT NULL,
            position INTEGER NOT NULL, -- in the block; -1: only a trace of the block tells which transactions
            nonce INTEGER, -- of the transaction, if the account has sent it
            is_creation INTEGER NOT NULL, -- 1 if it has created the account as a contract
            PRIMARY KEY (segment, address, height, position)
        ) STRICT, WITHOUT ROWID;
        """

    /// Since version 5.
    static let blockHashes = "CREATE INDEX block_hashes ON blocks(substr(hash, 1, 8));"

    /// Since version 3.
    static let councils = """
        CREATE TABLE councils( -- Every council after the genesis council. It seals the blocks after `height`, up to
            -- the height of the next row.
            height INTEGER PRIMARY KEY, -- the last block that the previous council sealed
            council BLOB NOT NULL, -- RLP list of [public key, reward address]
            crc INTEGER NOT NULL
        ) STRICT;
        """

    /// Since version 4.
    static let eras = """
        CREATE TABLE eras( -- Recovery records: one for each rollback.
            height INTEGER PRIMARY KEY, -- the last block that was kept
            decision BLOB NOT NULL, -- RLP of [[era, height, block, council, time, keeps transactions, prior era], seals]
            crc INTEGER NOT NULL
        ) STRICT;

        CREATE TABLE left_blocks( -- The most recent blocks discarded by rollbacks.
            number INTEGER PRIMARY KEY, -- sequence number
            height INTEGER NOT NULL,
            hash BLOB NOT NULL,
            block BLOB NOT NULL -- RLP of [block, certificate], as peers send it
        ) STRICT;

        CREATE TABLE rewinds( -- From these heights on, checkpoints are stored in trie_deltas with a height offset.
            height INTEGER PRIMARY KEY,
            lead INTEGER NOT NULL -- the offset
        ) STRICT;
        """

    /// Since version 7.
    static let replay: String = """
        CREATE TABLE replay( -- What the latest rollback has discarded and kept, and what has become of it.
            position INTEGER PRIMARY KEY, -- the order of the replay
            batch INTEGER NOT NULL, -- rows with one number are replayed in one block
            state TEXT NOT NULL, -- waiting, deferred, included or dropped; pending: it was in the pool
            is_override INTEGER NOT NULL, -- 1 for a cheat code, whose row is deleted once a block applies it
            hash BLOB NOT NULL, -- of the transaction; for a cheat code, its id
            content BLOB NOT NULL, -- the envelope, or the cheat code's RLP; empty once included
            traits INTEGER NOT NULL, -- the sum of 1: its recipient had code; 2: no client had sent it to this node;
                -- 4: it was below the base fee of its block
            code_hash BLOB, -- of the contract that it has paid
            height INTEGER, -- the block that included it, or after which it was dropped
            reason TEXT -- why it was dropped
        ) STRICT;
        CREATE INDEX replay_by_hash ON replay(hash);
        CREATE INDEX replay_by_state ON replay(state);
        """

    /// How the owning connection works.
    ///
    /// WAL: readers see a still moment while a block is written. FULL: a commit returns when it is on the medium, so
    /// a sealed block outlives the power, and no node has to ask what it once agreed on: votes of finalised
    /// heights can go at once. It costs one sync a block (of three or four, with those of the vote log). On macOS a plain
    /// sync leaves the bytes in the drive's cache; elsewhere `fullfsync` changes nothing.
    static let ownerPragmas = """
        PRAGMA journal_mode = WAL;
        PRAGMA synchronous = FULL;
        PRAGMA fullfsync = ON;
        PRAGMA checkpoint_fullfsync = ON;
        PRAGMA cache_size = -\(ownerCacheKiB);
        PRAGMA temp_store = MEMORY;
        PRAGMA cell_size_check = ON;
        PRAGMA secure_delete = OFF;
        PRAGMA wal_autocheckpoint = \(walPagesMax);
        PRAGMA journal_size_limit = \(walBytesKept);
        """

    /// A store that is deleted at exit survives a crash of its node without syncs, and need not survive more.
    static func ownerPragmas(for path: String) -> String {
        TemporaryDirectories.contain(path)
            ? "PRAGMA synchronous = OFF; \(ownerPragmas) PRAGMA synchronous = OFF;" : ownerPragmas
    }

    static let readerPragmas = """
        PRAGMA cache_size = -\(readerCacheKiB);
        PRAGMA temp_store = MEMORY;
        PRAGMA cell_size_check = ON;
        PRAGMA query_only = ON;
        """

    /// SQLite's own page cache, for the connection that writes.
    static let ownerCacheKiB = 6 << 10
    /// SQLite's own page cache, for each connection that reads.
    static let readerCacheKiB = 2 << 10
    /// The write-ahead log is copied into the file after a flush; at this many pages of 4 KiB also without one.
    /// Blocks wait for that copy, so it is kept small.
    static let walPagesMax = 2_048
    /// The write-ahead log is cut back to this size once it has been copied.
    static let walBytesKept = 32 << 20
}
