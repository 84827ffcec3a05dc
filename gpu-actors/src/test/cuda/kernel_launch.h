// One launch of a kernel whose source runs on the CPU. modules.cpp fills it in, and kernel_threads.h runs it.
#pragma once

#include <cstdint>

struct KernelLaunch {
    enum Failure { NONE, OUT_OF_BOUNDS, MISALIGNED, PARTIAL_SHUFFLE };

    void** parameters;
    uint64_t blocks;
    unsigned block_threads;
    // Only so many blocks run at each end of the grid.
    uint64_t end_blocks;
    // Selects the order of warps and lanes: forward, backward or scrambled, by its remainder of 3.
    long order;
    // Returns the readable address of a range of device memory, or null unless one allocation holds the range.
    char* (*values_of)(const char* start, long bytes);
    Failure failure;
};
