# Matmuls in the dtype of the weights, and RMSNorm. N rows, O output features, K input features, D hidden size.
# `accumulate` is a tensor with one integer: 0 overwrites a gradient, and 1 adds to it.


# A CPU without bf16 instructions is several times faster if it upcasts bf16 operands to fp32 and rounds the result.
# That is equivalent to a bf16 matmul with fp32 accumulation.
def needs_upcast(self, x: Tensor, dims: List[int]) -> bool:
    return x.dtype == torch.bfloat16 and dims[UPCASTS_BF16] == 1


# Returns x w^T + bias. x may have any number of leading dimensions. Differentiable.
def linear(self, x: Tensor, w_OK: Tensor, bias: Optional[Tensor], dims: List[int]) -> Tensor:
    if self.needs_upcast(x, dims):
        fp32_bias = bias
        if bias is not None:
            fp32_bias = bias.float()
        return F.linear(x.float(), w_OK.float(), fp32_bias).to(torch.bfloat16)
    return F.linear(x, w_OK, bias)


# Returns a @ b, with batched or broadcast leading dimensions. Differentiable.
def matmul(self, a: Tensor, b: Tensor, dims: List[int]) -> Tensor:
    if self.needs_upcast(a, dims):
        return (a.float() @ b.float()).to(torch.bfloat16)
    return a @ b


# Returns h + x w^T + bias. The residual h is fp32.
def add_linear(self, h_BSD: Tensor, x: Tensor, w_DK: Tensor, bias: Optional[Tensor], dims: List[int]) -> Tensor:
    D = w_DK.size(0)
    if x.dtype == torch.float32:
        K = w_DK.size(1)
        out = torch.addmm(h_BSD.view(-1, D), x.view(-1, K), w_DK.t()).view_as(h_BSD)
        if bias is not None:
            out.add_(bias)
        return out
    return h_BSD + self.linear(x, w_DK, bias, dims).view_as(h_BSD)


# Returns dy @ w, the input gradient of a linear layer.
def linear_input_grad(self, dy_NO: Tensor, w_OK: Tensor, dims: List[int]) -> Tensor:
    if self.needs_upcast(dy_NO, dims):
        return torch.mm(dy_NO.float(), w_OK.float()).to(torch.bfloat16)
    return torch.mm(dy_NO, w_OK)


# Stores dy^T x, the weight gradient of a linear layer, in the fp32 tensor grad.
def store_weight_grad(
    self, grad_OK: Tensor, dy_NO: Tensor, x_NK: Tensor, accumulate: Tensor, dims: List[int]
) -> Tensor:
    if dy_NO.dtype == torch.float32 or self.needs_upcast(dy_NO, dims):
        return grad_OK.addmm_(dy_NO.float().t(), x_NK.float(), beta=int(accumulate), alpha=1)
    return self.store_grad(grad_OK, torch.mm(dy_NO.t(), x_NK), accumulate)


# Stores the bias gradient in the fp32 tensor grad. Does nothing if the model has no such bias.
def store_bias_grad(self, grad_O: Tensor, dy_NO: Tensor, accumulate: Tensor) -> Tensor:
    if grad_O.numel() != 0:
        self.store_grad(grad_O, dy_NO.sum(0, dtype=torch.float32), accumulate)
    return grad_O


# Runs one matmul to measure peak FLOP/s. Copying one element to the CPU synchronizes with the GPU.
def square_and_wait(self, x_NN: Tensor) -> Tensor:
    return torch.mm(x_NN, x_NN)[0][0].cpu()


# Returns 1 / sqrt(mean(h^2) + eps) over the last dimension: [.., D] -> [.., 1].
def rms_rstd(self, h: Tensor, eps: Tensor) -> Tensor:
    norm = torch.linalg.vector_norm(h, 2, dim=-1, keepdim=True)
    return torch.rsqrt(norm * norm / h.size(-1) + float(eps))


# RMSNorm, given the result of rms_rstd.
def rms_norm(self, h: Tensor, rstd: Tensor, weight: Tensor) -> Tensor:
    return (h * rstd).mul_(weight)


# RMSNorm backward. Returns the gradient of h, plus the gradient that bypasses the norm:
# dy weight rstd - h rstd^3 / D sum(dy h weight) + d_residual.
# Overwrites dy. Stores the gradient of weight in weight_grad, which is empty if the weight is frozen.
def rms_norm_backward(
    self,
    dy: Tensor,
    h: Tensor,
    rstd: Tensor,
    weight: Tensor,
    weight_grad: Tensor,
    d_residual: Tensor,
    accumulate: Tensor,
) -> Tensor:
    D = h.size(-1)
    dy_h_ND = (dy * h).view(-1, D)
    dot = torch.mv(dy_h_ND, weight).view_as(rstd)
    if weight_grad.numel() != 0:
        weight_grad.addmv_(dy_h_ND.t(), rstd.view(-1), beta=int(accumulate), alpha=1)
    coefficient = rstd * rstd * rstd * dot * (-1.0 / D)
    dy.mul_(weight).mul_(rstd)
    return dy.addcmul_(h, coefficient).add_(d_residual)
