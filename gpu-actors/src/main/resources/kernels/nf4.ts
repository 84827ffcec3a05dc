# Expands frozen matrices that are stored in 4 bits. See Nf4Layout.java and Nf4Matrices.java.
# N blocks of 64 values. A word has the codes of four values.


# Reinterprets 16-bit elements on the host as integers without copying.
def nf4_words(self, x: Tensor) -> Tensor:
    return torch.empty([0], dtype=torch.int16).set_(x)


# Returns a layer's matmul vector in the dtype of `kept`. Each value is the fp32 product of its level and its scale,
# rounded once. `steps` has [offset, length, is quantized, first block or kept value] for each part of the vector.
def nf4_expand(self, words_N16: Tensor, scales_N1: Tensor, kept: Tensor, levels: Tensor, steps: Tensor) -> Tensor:
    plan = self.to_ints(steps)
    vector = torch.empty([plan[-4] + plan[-3]], dtype=kept.dtype, device=kept.device)
    for i in range(len(plan) // 4):
        length, first = plan[4 * i + 1], plan[4 * i + 3]
        part = vector.narrow(0, plan[4 * i], length)
        if plan[4 * i + 2] == 0:
            part.copy_(kept.narrow(0, first, length))
        else:
            N = (length + 63) // 64
            rows = words_N16.narrow(0, first, N).to(torch.int32).add_(32768).view(-1)
            values_N64 = levels.index_select(0, rows).view(N, 64)
            scales = scales_N1.narrow(0, first, N)
            if length == 64 * N:
                torch.mul(values_N64, scales, out=part.view(N, 64))
            else:
                part.copy_(values_N64.mul_(scales).view(-1).narrow(0, 0, length))
    return vector


# Adds B A to matrices of an expanded vector, in fp32. `factors` is on the host, and has each matrix's A and B.
# `steps` has [offset, outputs, inputs, rank, rows at a time] for each of these matrices. See LayerAdapters.java.
def nf4_add_adapters(self, vector: Tensor, factors: Tensor, steps: Tensor) -> Tensor:
    plan = self.to_ints(steps)
    values = factors.to(vector.device)
    first = 0
    for i in range(len(plan) // 5):
        O, K, R, rows = plan[5 * i + 1], plan[5 * i + 2], plan[5 * i + 3], plan[5 * i + 4]
        w_OK = vector.narrow(0, plan[5 * i], O * K).view(O, K)
        a_RK = values.narrow(0, first, R * K).view(R, K)
        b_OR = values.narrow(0, first + R * K, O * R).view(O, R)
        first += R * (K + O)
        for row in range(0, O, rows):
            w_OK[row : row + rows].add_(torch.mm(b_OR[row : row + rows], a_RK))
    return vector
