#include <stdbool.h>
#include <stdint.h>

#if defined(__GLIBC__)
#include <malloc.h>
#endif
#if defined(__x86_64__)
#include <cpuid.h>
#endif

/// Whether this is a processor of x86-64 with AVX2, BMI1 and BMI2, under a system that keeps its wide registers.
static inline bool firetower_has_avx2(void) {
#if defined(__x86_64__)
    const unsigned wanted = bit_AVX2 | bit_BMI | bit_BMI2;
    unsigned a, b, c, d;
    if (!__get_cpuid(1, &a, &b, &c, &d) || !(c & bit_OSXSAVE)) return false;
    __asm__ volatile("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
    return (a & 6) == 6 && __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & wanted) == wanted;
#else
    return false;
#endif
}

/// Whether the processor also has AVX-512 F and IFMA, under a system that saves their registers.
static inline bool firetower_has_ifma(void) {
#if defined(__x86_64__)
    const unsigned wanted = bit_AVX512F | bit_AVX512IFMA;
    unsigned a, b, c, d;
    if (!firetower_has_avx2()) return false;
    __asm__ volatile("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
    return (a & 0xe6) == 0xe6 && __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & wanted) == wanted;
#else
    return false;
#endif
}

/// Has glibc serve requests of up to so many bytes from its heaps, and keep as many when they are free. Nothing elsewhere.
static inline void firetower_keep_heap(int bytes) {
#if defined(__GLIBC__)
    // A value that it refuses leaves it as it was, which is slower and no worse.
    mallopt(M_MMAP_THRESHOLD, bytes);
    mallopt(M_TRIM_THRESHOLD, bytes);
#endif
}

/// Four words side by side. Swift's operators on these go word by word, and whether LLVM joins them again is luck.
typedef uint64_t firetower_words __attribute__((ext_vector_type(4)));

#define FIRETOWER_INLINE __attribute__((always_inline)) static inline

/// Does nothing, but the compiler has to suppose that it reads and changes what is at `place`.
FIRETOWER_INLINE void firetower_forget(void *place) { __asm__ volatile("" : : "r"(place) : "memory"); }

FIRETOWER_INLINE firetower_words firetower_xor(firetower_words a, firetower_words b) { return a ^ b; }
FIRETOWER_INLINE firetower_words firetower_and_not(firetower_words a, firetower_words b) { return a & ~b; }

/// Each word turned left by 1 to 63 bits.
FIRETOWER_INLINE firetower_words firetower_rotate(firetower_words a, uint64_t bits) { return a << bits | a >> (64 - bits); }

FIRETOWER_INLINE firetower_words firetower_and(firetower_words a, firetower_words b) { return a & b; }
FIRETOWER_INLINE firetower_words firetower_shift_left(firetower_words a, uint64_t bits) { return a << bits; }
FIRETOWER_INLINE firetower_words firetower_shift_right(firetower_words a, uint64_t bits) { return a >> bits; }

/// The 64-bit products of the low 32 bits of each word.
FIRETOWER_INLINE firetower_words firetower_multiply_32(firetower_words a, firetower_words b) {
    return (a & 0xffffffff) * (b & 0xffffffff);
}

/// Eight words side by side.
typedef uint64_t firetower_wide __attribute__((ext_vector_type(8)));

FIRETOWER_INLINE firetower_wide firetower_wide_xor(firetower_wide a, firetower_wide b) { return a ^ b; }
FIRETOWER_INLINE firetower_wide firetower_wide_and(firetower_wide a, firetower_wide b) { return a & b; }
FIRETOWER_INLINE firetower_wide firetower_wide_shift_left(firetower_wide a, uint64_t bits) { return a << bits; }
FIRETOWER_INLINE firetower_wide firetower_wide_shift_right(firetower_wide a, uint64_t bits) { return a >> bits; }

/// VPMADD52LUQ and VPMADD52HUQ. They trap in a module that is not compiled for AVX-512 IFMA.
#if defined(__AVX512IFMA__)
#define FIRETOWER_IFMA(name) __asm__(name " %2, %1, %0" : "+v"(sum) : "v"(a), "v"(b))
#else
#define FIRETOWER_IFMA(name) __builtin_trap()
#endif

FIRETOWER_INLINE firetower_wide firetower_add_low_52(firetower_wide sum, firetower_wide a, firetower_wide b) {
    FIRETOWER_IFMA("vpmadd52luq");
    return sum;
}

FIRETOWER_INLINE firetower_wide firetower_add_high_52(firetower_wide sum, firetower_wide a, firetower_wide b) {
    FIRETOWER_IFMA("vpmadd52huq");
    return sum;
}
