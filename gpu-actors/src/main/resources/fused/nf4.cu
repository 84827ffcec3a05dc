// The kernel that expands NF4. The compiler gets device.cu and this file as one. nf4.ts calls the kernel.
// It has the bits of the stock operators, so no fingerprint names this source.

// One row of 16-bit integers. A word has the codes of a quad, the first one in its lowest bits.
typedef const Tensor Words;

const int WORDS_PER_BLOCK = 16;

// Writes one row of values. Each is the fp32 product of its level and its block's scale, rounded once.
// `words` has whole blocks, and `values` may end within the last one. The level of a code is in column 4 code of `levels`.
//
// A warp takes 128 words in four rounds. In each round, its lanes read adjacent words and write adjacent quads.
QUAD_KERNEL nf4(Words words, Out values, RowIn scales, In levels) {
    const unsigned thread = blockIdx.x * blockDim.x + threadIdx.x;
    const int first = thread / LANES * (4 * LANES) + thread % LANES;
    // No branch and no store stands between the loads, so that a thread can wait for all of them at once.
    Quad x[4];
    EACH(q) {
        // A lane beyond the end reads the last word, and `store` ignores its quad.
        const int word = first + q * LANES < words.columns ? first + q * LANES : words.columns - 1;
        const unsigned codes = memory<unsigned short>(words, {0, 0, word});
        const float scale = memory<float>(scales, {(unsigned) word / WORDS_PER_BLOCK, 0, 0});
        EACH(k) x[q].values[k] = memory<float>(levels, {0, 0, 4 * (int) (codes >> (4 * k) & 15)}) * scale;
    }
    EACH(q) store(values, {0, 0, 4 * (first + q * LANES)}, x[q]);
}
