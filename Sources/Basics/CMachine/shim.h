#include <stdbool.h>

#if defined(__x86_64__)
#include <cpuid.h>
#endif

/// Whether this is a processor of x86-64 with BMI1 and BMI2.
static inline bool firetower_has_bit_instructions(void) {
#if defined(__x86_64__)
    unsigned a, b, c, d;
    return __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & bit_BMI) && (b & bit_BMI2);
#else
    return false;
#endif
}
