// Preloaded by FaultyDeviceSystemTest. While the file $FAULT_FOLDER/PID exists, the weight gradients of that process
// contain infinity. Its losses stay correct.
#include <dlfcn.h>
#include <unistd.h>

#include <cctype>
#include <cmath>
#include <cstdlib>
#include <string>

extern "C" void sgemm_(const char* transposeA, const char* transposeB, const int* m, const int* n, const int* k,
                       const float* alpha, const float* a, const int* lda, const float* b, const int* ldb,
                       const float* beta, float* c, const int* ldc) {
    static void* const library = dlopen("libtorch_cpu.so", RTLD_LAZY | RTLD_NOLOAD);
    static const auto multiply = reinterpret_cast<decltype(&sgemm_)>(dlsym(library, "sgemm_"));
    static const std::string trigger = std::string(std::getenv("FAULT_FOLDER")) + "/" + std::to_string(getpid());

    multiply(transposeA, transposeB, m, n, k, alpha, a, lda, b, ldb, beta, c, ldc);
    const bool isWeightGradient = std::tolower(*transposeA) == 'n' && std::tolower(*transposeB) == 't';
    if (isWeightGradient && access(trigger.c_str(), F_OK) == 0) {
        c[0] = INFINITY;
    }
}
