// The stand-in's settings, which come from the environment. README.md lists the variables.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

// libtorch chooses attention kernels by capability and shared memory.
struct Card {
    // 89 for 8.9
    int capability;
    int multiprocessors;
    size_t shared_bytes;
    size_t memory_bytes;
};

struct Settings {
    Card card;
    // Device memory that another program holds.
    size_t foreign_bytes;
    // The newest CUDA version that the driver supports: 12060 for 12.6.
    int driver_version;
    bool computes;
    // The time for which each matrix product occupies the device.
    long product_microseconds;
    // Whether only one process at a time may have a context on a device.
    bool exclusive;
};

// Ends the process if a variable has an invalid value.
Settings read_settings();

std::vector<std::string> visible_devices();

// The memory that other programs hold on a device now. The file used-DEVICE overrides the settings.
size_t foreign_bytes_on(const std::string& device, const Settings& settings);

[[noreturn]] void stop_process(const std::string& reason);
