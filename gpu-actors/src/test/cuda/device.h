// The state of the stand-in for a GPU, which its runtime, driver and cuBLAS share. See README.md.
#pragma once

#include <cuda_runtime_api.h>

#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <string>

#include "hooks.h"
#include "settings.h"

#define EXPORT extern "C" __attribute__((visibility("default")))

// Address ranges that do not overlap.
class Ranges {
public:
    void add(const void* start, size_t bytes);
    // The size of the range that began at start, or 0 if there was none.
    size_t remove(const void* start);
    // The size of the range that holds this address, or 0 if there is none.
    size_t size_around(const void* address) const;
    // Whether one range holds all of these bytes.
    bool holds(const void* start, size_t bytes = 1) const;
    bool overlaps(const void* start, size_t bytes) const;
    size_t bytes() const { return total; }

private:
    std::map<const char*, size_t> sizes;
    size_t total = 0;
};

struct Kernel {
    const char* name = "unregistered";
    long launches = 0;
    unsigned grid_x = 0;
    bool logged = false;
};

// A process's primary context on one device. It exists while it has references.
struct Context {
    int references = 0;
    // The locked file that keeps other processes off an exclusive device.
    int lock_file = -1;
};

struct Device {
    Settings settings = read_settings();
    Ranges allocated;
    size_t peak = 0;
    // Host memory that the driver has locked for the caller, and memory that libtorch has allocated locked.
    Ranges locked;
    Ranges staging;
    std::map<const void*, Kernel> kernels;
    std::map<std::string, double> counters;
    long launches = 0;
    cudaError_t fault = cudaSuccess;
    // When the queued matrix products end.
    std::chrono::steady_clock::time_point busy_until;
    std::map<int, Context> contexts;
    // The runtime takes one reference to the first device's context, and never releases it.
    bool runtime_has_context = false;

    // Fails if the device is exclusive and another process has a context on it.
    cudaError_t retain_context(int ordinal);
    cudaError_t release_context(int ordinal);
    size_t free_bytes() const;
    // Tells NVML how much memory this process has allocated.
    void publish_allocated() const;
    void launched(Kernel& kernel, unsigned grid_x);
    // Queues the time of a matrix product.
    void queue_product();
    // Reads the fault file, and returns the error that calls have to report from now on.
    cudaError_t poll_fault();
};

// Exclusive access to the process's one device, for the lifetime of this object.
class DeviceLock {
public:
    DeviceLock();
    Device* operator->() const;

private:
    std::lock_guard<std::mutex> guard;
};

// As with a real driver, a thread has a context only after it has used the runtime.
extern thread_local bool has_context;

// Gives the calling thread the first device's context, as the runtime does in every call that needs one.
cudaError_t use_context();

// The number of visible devices. The driver lists them all, but a process computes only on the first.
int device_count();
const char* error_text(int error);
