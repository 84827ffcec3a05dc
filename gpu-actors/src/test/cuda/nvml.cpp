// The part of NVML that libtorch and Steelworks use. Signatures, layouts and constants come from NVIDIA's header.
#define NVML_NO_UNVERSIONED_FUNC_DEFS
#include <glob.h>
#include <nvml.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>

#include "settings.h"

#define EXPORT extern "C" __attribute__((visibility("default")))

struct nvmlDevice_st {};

struct nvmlEventSet_st {
    nvmlDevice_t device = nullptr;
    size_t delivered = 0;
};

namespace {

constexpr int DEVICES = 8;
nvmlDevice_st devices[DEVICES];
constexpr int INSTANCES = 7;
nvmlDevice_st instances[DEVICES * INSTANCES];
std::atomic<bool> initialized;

// The place of a MIG instance in `instances`, or -1 for a whole GPU.
int instance_of(nvmlDevice_t device) {
    for (int i = 0; i < DEVICES * INSTANCES; i++) {
        if (device == &instances[i]) {
            return i;
        }
    }
    return -1;
}

std::string instance_uuid(int place) {
    return "MIG-0" + std::to_string(place / INSTANCES) + "0" + std::to_string(place % INSTANCES) +
           "f2f3-f4f5-f6f7-f8f9-fafbfcfdfeff";
}

std::string file_of(const std::string& kind, nvmlDevice_t device) {
    const char* folder = getenv("STAND_IN_FOLDER");
    return folder == nullptr ? "" : folder + ("/" + kind) + "-" + std::to_string(device - devices);
}

unsigned long long value(nvmlDevice_t device, const std::string& key) {
    std::ifstream file(file_of("nvml", device));
    std::string name;
    for (unsigned long long number = 0; file >> name >> number;) {
        if (name == key) {
            return number;
        }
    }
    return 0;
}

std::vector<unsigned> xids(nvmlDevice_t device) {
    std::ifstream file(file_of("xid", device));
    return {std::istream_iterator<unsigned>(file), std::istream_iterator<unsigned>()};
}

// The living processes that have a file allocated-DEVICE-PID.
std::vector<nvmlProcessInfo_t> processes_on(nvmlDevice_t device) {
    std::vector<nvmlProcessInfo_t> processes;
    const std::string prefix = instance_of(device) < 0 ? file_of("allocated", device) : "";
    glob_t files{};
    if (!prefix.empty() && glob((prefix + "-*").c_str(), 0, nullptr, &files) == 0) {
        for (size_t i = 0; i < files.gl_pathc; i++) {
            const std::string pid = files.gl_pathv[i] + prefix.size() + 1;
            nvmlProcessInfo_t process{static_cast<unsigned>(atoi(pid.c_str())), 0, 0xFFFFFFFF, 0xFFFFFFFF};
            if (access(("/proc/" + pid).c_str(), F_OK) == 0 && std::ifstream(files.gl_pathv[i]) >> process.usedGpuMemory) {
                processes.push_back(process);
            }
        }
    }
    globfree(&files);
    return processes;
}

nvmlReturn_t answer(nvmlDevice_t device) {
    if (value(device, "hang")) {
        std::ofstream(file_of("hung", device), std::ios::app) << "call\n";
        while (value(device, "hang")) {
            usleep(100000);
        }
    }
    return value(device, "lost") ? NVML_ERROR_GPU_IS_LOST : NVML_SUCCESS;
}

nvmlReturn_t answer_unless_consumer(nvmlDevice_t device) {
    return value(device, "consumer") ? NVML_ERROR_NOT_SUPPORTED : answer(device);
}

}  // namespace

EXPORT nvmlReturn_t nvmlInit_v2() {
    initialized = true;
    return NVML_SUCCESS;
}

EXPORT const char* nvmlErrorString(nvmlReturn_t result) {
    return result == NVML_ERROR_GPU_IS_LOST ? "GPU is lost" : "Unknown Error";
}

EXPORT nvmlReturn_t nvmlDeviceGetHandleByUUID(const char* uuid, nvmlDevice_t* device) {
    if (!initialized) {
        return NVML_ERROR_UNINITIALIZED;
    }
    for (int i = 0; i < DEVICES; i++) {
        if (uuid == "GPU-0" + std::to_string(i) + "f1f2f3-f4f5-f6f7-f8f9-fafbfcfdfeff") {
            *device = &devices[i];
            return answer(*device);
        }
    }
    for (int i = 0; i < DEVICES * INSTANCES; i++) {
        if (uuid == instance_uuid(i)) {
            *device = &instances[i];
            return NVML_SUCCESS;
        }
    }
    return NVML_ERROR_NOT_FOUND;
}

EXPORT nvmlReturn_t nvmlDeviceGetMaxMigDeviceCount(nvmlDevice_t device, unsigned* count) {
    *count = value(device, "mig") ? INSTANCES : 0;
    return answer(device);
}

EXPORT nvmlReturn_t nvmlDeviceGetMigDeviceHandleByIndex(nvmlDevice_t device, unsigned index, nvmlDevice_t* instance) {
    if ((value(device, "mig") >> index & 1) == 0) {
        return NVML_ERROR_NOT_FOUND;
    }
    *instance = &instances[(device - devices) * INSTANCES + index];
    return NVML_SUCCESS;
}

EXPORT nvmlReturn_t nvmlDeviceGetDeviceHandleFromMigDeviceHandle(nvmlDevice_t instance, nvmlDevice_t* device) {
    if (instance_of(instance) < 0) {
        return NVML_ERROR_INVALID_ARGUMENT;
    }
    *device = &devices[instance_of(instance) / INSTANCES];
    return NVML_SUCCESS;
}

// Steelworks asks only for the UUIDs of MIG instances.
EXPORT nvmlReturn_t nvmlDeviceGetUUID(nvmlDevice_t device, char* uuid, unsigned length) {
    if (instance_of(device) < 0) {
        return NVML_ERROR_NOT_SUPPORTED;
    }
    const int needed = snprintf(uuid, length, "%s", instance_uuid(instance_of(device)).c_str());
    return static_cast<unsigned>(needed) < length ? NVML_SUCCESS : NVML_ERROR_INSUFFICIENT_SIZE;
}

EXPORT nvmlReturn_t nvmlDeviceGetFieldValues(nvmlDevice_t device, int count, nvmlFieldValue_t* fields) {
    static_assert(sizeof(*fields) == 40, "NvmlDevice passes ten ints");
    for (int i = 0; i < count; i++) {
        const bool known = fields[i].fieldId == NVML_FI_DEV_GET_GPU_RECOVERY_ACTION && !value(device, "consumer");
        fields[i].nvmlReturn = known ? NVML_SUCCESS : NVML_ERROR_NOT_SUPPORTED;
        fields[i].valueType = NVML_VALUE_TYPE_UNSIGNED_INT;
        fields[i].value.uiVal = value(device, "recovery");
    }
    return answer(device);
}

// NVML's order need not be CUDA's, so the stand-in reverses it.
EXPORT nvmlReturn_t nvmlDeviceGetIndex(nvmlDevice_t device, unsigned* index) {
    *index = DEVICES - 1 - (device - devices);
    return answer(device);
}

EXPORT nvmlReturn_t nvmlDeviceGetUtilizationRates(nvmlDevice_t device, nvmlUtilization_t* utilization) {
    utilization->gpu = value(device, "busy");
    utilization->memory = 0;
    return answer(device);
}

EXPORT nvmlReturn_t nvmlDeviceGetMemoryInfo_v2(nvmlDevice_t device, nvmlMemory_v2_t* memory) {
    if (memory->version != nvmlMemory_v2) {
        return NVML_ERROR_ARGUMENT_VERSION_MISMATCH;
    }
    const Settings settings = read_settings();
    const bool whole = instance_of(device) < 0;
    memory->total = settings.card.memory_bytes / (whole ? 1 : 8);
    memory->reserved = 0;
    memory->used = whole ? foreign_bytes_on(std::to_string(device - devices), settings) : settings.foreign_bytes;
    for (const nvmlProcessInfo_t& process : processes_on(device)) {
        memory->used += process.usedGpuMemory;
    }
    memory->used = std::min(memory->used, memory->total);
    memory->free = memory->total - memory->used;
    return whole ? answer(device) : NVML_SUCCESS;
}

EXPORT nvmlReturn_t nvmlDeviceGetComputeRunningProcesses_v3(nvmlDevice_t device, unsigned* count,
                                                            nvmlProcessInfo_t* infos) {
    static_assert(sizeof(*infos) == 24, "NvmlDevice passes three longs for each process");
    const std::vector<nvmlProcessInfo_t> processes = processes_on(device);
    const bool fits = processes.size() <= *count;
    *count = processes.size();
    if (!fits) {
        return NVML_ERROR_INSUFFICIENT_SIZE;
    }
    std::copy(processes.begin(), processes.end(), infos);
    return instance_of(device) < 0 ? answer(device) : NVML_SUCCESS;
}

EXPORT nvmlReturn_t nvmlDeviceGetTemperature(nvmlDevice_t device, nvmlTemperatureSensors_t sensor, unsigned* celsius) {
    *celsius = value(device, "temperature");
    return sensor == NVML_TEMPERATURE_GPU ? answer(device) : NVML_ERROR_INVALID_ARGUMENT;
}

EXPORT nvmlReturn_t nvmlDeviceGetCurrentClocksThrottleReasons(nvmlDevice_t device, unsigned long long* reasons) {
    *reasons = (value(device, "busy") ? 0 : nvmlClocksEventReasonGpuIdle) |
               (value(device, "power_cap") ? nvmlClocksEventReasonSwPowerCap : 0) |
               (value(device, "sw_thermal") ? nvmlClocksEventReasonSwThermalSlowdown : 0) |
               (value(device, "hw_thermal") ? nvmlClocksThrottleReasonHwThermalSlowdown : 0) |
               (value(device, "hw_slowdown") ? nvmlClocksThrottleReasonHwSlowdown : 0) |
               (value(device, "power_brake") ? nvmlClocksThrottleReasonHwPowerBrakeSlowdown : 0);
    return answer(device);
}

EXPORT nvmlReturn_t nvmlDeviceGetCurrentClocksEventReasons(nvmlDevice_t device, unsigned long long* reasons) {
    return value(device, "consumer") ? NVML_ERROR_FUNCTION_NOT_FOUND
                                     : nvmlDeviceGetCurrentClocksThrottleReasons(device, reasons);
}

EXPORT nvmlReturn_t nvmlDeviceGetTotalEccErrors(nvmlDevice_t device, nvmlMemoryErrorType_t type,
                                                nvmlEccCounterType_t counter, unsigned long long* count) {
    if (counter != NVML_VOLATILE_ECC || type >= NVML_MEMORY_ERROR_TYPE_COUNT) {
        return NVML_ERROR_INVALID_ARGUMENT;
    }
    *count = value(device, type == NVML_MEMORY_ERROR_TYPE_CORRECTED ? "corrected" : "uncorrected");
    return answer_unless_consumer(device);
}

EXPORT nvmlReturn_t nvmlEventSetCreate(nvmlEventSet_t* set) {
    *set = new nvmlEventSet_st;
    return NVML_SUCCESS;
}

EXPORT nvmlReturn_t nvmlEventSetFree(nvmlEventSet_t set) {
    delete set;
    return NVML_SUCCESS;
}

// As with a real driver, earlier events are not delivered. A set takes only one device here.
EXPORT nvmlReturn_t nvmlDeviceRegisterEvents(nvmlDevice_t device, unsigned long long types, nvmlEventSet_t set) {
    if (types != nvmlEventTypeXidCriticalError || set->device != nullptr) {
        return NVML_ERROR_INVALID_ARGUMENT;
    }
    set->device = device;
    set->delivered = xids(device).size();
    return answer_unless_consumer(device);
}

EXPORT nvmlReturn_t nvmlEventSetWait_v2(nvmlEventSet_t set, nvmlEventData_t* event, unsigned) {
    static_assert(sizeof(*event) == 32, "NvmlDevice passes four longs");
    const std::vector<unsigned> codes = xids(set->device);
    if (set->delivered >= codes.size()) {
        return NVML_ERROR_TIMEOUT;
    }
    event->device = set->device;
    event->eventType = nvmlEventTypeXidCriticalError;
    event->eventData = codes[set->delivered++];
    event->gpuInstanceId = event->computeInstanceId = 0xFFFFFFFF;
    return NVML_SUCCESS;
}

// libtorch needs the remaining functions to write its message about a lack of memory.
EXPORT nvmlReturn_t nvmlDeviceGetHandleByPciBusId_v2(const char*, nvmlDevice_t* device) {
    *device = devices;
    return NVML_SUCCESS;
}

EXPORT nvmlReturn_t nvmlDeviceGetComputeRunningProcesses(nvmlDevice_t, unsigned* count, nvmlProcessInfo_v1_t*) {
    *count = 0;
    return NVML_SUCCESS;
}

EXPORT nvmlReturn_t nvmlDeviceGetNvLinkRemoteDeviceType(nvmlDevice_t, unsigned, nvmlIntNvLinkDeviceType_t*) {
    return NVML_ERROR_NOT_SUPPORTED;
}

EXPORT nvmlReturn_t nvmlDeviceGetNvLinkRemotePciInfo_v2(nvmlDevice_t, unsigned, nvmlPciInfo_t*) {
    return NVML_ERROR_NOT_SUPPORTED;
}

EXPORT nvmlReturn_t nvmlSystemGetCudaDriverVersion_v2(int* version) {
    *version = read_settings().driver_version;
    return NVML_SUCCESS;
}
