// Whether a Dogecoin header has the work that it claims, mined alone or merged (docs/features/dogecoin.md).
// The rules are those of Dogecoin Core's main network that need no other block.
#include <stdbool.h>
#include <stddef.h>

#include "court.h"
#include "scrypt.h"

enum { CHAIN_ID = 0x62, MERGED_BIT = 0x100, CHAIN_BRANCH_MAX = 30, UNMARKED_OFFSET_MAX = 20 };
enum { PREVIOUS_AT = 4, MERKLE_ROOT_AT = 36, BITS_AT = 72 };

typedef enum {
    HOLDS,
    MALFORMED,
    MISSING_AUXPOW,
    WRONG_CHAIN,
    WRONG_COINBASE,
    WRONG_COMMITMENT,
    WRONG_SLOT,
    WRONG_TARGET,
    TOO_LITTLE_WORK,
} Verdict;

typedef struct {
    const uint8_t *start, *end;
} Span;

typedef struct {
    const Hash *siblings;
    uint32_t length, index;
} Branch;

// Shows that a block of another chain, the parent, was mined for this header too.
typedef struct {
    Hash coinbase;
    Span script;
    Branch coinbase_branch, chain_branch;
    const uint8_t *parent;
} Auxpow;

// Big-endian words, as contracts read them and explorers show hashes. Only the Merkle root stays as in the header,
// since contracts compare it with what SHA-256 gives. What was not reached is zero.
static struct {
    Hash verdict, hash, previous, merkle_root, target, work_hash;
} output;

_Noreturn static void conclude(Verdict verdict) {
    output.verdict.bytes[31] = verdict;
    court_finish(&output, sizeof output);
}

static void require(bool holds, Verdict otherwise) {
    if (!holds) conclude(otherwise);
}

// Bytes

static uint32_t word_at(const uint8_t *bytes) {
    return bytes[0] | bytes[1] << 8 | bytes[2] << 16 | (uint32_t)bytes[3] << 24;
}

static int compare(const uint8_t *left, const uint8_t *right, int length) {
    for (int i = 0; i < length; i++) {
        if (left[i] != right[i]) return left[i] - right[i];
    }
    return 0;
}

static const uint8_t *find(Span span, const uint8_t *wanted, int length) {
    for (; span.end - span.start >= length; span.start++) {
        if (compare(span.start, wanted, length) == 0) return span.start;
    }
    return NULL;
}

static Hash reversed(const uint8_t *bytes) {
    Hash hash;
    for (int i = 0; i < 32; i++) hash.bytes[i] = bytes[31 - i];
    return hash;
}

static Hash hash_again(Hash hash) {
    return sha256(&hash, sizeof hash);
}

// Reading

static const uint8_t *take(Span *rest, uint32_t length) {
    require(length <= (uint32_t)(rest->end - rest->start), MALFORMED);
    rest->start += length;
    return rest->start - length;
}

// A count in its shortest form. Those of five and nine bytes would count more than an input holds.
static uint32_t take_count(Span *rest) {
    uint8_t first = *take(rest, 1);
    if (first < 0xfd) return first;
    const uint8_t *bytes = take(rest, 2);
    uint32_t count = bytes[0] | bytes[1] << 8;
    require(first == 0xfd && count >= 0xfd, MALFORMED);
    return count;
}

static Span take_string(Span *rest) {
    const uint8_t *start = take(rest, take_count(rest));
    return (Span){start, rest->start};
}

// Returns how many there are.
static uint32_t take_inputs(Span *rest, Span *first_script) {
    uint32_t count = take_count(rest);
    require(count > 0, MALFORMED);
    for (uint32_t i = 0; i < count; i++) {
        take(rest, 36);  // the output that it spends
        Span script = take_string(rest);
        if (i == 0) *first_script = script;
        take(rest, 4);  // sequence
    }
    return count;
}

static void skip_outputs(Span *rest) {
    for (uint32_t left = take_count(rest); left > 0; left--) {
        take(rest, 8);  // amount
        take_string(rest);
    }
}

static void skip_witnesses(Span *rest, uint32_t inputs) {
    for (; inputs > 0; inputs--) {
        for (uint32_t left = take_count(rest); left > 0; left--) take_string(rest);
    }
}

// Returns the transaction's id. A parent chain may have witnesses (BIP 144), which the id leaves out.
static Hash take_transaction(Span *rest, Span *first_script) {
    Sha256 sha = SHA256_START;
    sha256_add(&sha, take(rest, 4), 4);  // version
    bool has_witnesses = rest->start < rest->end && *rest->start == 0;
    if (has_witnesses) require(take(rest, 2)[1] == 1, MALFORMED);
    const uint8_t *body = rest->start;
    uint32_t inputs = take_inputs(rest, first_script);
    skip_outputs(rest);
    sha256_add(&sha, body, rest->start - body);
    if (has_witnesses) skip_witnesses(rest, inputs);
    sha256_add(&sha, take(rest, 4), 4);  // lock time
    return hash_again(sha256_end(&sha));
}

static Branch take_branch(Span *rest) {
    uint32_t length = take_count(rest);
    const Hash *siblings = (const Hash *)take(rest, length * sizeof(Hash));
    return (Branch){siblings, length, word_at(take(rest, 4))};
}

static Auxpow take_auxpow(Span *rest) {
    require(rest->start < rest->end, MISSING_AUXPOW);
    Auxpow auxpow;
    auxpow.coinbase = take_transaction(rest, &auxpow.script);
    take(rest, sizeof(Hash));  // meant for the parent's hash, but Dogecoin Core never checks it
    auxpow.coinbase_branch = take_branch(rest);
    auxpow.chain_branch = take_branch(rest);
    auxpow.parent = take(rest, HEADER_BYTES);
    return auxpow;
}

// Rules

static Hash root_of(Hash leaf, Branch branch) {
    for (uint32_t level = 0; level < branch.length; level++, branch.index /= 2) {
        Hash pair[2] = {branch.siblings[level], branch.siblings[level]};
        pair[branch.index % 2] = leaf;
        leaf = hash_again(sha256(pair, sizeof pair));
    }
    return leaf;
}

// Returns what follows the root. It has only one place to stand, or the same work could serve two rival blocks.
static const uint8_t *find_commitment(Span script, Hash root) {
    static const uint8_t MARK[] = {0xfa, 0xbe, 'm', 'm'};
    const uint8_t *mark = find(script, MARK, sizeof MARK), *found = find(script, root.bytes, sizeof root);
    require(found && script.end - found >= 32 + 8, WRONG_COMMITMENT);
    if (mark) {
        require(found == mark + sizeof MARK, WRONG_COMMITMENT);
        require(!find((Span){found, script.end}, MARK, sizeof MARK), WRONG_COMMITMENT);
    } else {
        require(found - script.start <= UNMARKED_OFFSET_MAX, WRONG_COMMITMENT);
    }
    return found + sizeof root;
}

static uint32_t scramble(uint32_t number) {
    return number * 1103515245 + 12345;
}

static void check_auxpow(const Auxpow *auxpow, Hash hash) {
    require(word_at(auxpow->parent) >> 16 != CHAIN_ID, WRONG_CHAIN);
    require(auxpow->coinbase_branch.index == 0, WRONG_COINBASE);
    Hash transactions = root_of(auxpow->coinbase, auxpow->coinbase_branch);
    require(compare(transactions.bytes, auxpow->parent + MERKLE_ROOT_AT, sizeof(Hash)) == 0, WRONG_COINBASE);

    require(auxpow->chain_branch.length <= CHAIN_BRANCH_MAX, WRONG_COMMITMENT);
    Hash chains = root_of(hash, auxpow->chain_branch);
    const uint8_t *tail = find_commitment(auxpow->script, reversed(chains.bytes));
    uint32_t slots = word_at(tail), nonce = word_at(tail + 4);
    require(slots == 1u << auxpow->chain_branch.length, WRONG_COMMITMENT);
    require(auxpow->chain_branch.index == scramble(scramble(nonce) + CHAIN_ID) % slots, WRONG_SLOT);
}

// `bits` are the three leading bytes of a signed number, and its length. It must be positive and fit a word.
static Hash target_of(const uint8_t bits[4]) {
    Hash target = {0};
    bool is_zero = true;
    for (int i = 0; i < 3; i++) {
        int power = bits[3] - 3 + i;
        if (power < 0 || bits[i] == 0) continue;
        require(power < 32, WRONG_TARGET);
        target.bytes[31 - power] = bits[i];
        is_zero = false;
    }
    require(!is_zero && bits[2] < 0x80, WRONG_TARGET);
    return target;
}

static Span read_input(void) {
    static uint8_t input[COURT_INPUT_MAX];
    uint32_t size = court_input_size();
    court_input_read(input, 0, size);
    return (Span){input, input + size};
}

void run(void) {
    Span rest = read_input();
    const uint8_t *header = take(&rest, HEADER_BYTES);
    Hash hash = hash_again(sha256(header, HEADER_BYTES));
    output.hash = reversed(hash.bytes);
    output.previous = reversed(header + PREVIOUS_AT);
    output.merkle_root = *(const Hash *)(header + MERKLE_ROOT_AT);

    uint32_t version = word_at(header);
    bool is_merged = version & MERGED_BIT;
    Auxpow auxpow = is_merged ? take_auxpow(&rest) : (Auxpow){0};
    require(rest.start == rest.end, MALFORMED);
    output.work_hash = reversed(scrypt(is_merged ? auxpow.parent : header).bytes);

    // Versions 1 and 2 are older than chain ids.
    require(version == 1 || version == 2 || version >> 16 == CHAIN_ID, WRONG_CHAIN);
    if (is_merged) check_auxpow(&auxpow, hash);
    output.target = target_of(header + BITS_AT);
    require(compare(output.work_hash.bytes, output.target.bytes, sizeof(Hash)) <= 0, TOO_LITTLE_WORK);
    conclude(HOLDS);
}
