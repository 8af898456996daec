// Linked into the installed program (scripts/program.sh). Swift's Glibc module refers to hypotf, which got a new symbol
// version in glibc 2.35. Without this definition, that alone would keep the program from starting on glibc 2.34.
#include <math.h>

__attribute__((visibility("hidden"))) float hypotf(float x, float y) { return (float)hypotl(x, y); }
