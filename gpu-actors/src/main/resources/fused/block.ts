# The norms of the general block with fused kernels. In the fused set, they replace the functions of the same name.
# A norm's result has the dtype of the weights, and so has the gradient of a post-norm's input.

# Index into `factors`: 1 if the weights are bf16.
HAS_BF16_WEIGHTS = 5


def block_dtype(self, factors: Tensor) -> torch.dtype:
    return torch.bfloat16 if int(factors[HAS_BF16_WEIGHTS]) == 1 else torch.float32


def block_norm(self, x: Tensor, w: Tensor, factors: Tensor) -> Tensor:
    if w.numel() != 0:
        x, _ = self.normalize(x, w + float(factors[GAIN_OFFSET]), factors[NORM_EPS], self.block_dtype(factors))
    return x


# A post-norm's `bypass` is a single zero.
def block_norm_backward(
    self, dy: Tensor, x: Tensor, w: Tensor, w_grad: Tensor, bypass: Tensor, accumulate: Tensor, factors: Tensor
) -> Tensor:
    if w.numel() == 0:
        return dy.add_(bypass)
    D, none = x.size(-1), self.absent(x)
    x_ND, dy_ND, gain = x.view(-1, D), dy.view(-1, D), w + float(factors[GAIN_OFFSET])
    norm = torch.linalg.vector_norm(x_ND, 2, dim=-1, keepdim=True, dtype=torch.float32)
    rstd = torch.rsqrt(norm * norm / D + float(factors[NORM_EPS]))
    self.store_norm_grad(w_grad, dy_ND, x_ND, rstd, gain, none, accumulate)
    dx = self.new_like(x_ND, x.dtype)
    d_residual = bypass.view(-1, D) if bypass.dim() != 0 else none
    torch.ops.steel.norm_backward(dx, none, none, dy_ND, x_ND, rstd, gain, d_residual, False)
    return dx.view_as(x)
