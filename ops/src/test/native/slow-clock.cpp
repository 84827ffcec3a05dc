// Preloaded by SixteenMachinesSystemTest. The monotonic clock runs $CLOCK_SLOWDOWN times slower, so a JVM's timers and
// timeouts all last that many times longer. The time of day stays correct, because certificates and files depend on it.
#include <dlfcn.h>
#include <pthread.h>

#include <cstdlib>
#include <ctime>

static constexpr long long kSecondNs = 1'000'000'000;
// A condition variable does not reveal its clock. Only the time of day has deadlines beyond this number of seconds.
static constexpr time_t kLatestMonotonicSecond = 1'000'000'000;

static long long slowdown() {
    static const char* const text = std::getenv("CLOCK_SLOWDOWN");
    static const long long factor = text == nullptr ? 1 : std::atoll(text);
    return factor;
}

static timespec realDeadline(const timespec& slow) {
    if (slow.tv_sec > kLatestMonotonicSecond) {
        return slow;
    }
    const long long ns = slow.tv_nsec * slowdown();
    return {slow.tv_sec * slowdown() + ns / kSecondNs, ns % kSecondNs};
}

extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
    static const auto read = reinterpret_cast<decltype(&clock_gettime)>(dlsym(RTLD_NEXT, "clock_gettime"));
    const int result = read(clock, now);
    if (result == 0 && clock == CLOCK_MONOTONIC) {
        const long long ns = (now->tv_sec * kSecondNs + now->tv_nsec) / slowdown();
        *now = {ns / kSecondNs, ns % kSecondNs};
    }
    return result;
}

extern "C" int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* deadline) {
    static const auto wait =
        reinterpret_cast<decltype(&pthread_cond_timedwait)>(dlsym(RTLD_NEXT, "pthread_cond_timedwait"));
    const timespec real = realDeadline(*deadline);
    return wait(condition, mutex, &real);
}
