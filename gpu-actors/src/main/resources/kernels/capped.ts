# A cap on the logits: c tanh(z / c). Names and shapes are those of head.ts.
# KernelLibrary.java derives a kernel capped_NAME from each kernel of the head. It calls the functions here in place of
# those without the prefix. Each matrix that such a kernel gets has one more block, which is a host tensor with c.
# With c = 0, the matrix has no cap.


def capped_row_blocks(self, first: Tensor, more: Optional[List[Tensor]], matrix: int, matrices: int, D: int) -> List[Tensor]:
    assert more is not None
    n = len(more) // matrices
    own = more[matrix * n : (matrix + 1) * n]
    return self.row_blocks(first, own[0:-1], 0, 1, D) + own[-1:]


# Applies the cap to z, which it overwrites. Adds tanh(z / c) to `weights`, where the backward pass finds it.
def with_cap(self, z_CV: Tensor, weights: List[Tensor], scale: float) -> Tensor:
    cap = float(weights[-1])
    if cap == 0.0:
        weights.append(z_CV.new_empty([0]))
        return z_CV if scale == 1.0 else z_CV.mul_(scale)
    weights.append(z_CV.div_(cap).tanh_())
    return z_CV * (cap * scale)


def capped_chunk_logits(self, x_CD: Tensor, weights: List[Tensor], scale: float, is_bf16: Tensor) -> Tensor:
    return self.with_cap(self.chunk_logits(x_CD, weights[0:-1], 1.0, is_bf16), weights, scale)


# Overwrites dlogits.
def capped_chunk_logits_backward(
    self,
    dlogits_CV: Tensor,
    x_CD: Tensor,
    weights: List[Tensor],
    grads: List[Tensor],
    factor: float,
    accumulate: Tensor,
    is_bf16: Tensor,
) -> Tensor:
    if weights[-1].numel() != 0:
        torch.tanh_backward(dlogits_CV, weights[-1], grad_input=dlogits_CV)
    return self.chunk_logits_backward(dlogits_CV, x_CD, weights[0:-2], grads[0:-1], factor, accumulate, is_bf16)
