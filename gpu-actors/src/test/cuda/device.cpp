// The state of the stand-in, and the functions through which tests read and change it.
#include "device.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>

thread_local bool has_context = false;

namespace {

std::mutex device_mutex;
thread_local long thread_launches = 0;

// Never destroyed, because libtorch still calls the runtime while the process exits.
Device& only_device() {
    static Device* const only = new Device;
    return *only;
}

std::string file_in_folder(const std::string& name) {
    const char* folder = getenv("STAND_IN_FOLDER");
    return folder == nullptr ? "" : folder + ("/" + name);
}

std::string first_device_name() {
    const std::vector<std::string> names = visible_devices();
    return names.empty() ? "" : names[0];
}

}  // namespace

void Ranges::add(const void* start, size_t bytes) {
    sizes[static_cast<const char*>(start)] = bytes;
    total += bytes;
}

size_t Ranges::remove(const void* start) {
    auto range = sizes.extract(static_cast<const char*>(start));
    size_t bytes = range.empty() ? 0 : range.mapped();
    total -= bytes;
    return bytes;
}

size_t Ranges::size_around(const void* address) const {
    return holds(address) ? std::prev(sizes.upper_bound(static_cast<const char*>(address)))->second : 0;
}

bool Ranges::holds(const void* start, size_t bytes) const {
    auto first = static_cast<const char*>(start);
    auto next = sizes.upper_bound(first);
    return next != sizes.begin() && first + bytes <= std::prev(next)->first + std::prev(next)->second;
}

bool Ranges::overlaps(const void* start, size_t bytes) const {
    auto first = static_cast<const char*>(start);
    auto next = sizes.upper_bound(first);
    return holds(start) || (next != sizes.end() && next->first < first + bytes);
}

cudaError_t Device::retain_context(int ordinal) {
    Context& context = contexts[ordinal];
    if (settings.exclusive && context.references == 0) {
        const std::string path = file_in_folder("context-" + visible_devices().at(ordinal));
        context.lock_file = open(path.c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0666);
        if (context.lock_file < 0) {
            stop_process(path + " cannot be opened");
        }
        if (flock(context.lock_file, LOCK_EX | LOCK_NB) != 0) {
            close(context.lock_file);
            return cudaErrorDevicesUnavailable;
        }
    }
    context.references++;
    return cudaSuccess;
}

cudaError_t Device::release_context(int ordinal) {
    Context& context = contexts[ordinal];
    if (context.references == 0) {
        return cudaErrorDeviceUninitialized;
    }
    if (--context.references == 0 && settings.exclusive) {
        close(context.lock_file);
    }
    return cudaSuccess;
}

size_t Device::free_bytes() const {
    const size_t total = settings.card.memory_bytes;
    return total - std::min(total, foreign_bytes_on(first_device_name(), settings) + allocated.bytes());
}

void Device::publish_allocated() const {
    const std::string name = "allocated-" + first_device_name() + "-" + std::to_string(getpid());
    const std::string path = file_in_folder(name);
    if (!path.empty()) {
        const std::string next = file_in_folder("." + name);
        std::ofstream(next) << allocated.bytes() << '\n';
        std::rename(next.c_str(), path.c_str());
    }
}

void Device::launched(Kernel& kernel, unsigned grid_x) {
    launches++;
    thread_launches++;
    kernel.launches++;
    kernel.grid_x = grid_x;
    if (!kernel.logged) {
        kernel.logged = true;
        std::ofstream(file_in_folder("kernels-" + std::to_string(getpid())), std::ios::app) << kernel.name << '\n';
    }
}

void Device::queue_product() {
    const auto now = std::chrono::steady_clock::now();
    busy_until = std::max(now, busy_until) + std::chrono::microseconds(settings.product_microseconds);
}

cudaError_t Device::poll_fault() {
    const std::vector<std::string> names = visible_devices();
    const std::string path = names.empty() ? "" : file_in_folder("fault-" + names[0]);
    int error = 0;
    long after = 0;
    if (!path.empty()) {
        std::ifstream(path) >> error >> after;
    }
    // As on a real device, only a lack of memory can pass.
    if (fault == cudaSuccess || fault == cudaErrorMemoryAllocation) {
        fault = static_cast<cudaError_t>(launches >= after ? error : 0);
    }
    return fault;
}

DeviceLock::DeviceLock() : guard(device_mutex) {}

Device* DeviceLock::operator->() const {
    return &only_device();
}

cudaError_t use_context() {
    DeviceLock device;
    const cudaError_t error = device->runtime_has_context ? cudaSuccess : device->retain_context(0);
    has_context = device->runtime_has_context = error == cudaSuccess;
    return error;
}

int device_count() {
    return DeviceLock()->poll_fault() == cudaErrorNoDevice ? 0 : static_cast<int>(visible_devices().size());
}

const char* error_text(int error) {
    switch (error) {
        case cudaErrorInvalidValue: return "invalid argument";
        case cudaErrorMemoryAllocation: return "out of memory";
        case cudaErrorInvalidConfiguration: return "invalid configuration argument";
        case cudaErrorInsufficientDriver: return "CUDA driver version is insufficient for CUDA runtime version";
        case cudaErrorNoKernelImageForDevice: return "no kernel image is available for execution on the device";
        case cudaErrorDeviceUninitialized: return "invalid device context";
        case cudaErrorInvalidDevice: return "invalid device ordinal";
        case cudaErrorDevicesUnavailable: return "CUDA-capable device(s) is/are busy or unavailable";
        case cudaErrorNoDevice: return "no CUDA-capable device is detected";
        case cudaErrorECCUncorrectable: return "uncorrectable ECC error encountered";
        case cudaErrorIllegalAddress: return "an illegal memory access was encountered";
        case cudaErrorIllegalInstruction: return "an illegal instruction was encountered";
        case cudaErrorMisalignedAddress: return "misaligned address";
        default: return "unknown error";
    }
}

// All figures as lines of "VALUE NAME". The text is valid until the thread's next call.
EXPORT const char* stand_in_report() {
    static thread_local std::string report;
    DeviceLock device;
    std::map<std::string, double> figures = device->counters;
    figures["device bytes"] = device->allocated.bytes();
    figures["peak device bytes"] = device->peak;
    figures["locked bytes"] = device->locked.bytes();
    for (const auto& [address, kernel] : device->kernels) {
        if (kernel.launches > 0) {
            figures[std::string("launches of ") + kernel.name] += kernel.launches;
            figures[std::string("grid x of ") + kernel.name] = kernel.grid_x;
        }
    }
    report.clear();
    for (const auto& [name, value] : figures) {
        report += std::to_string(value) + " " + name + "\n";
    }
    return report.c_str();
}

EXPORT void stand_in_reset_counters() {
    DeviceLock device;
    device->counters.clear();
    device->peak = device->allocated.bytes();
    for (auto& [address, kernel] : device->kernels) {
        kernel.launches = 0;
    }
}

// libtorch reads the capability once, so a change reaches only code that asks the driver.
EXPORT void stand_in_configure(int capability, size_t capacity) {
    DeviceLock device;
    device->settings.card.capability = capability;
    device->settings.card.memory_bytes = capacity;
}

// A tensor that is written while the stand-in only counts has undefined values afterwards.
EXPORT void stand_in_set_computes(int computes) {
    DeviceLock()->settings.computes = computes != 0;
}

EXPORT bool stand_in_computes() {
    return DeviceLock()->settings.computes;
}

EXPORT long stand_in_thread_launches() {
    return thread_launches;
}
