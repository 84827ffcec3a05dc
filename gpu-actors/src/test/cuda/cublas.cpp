// Matrix products. Each is checked as cuBLAS checks it, its operands have to lie in device memory, and its
// floating-point operations are counted by type. Matrices are column-major.

// The headers of the 16-bit types need a CUDA compiler, and only their names are used.
#define __CUDA_FP16_H__
#define __CUDA_BF16_H__
struct __half;
struct __nv_bfloat16;

#include <cublasLt.h>
#include <cublas_v2.h>

#include <algorithm>
#include <initializer_list>

#include "device.h"

namespace {

constexpr cublasStatus_t OK = CUBLAS_STATUS_SUCCESS;

struct Matrix {
    const void* start = nullptr;
    cudaDataType type = CUDA_R_32F;
    long rows = 0;
    long columns = 0;
    long leading = 0;
    long batch_stride = 0;
};

// An operand that is rows x columns after its operation.
Matrix operand(const void* start, cudaDataType type, cublasOperation_t op, long rows, long columns, long leading,
               long batch_stride = 0) {
    bool plain = op == CUBLAS_OP_N;
    return {start, type, plain ? rows : columns, plain ? columns : rows, leading, batch_stride};
}

cublasStatus_t multiply(double multiplications, long batches, std::initializer_list<Matrix> matrices) {
    DeviceLock device;
    for (const Matrix& m : matrices) {
        long elements = (batches - 1) * m.batch_stride + (m.columns - 1) * m.leading + m.rows;
        size_t bytes = elements * (m.type == CUDA_R_32F ? 4 : 2);
        if (m.leading < std::max(1L, m.rows) || !device->allocated.holds(m.start, bytes)) {
            return CUBLAS_STATUS_INVALID_VALUE;
        }
    }
    static Kernel product{"cublas"};
    device->launched(device->kernels.emplace(&product, product).first->second, 1);
    device->queue_product();
    device->counters[matrices.begin()->type == CUDA_R_32F ? "fp32 flops" : "bf16 flops"] += 2 * multiplications * batches;
    return device->fault == cudaSuccess ? OK : CUBLAS_STATUS_EXECUTION_FAILED;
}

template <typename Handle>
cublasStatus_t create(Handle* handle) {
    static int any;
    *handle = reinterpret_cast<Handle>(&any);
    return OK;
}

}  // namespace

EXPORT cublasStatus_t cublasGemmStridedBatchedEx(cublasHandle_t, cublasOperation_t op_a, cublasOperation_t op_b, int m,
                                                 int n, int k, const void*, const void* a, cudaDataType type_a, int lda,
                                                 long long stride_a, const void* b, cudaDataType type_b, int ldb,
                                                 long long stride_b, const void*, void* c, cudaDataType type_c, int ldc,
                                                 long long stride_c, int batches, cublasComputeType_t, cublasGemmAlgo_t) {
    return multiply(1.0 * m * n * k, batches,
                    {operand(a, type_a, op_a, m, k, lda, stride_a), operand(b, type_b, op_b, k, n, ldb, stride_b),
                     {c, type_c, m, n, ldc, stride_c}});
}

EXPORT cublasStatus_t cublasGemmEx(cublasHandle_t, cublasOperation_t op_a, cublasOperation_t op_b, int m, int n, int k,
                                   const void*, const void* a, cudaDataType type_a, int lda, const void* b,
                                   cudaDataType type_b, int ldb, const void*, void* c, cudaDataType type_c, int ldc,
                                   cublasComputeType_t, cublasGemmAlgo_t) {
    return multiply(1.0 * m * n * k, 1,
                    {operand(a, type_a, op_a, m, k, lda), operand(b, type_b, op_b, k, n, ldb), {c, type_c, m, n, ldc}});
}

EXPORT cublasStatus_t cublasSgemmStridedBatched(cublasHandle_t, cublasOperation_t op_a, cublasOperation_t op_b, int m,
                                                int n, int k, const float*, const float* a, int lda, long long stride_a,
                                                const float* b, int ldb, long long stride_b, const float*, float* c,
                                                int ldc, long long stride_c, int batches) {
    return multiply(1.0 * m * n * k, batches,
                    {operand(a, CUDA_R_32F, op_a, m, k, lda, stride_a), operand(b, CUDA_R_32F, op_b, k, n, ldb, stride_b),
                     {c, CUDA_R_32F, m, n, ldc, stride_c}});
}

EXPORT cublasStatus_t cublasSgemm_v2(cublasHandle_t handle, cublasOperation_t op_a, cublasOperation_t op_b, int m, int n,
                                     int k, const float* alpha, const float* a, int lda, const float* b, int ldb,
                                     const float* beta, float* c, int ldc) {
    return cublasSgemmStridedBatched(handle, op_a, op_b, m, n, k, alpha, a, lda, 0, b, ldb, 0, beta, c, ldc, 0, 1);
}

EXPORT cublasStatus_t cublasSgemv_v2(cublasHandle_t, cublasOperation_t op, int m, int n, const float*, const float* a,
                                     int lda, const float* x, int step_x, const float*, float* y, int step_y) {
    bool plain = op == CUBLAS_OP_N;
    return multiply(1.0 * m * n, 1,
                    {{a, CUDA_R_32F, m, n, lda}, {x, CUDA_R_32F, 1, plain ? n : m, step_x},
                     {y, CUDA_R_32F, 1, plain ? m : n, step_y}});
}

// A triangular solve overwrites the m x n matrix b. It has half the multiplications of a product.
EXPORT cublasStatus_t cublasStrsm_v2(cublasHandle_t, cublasSideMode_t side, cublasFillMode_t, cublasOperation_t,
                                     cublasDiagType_t, int m, int n, const float*, const float* a, int lda, float* b,
                                     int ldb) {
    int order = side == CUBLAS_SIDE_LEFT ? m : n;
    return multiply(0.5 * order * m * n, 1, {{a, CUDA_R_32F, order, order, lda}, {b, CUDA_R_32F, m, n, ldb}});
}

// The matrices' addresses are in two arrays on the device, which have no values here. Only the arrays are checked.
EXPORT cublasStatus_t cublasStrsmBatched(cublasHandle_t, cublasSideMode_t side, cublasFillMode_t, cublasOperation_t,
                                         cublasDiagType_t, int m, int n, const float*, const float* const a[], int lda,
                                         float* const b[], int ldb, int batches) {
    int order = side == CUBLAS_SIDE_LEFT ? m : n;
    if (lda < std::max(1, order) || ldb < std::max(1, m)) {
        return CUBLAS_STATUS_INVALID_VALUE;
    }
    constexpr long WORDS = 2;  // an address takes as much memory as two floats
    return multiply(0.5 * order * m * n, batches,
                    {{a, CUDA_R_32F, WORDS, 1, WORDS, WORDS}, {b, CUDA_R_32F, WORDS, 1, WORDS, WORDS}});
}

EXPORT cublasStatus_t cublasCreate_v2(cublasHandle_t* handle) { return create(handle); }
EXPORT cublasStatus_t cublasDestroy_v2(cublasHandle_t) { return OK; }
EXPORT cublasStatus_t cublasSetStream_v2(cublasHandle_t, cudaStream_t) { return OK; }
EXPORT cublasStatus_t cublasSetWorkspace_v2(cublasHandle_t, void*, size_t) { return OK; }

// Steelworks promises whole fp32 products.
EXPORT cublasStatus_t cublasSetMathMode(cublasHandle_t, cublasMath_t mode) {
    return mode == CUBLAS_TF32_TENSOR_OP_MATH ? CUBLAS_STATUS_NOT_SUPPORTED : OK;
}

// cuBLAS's header calls this before a bf16 product.
EXPORT cublasStatus_t cublasGetMathMode(cublasHandle_t, cublasMath_t* mode) {
    *mode = CUBLAS_DEFAULT_MATH;
    return OK;
}

// ---- cuBLASLt, which libtorch uses for a product with a bias

EXPORT cublasStatus_t cublasLtMatrixLayoutCreate(cublasLtMatrixLayout_t* layout, cudaDataType type, uint64_t rows,
                                                 uint64_t columns, int64_t leading) {
    *layout = reinterpret_cast<cublasLtMatrixLayout_t>(new Matrix{nullptr, type, long(rows), long(columns), leading});
    return OK;
}

EXPORT cublasStatus_t cublasLtMatrixLayoutDestroy(cublasLtMatrixLayout_t layout) {
    delete reinterpret_cast<Matrix*>(layout);
    return OK;
}

EXPORT cublasStatus_t cublasLtMatmul(cublasLtHandle_t, cublasLtMatmulDesc_t, const void*, const void* a,
                                     cublasLtMatrixLayout_t layout_a, const void* b, cublasLtMatrixLayout_t layout_b,
                                     const void*, const void*, cublasLtMatrixLayout_t, void* d,
                                     cublasLtMatrixLayout_t layout_d, const cublasLtMatmulAlgo_t*, void*, size_t,
                                     cudaStream_t) {
    auto at = [](const void* start, cublasLtMatrixLayout_t layout) {
        Matrix matrix = *reinterpret_cast<Matrix*>(layout);
        matrix.start = start;
        return matrix;
    };
    Matrix left = at(a, layout_a);
    Matrix result = at(d, layout_d);
    return multiply(1.0 * left.rows * left.columns * result.columns, 1, {left, at(b, layout_b), result});
}

EXPORT cublasStatus_t cublasLtMatmulAlgoGetHeuristic(cublasLtHandle_t, cublasLtMatmulDesc_t, cublasLtMatrixLayout_t,
                                                     cublasLtMatrixLayout_t, cublasLtMatrixLayout_t,
                                                     cublasLtMatrixLayout_t, cublasLtMatmulPreference_t, int,
                                                     cublasLtMatmulHeuristicResult_t*, int* found) {
    *found = 1;
    return OK;
}
