# Expands NF4 with the kernel of nf4.cu. The arguments and the bits are those of nf4_expand in kernels/nf4.ts.
# Nf4Kernel.java loads this file as a module of its own, because it belongs to neither set of kernels.


def fused_nf4_expand(self, words_N16: Tensor, scales_N1: Tensor, kept: Tensor, levels: Tensor, steps: Tensor) -> Tensor:
    plan = self.to_ints(steps)
    vector = torch.empty([plan[-4] + plan[-3]], dtype=kept.dtype, device=kept.device)
    return self.fused_nf4_fill(vector, words_N16, scales_N1, kept, levels, plan)


def fused_nf4_fill(
    self, vector: Tensor, words_N16: Tensor, scales_N1: Tensor, kept: Tensor, levels: Tensor, plan: List[int]
) -> Tensor:
    # These rows belong to the words 0 to 15, so each starts with the level of one code.
    code_levels = levels.narrow(0, 32768, 16).view(-1)
    for i in range(len(plan) // 4):
        length, first = plan[4 * i + 1], plan[4 * i + 3]
        part = vector.narrow(0, plan[4 * i], length)
        if plan[4 * i + 2] == 0:
            part.copy_(kept.narrow(0, first, length))
        else:
            N = (length + 63) // 64
            torch.ops.steel.nf4(words_N16.narrow(0, first, N).view(-1), part, scales_N1.narrow(0, first, N), code_levels)
    return vector


# Returns the stock operators' result and the kernel's, as fp32. `scales_N1` has 4,096 blocks, which get every word once.
def nf4_known_answers(self, scales_N1: Tensor, levels: Tensor, steps: Tensor, is_bf16: Tensor) -> List[Tensor]:
    words_N16 = (torch.arange(65536) * 40503 % 65536 - 32768).to(torch.int16).view(-1, 16).to(levels.device)
    kept = scales_N1.view(-1).to(torch.bfloat16 if int(is_bf16) == 1 else torch.float32)
    stock = self.nf4_expand(words_N16, scales_N1, kept, levels, steps)
    # New memory may still hold the answers of an earlier test, which would hide a missing write.
    vector = torch.full_like(stock, float("nan"))
    return [stock.float(), self.fused_nf4_fill(vector, words_N16, scales_N1, kept, levels, self.to_ints(steps)).float()]
