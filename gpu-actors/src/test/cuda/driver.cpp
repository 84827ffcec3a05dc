// The part of the driver's API that libtorch and Steelworks use.
#include <cuda.h>

#include <cstdio>

#include "device.h"

EXPORT CUresult cuInit(unsigned) {
    int count;
    return static_cast<CUresult>(cudaGetDeviceCount(&count));
}

EXPORT CUresult cuGetErrorString(CUresult error, const char** text) {
    *text = error_text(error);
    return CUDA_SUCCESS;
}

EXPORT CUresult cuDriverGetVersion(int* version) {
    return static_cast<CUresult>(cudaDriverGetVersion(version));
}

EXPORT CUresult cuDeviceGet(CUdevice* device, int index) {
    *device = index;
    return index == 0 ? cuInit(0) : CUDA_ERROR_INVALID_DEVICE;
}

EXPORT CUresult cuDeviceGetName(char* name, int length, CUdevice) {
    snprintf(name, length, "Stand-in");
    return CUDA_SUCCESS;
}

// The driver and the runtime number attributes and errors alike.
EXPORT CUresult cuDeviceGetAttribute(int* value, CUdevice_attribute attribute, CUdevice device) {
    return static_cast<CUresult>(cudaDeviceGetAttribute(value, static_cast<cudaDeviceAttr>(attribute), device));
}

EXPORT CUresult cuMemGetInfo_v2(size_t* free, size_t* total) {
    return static_cast<CUresult>(cudaMemGetInfo(free, total));
}

EXPORT CUresult cuDeviceTotalMem_v2(size_t* bytes, CUdevice) {
    *bytes = DeviceLock()->capacity;
    return CUDA_SUCCESS;
}

EXPORT CUresult cuDevicePrimaryCtxGetState(CUdevice, unsigned* flags, int* active) {
    *flags = 0;
    *active = 1;
    return CUDA_SUCCESS;
}

EXPORT CUresult cuCtxGetCurrent(CUcontext* context) {
    *context = reinterpret_cast<CUcontext>(&has_context);
    return CUDA_SUCCESS;
}

EXPORT CUresult cuMemHostRegister_v2(void* start, size_t bytes, unsigned) {
    if (!has_context) {
        return CUDA_ERROR_INVALID_CONTEXT;
    }
    DeviceLock device;
    if (device->locked.overlaps(start, bytes)) {
        return CUDA_ERROR_HOST_MEMORY_ALREADY_REGISTERED;
    }
    device->locked.add(start, bytes);
    return CUDA_SUCCESS;
}

EXPORT CUresult cuMemHostUnregister(void* start) {
    return DeviceLock()->locked.remove(start) > 0 ? CUDA_SUCCESS : CUDA_ERROR_HOST_MEMORY_NOT_REGISTERED;
}

// libtorch links these functions, but none of our kernels needs them.
#define UNSUPPORTED(name)                            \
    EXPORT CUresult unsupported_##name() asm(#name); \
    CUresult unsupported_##name() { return CUDA_ERROR_NOT_SUPPORTED; }

UNSUPPORTED(cuCtxSetCurrent)
UNSUPPORTED(cuDevicePrimaryCtxRetain)
UNSUPPORTED(cuFuncGetAttribute)
UNSUPPORTED(cuFuncSetAttribute)
UNSUPPORTED(cuLaunchCooperativeKernel)
UNSUPPORTED(cuLaunchKernel)
UNSUPPORTED(cuLinkAddData_v2)
UNSUPPORTED(cuLinkComplete)
UNSUPPORTED(cuLinkCreate_v2)
UNSUPPORTED(cuModuleGetFunction)
UNSUPPORTED(cuModuleLoadData)
UNSUPPORTED(cuModuleLoadDataEx)
UNSUPPORTED(cuModuleUnload)
UNSUPPORTED(cuOccupancyMaxActiveBlocksPerMultiprocessor)
UNSUPPORTED(cuTensorMapEncodeTiled)
