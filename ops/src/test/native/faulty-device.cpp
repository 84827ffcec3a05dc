// Preloaded by FaultyDevices. While the file $FAULT_FOLDER/NODE/wN holds "ERROR MICROSECONDS", that worker adds ERROR to
// one element of each weight gradient, and each of these products takes so much longer. Its losses stay correct.
#include <dlfcn.h>
#include <unistd.h>

#include <cctype>
#include <cstdlib>
#include <fstream>
#include <string>

static std::string workerName() {
    std::ifstream arguments("/proc/self/cmdline");
    std::string argument;
    while (std::getline(arguments, argument, '\0') && argument != "--worker") {
    }
    return std::getline(arguments, argument, '\0') ? argument : "none";
}

extern "C" void sgemm_(const char* transposeA, const char* transposeB, const int* m, const int* n, const int* k,
                       const float* alpha, const float* a, const int* lda, const float* b, const int* ldb,
                       const float* beta, float* c, const int* ldc) {
    static void* const library = dlopen("libtorch_cpu.so", RTLD_LAZY | RTLD_NOLOAD);
    static const auto multiply = reinterpret_cast<decltype(&sgemm_)>(dlsym(library, "sgemm_"));
    static const std::string trigger = std::string(std::getenv("FAULT_FOLDER")) + "/" + workerName();

    multiply(transposeA, transposeB, m, n, k, alpha, a, lda, b, ldb, beta, c, ldc);
    const bool isWeightGradient = std::tolower(*transposeA) == 'n' && std::tolower(*transposeB) == 't';
    std::string error;
    int microseconds = 0;
    if (isWeightGradient && std::ifstream(trigger) >> error >> microseconds) {
        if (std::stof(error) != 0) {
            c[0] += std::stof(error);
        }
        usleep(microseconds);
    }
}
