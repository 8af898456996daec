#include <stdlib.h>

// Defaults for a plain `swift test`, which a package has no other way to set. The user's variables take precedence.
__attribute__((constructor)) static void set_test_defaults(void) {
    // All modules share one process. If every test started at once, those with sockets and deadlines would wait for a
    // thread behind minutes of simulations.
    setenv("SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH", "2", 0);
    // A test that expects a crash must not spend seconds on a backtrace.
    setenv("SWIFT_BACKTRACE", "enable=no", 0);
}
