// What all kernels of kernels.cu use: tensors, the division of work, and arithmetic. The compiler gets both files as one.
//
// A kernel's bits follow from this source:
// - Each operation is correctly rounded. The compiler fuses nothing, so fmaf is the only fused multiply-add.
// - Threads share values only through warp_sum and warp_max, which all 32 lanes of a warp call together.
// - No two threads write the same element, and no thread reads an element that another one writes.
//
// The source is compiled twice, with the same results. If ALIGNED is 1, every row starts at a multiple of four elements
// and has whole quads, so that one instruction moves a quad.

// The stand-in for a GPU defines these three for a CPU.
#ifdef __CUDACC_RTC__
#define DEVICE static __device__ __forceinline__
#define ENTRY extern "C" __global__
#define CHECK_ACCESS(tensor, at, address, bytes)
#endif

// The launcher reads these words in each kernel's signature. It takes the number of threads from the first tensor.
// Finding a place costs more instructions than computing a quad, so a kernel with long rows loops over them.
#define ROW_KERNEL ENTRY void   // one warp for each row
#define QUAD_KERNEL ENTRY void  // one thread for each quad

// A view [outer, inner, columns] of fp32 or bf16 elements. Its columns are adjacent. A dimension of size 1 has the stride
// 0, so that it is broadcast. An absent tensor has no columns: it reads as zeros, and ignores what is written to it.
struct Tensor {
    char* data;
    long outer_stride;  // in bytes
    long inner_stride;
    long outer;
    int inner;
    int columns;
    int is_bf16;
};

typedef const Tensor In;
typedef const Tensor Out;
// These have one fp32 value for each row.
typedef const Tensor RowIn;
typedef const Tensor RowOut;

// Four adjacent elements of a row. Arithmetic is always fp32.
struct Quad {
    float values[4];
};

#define EACH(k) _Pragma("unroll") for (int k = 0; k < 4; k++)

// The position of a quad.
struct Place {
    long outer;
    int inner;
    int column;
};

const int LANES = 32;
// The columns of one quad for each lane.
const int WARP_COLUMNS = 4 * LANES;

// Returns this thread's first quad. The last threads of a launch get an `outer` beyond the tensor, and must return.
DEVICE Place first_place(Tensor tensor, unsigned threads_per_row) {
    const unsigned long thread = (unsigned long) blockIdx.x * blockDim.x + threadIdx.x;
    const unsigned long row = thread / threads_per_row;
    const unsigned long outer = row / (unsigned) tensor.inner;
    return {(long) outer, (int) (row - outer * tensor.inner), 4 * (int) (thread - row * threads_per_row)};
}

DEVICE Place quad_place(Tensor tensor) { return first_place(tensor, (tensor.columns + 3) / 4); }
DEVICE Place row_place(Tensor tensor) { return first_place(tensor, LANES); }
DEVICE Place shifted(Place at, int columns) { return {at.outer, at.inner, at.column + columns}; }

// ---- Memory

// Rounds to the nearest bf16, with ties to even, and returns its bits.
DEVICE unsigned to_bf16(float x) {
    const unsigned bits = __float_as_uint(x);
    return x != x ? 0x7fff : (bits + 0x7fff + ((bits >> 16) & 1)) >> 16;
}

DEVICE float from_bf16(unsigned bits) { return __uint_as_float(bits << 16); }

// Returns the memory at a place. Element is the type of one element, and T is the type that is read or written.
template <class T, class Element = T>
DEVICE T& memory(Tensor tensor, Place at) {
    char* row = tensor.data + at.outer * tensor.outer_stride + at.inner * tensor.inner_stride;
    T* address = (T*) ((Element*) row + at.column);
    CHECK_ACCESS(tensor, at, address, sizeof(T));
    return *address;
}

#if ALIGNED
struct alignas(16) Fp32Quad { Quad quad; };
struct alignas(8) Bf16Quad { unsigned low, high; };

// Columns beyond the row's end have the value `fill`, which must be exact in bf16.
DEVICE Quad load(Tensor tensor, Place at, float fill = 0.0f) {
    // The conversion stands outside the conditions, so that a thread can wait for several loads at once.
    Fp32Quad wide = {{{fill, fill, fill, fill}}};
    Bf16Quad narrow = {to_bf16(fill) * 0x10001, to_bf16(fill) * 0x10001};
    if (at.column < tensor.columns && !tensor.is_bf16) wide = memory<Fp32Quad, float>(tensor, at);
    if (at.column < tensor.columns && tensor.is_bf16) narrow = memory<Bf16Quad, unsigned short>(tensor, at);
    const unsigned halves[4] = {narrow.low, narrow.low >> 16, narrow.high, narrow.high >> 16};
    Quad x;
    EACH(k) x.values[k] = tensor.is_bf16 ? from_bf16(halves[k]) : wide.quad.values[k];
    return x;
}

DEVICE void store(Tensor tensor, Place at, Quad x) {
    if (at.column < tensor.columns && !tensor.is_bf16) memory<Fp32Quad, float>(tensor, at) = {x};
    if (at.column < tensor.columns && tensor.is_bf16) {
        memory<Bf16Quad, unsigned short>(tensor, at) = {
            to_bf16(x.values[0]) | to_bf16(x.values[1]) << 16, to_bf16(x.values[2]) | to_bf16(x.values[3]) << 16};
    }
}
#else
DEVICE Quad load(Tensor tensor, Place at, float fill = 0.0f) {
    Quad x = {{fill, fill, fill, fill}};
    EACH(k) {
        const Place one = shifted(at, k);
        if (one.column < tensor.columns && !tensor.is_bf16) x.values[k] = memory<float>(tensor, one);
        if (one.column < tensor.columns && tensor.is_bf16) x.values[k] = from_bf16(memory<unsigned short>(tensor, one));
    }
    return x;
}

DEVICE void store(Tensor tensor, Place at, Quad x) {
    EACH(k) {
        const Place one = shifted(at, k);
        if (one.column < tensor.columns && !tensor.is_bf16) memory<float>(tensor, one) = x.values[k];
        if (one.column < tensor.columns && tensor.is_bf16) memory<unsigned short>(tensor, one) = to_bf16(x.values[k]);
    }
}
#endif

DEVICE float load_row_value(RowIn tensor, Place at) {
    return tensor.columns == 0 ? 0.0f : memory<float>(tensor, {at.outer, at.inner, 0});
}

// The first lane of the warp writes the value.
DEVICE void store_row_value(RowOut tensor, Place at, float value) {
    if (tensor.columns != 0 && threadIdx.x % LANES == 0) memory<float>(tensor, {at.outer, at.inner, 0}) = value;
}

// ---- Arithmetic

DEVICE float larger(float a, float b) { return a > b ? a : b; }

// Every lane gets the same bits, because both partners of an exchange add the same two values.
DEVICE float warp_sum(float x) {
    for (int distance = LANES / 2; distance > 0; distance /= 2) x += __shfl_xor_sync(0xffffffff, x, distance);
    return x;
}

DEVICE float warp_max(float x) {
    for (int distance = LANES / 2; distance > 0; distance /= 2) x = larger(x, __shfl_xor_sync(0xffffffff, x, distance));
    return x;
}

// The first part has so few bits that its product with an exponent is exact.
const float LN2_HIGH = 0.693145751953125f;
const float LN2_LOW = 1.42860682e-6f;

// Returns e^x = 2^n e^r, with |r| <= ln(2) / 2 and the Taylor series of e^r. The result is 0 below -87, and stays at
// e^88 above 88.
DEVICE float exponential(float x) {
    const float limited = x > 88.0f ? 88.0f : x;
    // Adding 1.5 * 2^23 rounds to an integer, and leaves that integer in the lowest bits.
    const float rounder = 12582912.0f;
    const float rounded = fmaf(limited, 1.44269504f, rounder);
    const float n = rounded - rounder;
    const float r = fmaf(n, -LN2_LOW, fmaf(n, -LN2_HIGH, limited));
    const float tail = fmaf(fmaf(fmaf(r, 1.0f / 5040, 1.0f / 720), r, 1.0f / 120), r, 1.0f / 24);
    const float series = fmaf(fmaf(fmaf(fmaf(tail, r, 1.0f / 6), r, 0.5f), r, 1.0f), r, 1.0f);
    const float power = __uint_as_float((__float_as_uint(rounded) + 127) << 23);
    return x < -87.0f ? 0.0f : series * power;
}

// Returns ln(x) = n ln(2) + ln(m) for a finite x >= 1, with m between sqrt(1/2) and sqrt(2).
// ln(m) is 2 (s + s^3 / 3 + s^5 / 5 + ...), with s = (m - 1) / (m + 1).
DEVICE float logarithm(float x) {
    const unsigned exponent = (__float_as_uint(x) - __float_as_uint(0.70710678f)) >> 23;
    const float m = __uint_as_float(__float_as_uint(x) - (exponent << 23));
    const float s = (m - 1.0f) / (m + 1.0f);
    const float s2 = s * s;
    const float tail = fmaf(fmaf(fmaf(s2, 2.0f / 9, 2.0f / 7), s2, 2.0f / 5), s2, 2.0f / 3);
    const float n = (float) exponent;
    return x != x ? x : fmaf(n, LN2_HIGH, fmaf(n, LN2_LOW, fmaf(s * s2, tail, 2.0f * s)));
}

DEVICE float sigmoid(float x) { return 1.0f / (1.0f + exponential(-x)); }
