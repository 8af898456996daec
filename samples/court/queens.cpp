// In how many ways n queens stand in peace on n × n squares. Input: n, one byte, up to 16. Output: four bytes, big-endian.
#include "court.h"

namespace {

// The squares of the next row, a bit for each.
struct Row {
    uint32_t free, attacked_from_left = 0, attacked_from_right = 0;

    Row after(uint32_t queen) const {
        return {free ^ queen, (attacked_from_left | queen) >> 1, (attacked_from_right | queen) << 1};
    }

    uint32_t ways() const {
        uint32_t count = free == 0;
        for (auto safe = free & ~(attacked_from_left | attacked_from_right); safe != 0; safe &= safe - 1) {
            count += after(safe & -safe).ways();
        }
        return count;
    }
};

}  // namespace

void run() {
    uint8_t size;
    court_input_read(&size, 0, sizeof size);
    if (size > 16) __builtin_trap();
    auto ways = __builtin_bswap32(Row{(1u << size) - 1}.ways());
    court_finish(&ways, sizeof ways);
}
