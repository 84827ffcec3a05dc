// Lets a process report another CPU model, so that one machine can stand in for several hosts.
#include <dlfcn.h>
#include <fcntl.h>

#include <cstdarg>
#include <cstdlib>
#include <cstring>

#include "device.h"

// The JVM opens files with this function.
EXPORT int open64(const char* path, int flags, ...) {
    static const auto next = reinterpret_cast<decltype(&open64)>(dlsym(RTLD_NEXT, "open64"));
    mode_t mode = 0;
    if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE) {
        va_list arguments;
        va_start(arguments, flags);
        mode = va_arg(arguments, mode_t);
        va_end(arguments);
    }
    const char* other = std::strcmp(path, "/proc/cpuinfo") == 0 ? std::getenv("STAND_IN_CPUINFO") : nullptr;
    return next(other == nullptr ? path : other, flags, mode);
}
