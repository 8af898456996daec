// All that a program of the court may call, for C, C++ and Swift (docs/features/tasks.md).
#pragma once

#include <stdint.h>

#define COURT_INPUT_MAX 65536
#define COURT_OUTPUT_MAX 1024
#define COURT_IMPORT(name) __attribute__((import_module("court"), import_name(name)))

#ifdef __cplusplus
extern "C" {
#endif

COURT_IMPORT("input_size") uint32_t court_input_size(void);

// Traps where the bytes are not all within the input.
COURT_IMPORT("input_read") void court_input_read(void *destination, uint32_t offset, uint32_t length);

COURT_IMPORT("finish") __attribute__((noreturn)) void court_finish(const void *output, uint32_t length);

// The program defines this. To return from it is to finish without output.
void run(void);

#ifdef __cplusplus
}
#endif
