// scrypt (RFC 7914) as Dogecoin uses it: N = 1024, r = 1, p = 1, and a header as both password and salt.
// Its words are little-endian, as WebAssembly's are, so bytes and words need no conversion.
#pragma once

#include "sha256.h"

enum { HEADER_BYTES = 80, SCRYPT_ROWS = 1024 };

typedef union {
    uint32_t halves[2][16];
    uint64_t words[16];
    Hash quarters[4];
} ScryptRow;

static Sha256 hmac_start(const Hash *key, uint8_t mask) {
    uint8_t block[64];
    for (int i = 0; i < 64; i++) block[i] = (i < 32 ? key->bytes[i] : 0) ^ mask;
    Sha256 sha = SHA256_START;
    sha256_add(&sha, block, sizeof block);
    return sha;
}

// One block of PBKDF2 with a single iteration. They count from 1.
static Hash pbkdf2_block(const Hash *key, const void *salt, uint32_t length, uint8_t number) {
    Sha256 inner = hmac_start(key, 0x36), outer = hmac_start(key, 0x5c);
    sha256_add(&inner, salt, length);
    sha256_add(&inner, (uint8_t[]){0, 0, 0, number}, 4);
    Hash hash = sha256_end(&inner);
    sha256_add(&outer, &hash, sizeof hash);
    return sha256_end(&outer);
}

static inline void salsa_quarter(uint32_t x[16], int a, int b, int c, int d) {
    x[b] ^= __builtin_rotateleft32(x[a] + x[d], 7);
    x[c] ^= __builtin_rotateleft32(x[b] + x[a], 9);
    x[d] ^= __builtin_rotateleft32(x[c] + x[b], 13);
    x[a] ^= __builtin_rotateleft32(x[d] + x[c], 18);
}

// half = Salsa20/8(half ^ other). Unrolled, `x` lives in locals and costs no loads and stores.
static void salsa(uint32_t *restrict half, const uint32_t *restrict other) {
    uint32_t x[16];
#pragma unroll
    for (int i = 0; i < 16; i++) x[i] = half[i] ^= other[i];
    for (int round = 0; round < 8; round += 2) {
        salsa_quarter(x, 0, 4, 8, 12);
        salsa_quarter(x, 5, 9, 13, 1);
        salsa_quarter(x, 10, 14, 2, 6);
        salsa_quarter(x, 15, 3, 7, 11);
        salsa_quarter(x, 0, 1, 2, 3);
        salsa_quarter(x, 5, 6, 7, 4);
        salsa_quarter(x, 10, 11, 8, 9);
        salsa_quarter(x, 15, 12, 13, 14);
    }
#pragma unroll
    for (int i = 0; i < 16; i++) half[i] += x[i];
}

static void scrypt_mix(ScryptRow *row) {
    salsa(row->halves[0], row->halves[1]);
    salsa(row->halves[1], row->halves[0]);
}

static Hash scrypt(const uint8_t header[HEADER_BYTES]) {
    // Aligned, a row brings as little memory as possible into the witness of a dispute.
    static _Alignas(sizeof(ScryptRow)) ScryptRow rows[SCRYPT_ROWS];
    // HMAC hashes a key that is longer than a block.
    Hash key = sha256(header, HEADER_BYTES);
    ScryptRow row;
    for (int i = 0; i < 4; i++) row.quarters[i] = pbkdf2_block(&key, header, HEADER_BYTES, i + 1);
    for (int i = 0; i < SCRYPT_ROWS; i++) {
        rows[i] = row;
        scrypt_mix(&row);
    }
    for (int i = 0; i < SCRYPT_ROWS; i++) {
        const ScryptRow *drawn = &rows[row.halves[1][0] % SCRYPT_ROWS];
#pragma unroll
        for (int k = 0; k < 16; k++) row.words[k] ^= drawn->words[k];
        scrypt_mix(&row);
    }
    return pbkdf2_block(&key, &row, sizeof row, 1);
}
