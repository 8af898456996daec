// How many primes are below a number. Both are four bytes, big-endian. Traps above 2^24.
#include "court.h"

static uint8_t is_composite[1 << 24];

void run(void) {
    uint32_t limit, count = 0;
    court_input_read(&limit, 0, sizeof limit);
    limit = __builtin_bswap32(limit);
    if (limit > sizeof is_composite) __builtin_trap();
    for (uint32_t number = 2; number < limit; number++) {
        if (is_composite[number]) continue;
        count++;
        for (uint32_t multiple = 2 * number; multiple < limit; multiple += number) is_composite[multiple] = 1;
    }
    count = __builtin_bswap32(count);
    court_finish(&count, sizeof count);
}
