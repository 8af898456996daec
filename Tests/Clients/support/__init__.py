"""The code that the tests of several features share. The benchmarks and the soak test use some of it too."""
