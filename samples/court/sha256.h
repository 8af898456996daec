// SHA-256 (FIPS 180-4) of less than 512 MiB, without a C library.
#pragma once

#include <stdint.h>

typedef struct {
    uint8_t bytes[32];
} Hash;

typedef struct {
    uint32_t state[8];
    uint8_t block[64];
    uint32_t length;
} Sha256;

// The fractions of the cube roots of the first 64 primes.
static const uint32_t SHA256_ROUNDS[64] = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};

// The fractions of the square roots of the first 8.
static const Sha256 SHA256_START = {.state = {
    0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
}};

static uint32_t rotate_right(uint32_t word, int bits) {
    return word >> bits | word << (32 - bits);
}

static void put_big_endian(uint8_t *bytes, uint32_t word) {
    for (int i = 0; i < 4; i++) bytes[i] = word >> (24 - 8 * i);
}

static void sha256_schedule(const uint8_t *block, uint32_t words[64]) {
    for (int i = 0; i < 16; i++, block += 4) {
        words[i] = (uint32_t)block[0] << 24 | block[1] << 16 | block[2] << 8 | block[3];
    }
    for (int i = 16; i < 64; i++) {
        uint32_t far = words[i - 15], near = words[i - 2];
        words[i] = words[i - 16] + (rotate_right(far, 7) ^ rotate_right(far, 18) ^ far >> 3)
            + words[i - 7] + (rotate_right(near, 17) ^ rotate_right(near, 19) ^ near >> 10);
    }
}

static void sha256_compress(Sha256 *sha) {
    uint32_t words[64], *s = sha->state;
    sha256_schedule(sha->block, words);
    uint32_t a = s[0], b = s[1], c = s[2], d = s[3], e = s[4], f = s[5], g = s[6], h = s[7];
    for (int i = 0; i < 64; i++) {
        uint32_t choice = (rotate_right(e, 6) ^ rotate_right(e, 11) ^ rotate_right(e, 25)) + (g ^ (e & (f ^ g)));
        uint32_t majority = (rotate_right(a, 2) ^ rotate_right(a, 13) ^ rotate_right(a, 22)) + ((a & b) | (c & (a | b)));
        uint32_t sum = h + choice + SHA256_ROUNDS[i] + words[i];
        h = g, g = f, f = e, e = d + sum, d = c, c = b, b = a, a = sum + majority;
    }
    s[0] += a, s[1] += b, s[2] += c, s[3] += d, s[4] += e, s[5] += f, s[6] += g, s[7] += h;
}

// Not inlined, since each byte of a module is paid for on chain.
__attribute__((noinline)) static void sha256_add(Sha256 *sha, const void *data, uint32_t length) {
    const uint8_t *next = data;
    while (length > 0) {
        uint32_t used = sha->length % 64, taken = length < 64 - used ? length : 64 - used;
        __builtin_memcpy(sha->block + used, next, taken);
        sha->length += taken, next += taken, length -= taken;
        if (used + taken == 64) sha256_compress(sha);
    }
}

__attribute__((noinline)) static Hash sha256_end(Sha256 *sha) {
    uint8_t padding[72] = {0x80};
    uint32_t length = 9 + (55 - sha->length) % 64;
    put_big_endian(padding + length - 4, sha->length * 8);
    sha256_add(sha, padding, length);
    Hash hash;
    for (int i = 0; i < 8; i++) put_big_endian(hash.bytes + 4 * i, sha->state[i]);
    return hash;
}

static Hash sha256(const void *data, uint32_t length) {
    Sha256 sha = SHA256_START;
    sha256_add(&sha, data, length);
    return sha256_end(&sha);
}
