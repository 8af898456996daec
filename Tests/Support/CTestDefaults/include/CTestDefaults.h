// SwiftPM requires a header. The module takes effect when it is linked into the tests.
