// Records each kernel and copy of a process as a line "START END NAME" in $GPU_TRACE.PID, with times in nanoseconds.
// NVIDIA's driver loads this library from CUDA_INJECTION64_PATH. Tracing slows each launch, so it waits until the file
// $GPU_TRACE exists.
#include <cupti.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

namespace {

using namespace std::chrono_literals;

// CUPTI hands a buffer over only when all its work has ended, so a small one delays few records.
constexpr size_t BUFFER_BYTES = 256 << 10;

FILE* output = nullptr;

void provide_buffer(uint8_t** buffer, size_t* bytes, size_t* max_records) {
    *buffer = static_cast<uint8_t*>(std::malloc(BUFFER_BYTES));
    *bytes = BUFFER_BYTES;
    *max_records = 0;
}

const char* copy_name(uint8_t kind) {
    switch (kind) {
        case CUPTI_ACTIVITY_MEMCPY_KIND_HTOD: return "copy to the GPU";
        case CUPTI_ACTIVITY_MEMCPY_KIND_DTOH: return "copy to the host";
        default: return "copy within the GPU";
    }
}

// Newer versions of these records only append fields.
void write_records(CUcontext, uint32_t, uint8_t* buffer, size_t, size_t filled_bytes) {
    CUpti_Activity* record = nullptr;
    while (cuptiActivityGetNextRecord(buffer, filled_bytes, &record) == CUPTI_SUCCESS) {
        if (record->kind == CUPTI_ACTIVITY_KIND_CONCURRENT_KERNEL) {
            const auto* kernel = reinterpret_cast<const CUpti_ActivityKernel9*>(record);
            std::fprintf(output, "%lu %lu %s\n", kernel->start, kernel->end, kernel->name);
        } else if (record->kind == CUPTI_ACTIVITY_KIND_MEMCPY) {
            const auto* copy = reinterpret_cast<const CUpti_ActivityMemcpy5*>(record);
            std::fprintf(output, "%lu %lu %s\n", copy->start, copy->end, copy_name(copy->copyKind));
        }
    }
    std::fflush(output);
    std::free(buffer);
}

void trace(const std::string& path) {
    while (access(path.c_str(), F_OK) != 0) {
        std::this_thread::sleep_for(50ms);
    }
    output = std::fopen((path + "." + std::to_string(getpid())).c_str(), "w");
    if (output == nullptr) {
        return;
    }
    cuptiActivityRegisterCallbacks(provide_buffer, write_records);
    cuptiActivityEnable(CUPTI_ACTIVITY_KIND_CONCURRENT_KERNEL);
    cuptiActivityEnable(CUPTI_ACTIVITY_KIND_MEMCPY);
    while (cuptiActivityFlushAll(0) == CUPTI_SUCCESS) {
        std::this_thread::sleep_for(100ms);
    }
}

}  // namespace

extern "C" int InitializeInjection() {
    if (const char* path = std::getenv("GPU_TRACE")) {
        std::thread(trace, std::string(path)).detach();
    }
    return 1;
}
