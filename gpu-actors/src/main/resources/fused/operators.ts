# The operators of kernels.cu, with the allocation of their results. Names and shapes are those of layer.ts.
# An operator takes views of up to three dimensions, in fp32 or bf16, and computes in fp32. An empty tensor is absent.

# The rows that one thread adds up for a norm weight's gradient.
ROWS_PER_SUM = 64


def absent(self, like: Tensor) -> Tensor:
    return torch.empty([0], device=like.device)


def new_like(self, x: Tensor, dtype: torch.dtype) -> Tensor:
    return torch.empty(x.size(), dtype=dtype, device=x.device)


# Allocates one fp32 value for each row of x.
def new_row_values(self, x: Tensor) -> Tensor:
    return self.new_like(x.narrow(-1, 0, 1), torch.float32)


# Returns the fp32 residual h plus the output of a block.
def add_residual(self, h: Tensor, branch: Tensor) -> Tensor:
    total = self.new_like(h, torch.float32)
    torch.ops.steel.add(total, h, branch.view_as(h))
    return total


# Returns x as the operand of a matmul: [.., D] -> [N, D].
def operand_rows(self, x: Tensor, dtype: torch.dtype) -> Tensor:
    x_ND = x.view(-1, x.size(-1))
    if x.dtype == dtype:
        return x_ND
    rows = self.new_like(x_ND, dtype)
    torch.ops.steel.add(rows, x_ND, self.absent(x))
    return rows


# Returns the RMSNorm of h, and its rstd.
def normalize(self, h: Tensor, weight: Tensor, eps: Tensor, dtype: torch.dtype) -> Tuple[Tensor, Tensor]:
    y, rstd = self.new_like(h, dtype), self.new_row_values(h)
    torch.ops.steel.norm_forward(y, self.absent(h), rstd, h, self.absent(h), weight, float(eps), False)
    return y, rstd


# Returns h1 = h + branch, its norm y, and its rstd. `to_unit` also divides y by its length, or by at least 1e-12. That
# limit matters only for an h1 near zero, whose RMSNorm multiplies by 1 / sqrt(eps).
def add_and_normalize(
    self, h: Tensor, branch: Tensor, weight: Tensor, eps: Tensor, to_unit: bool, dtype: torch.dtype
) -> Tuple[Tensor, Tensor, Tensor]:
    h1, y, rstd = self.new_like(h, torch.float32), self.new_like(h, dtype), self.new_row_values(h)
    offset = float(eps) * 1e-24 if to_unit else float(eps)
    torch.ops.steel.norm_forward(y, h1, rstd, h, branch.view_as(h), weight, offset, to_unit)
    return h1, y, rstd


# Computes a norm's output again, as the operand [N, D] of a matmul.
def normalize_again(self, h: Tensor, rstd: Tensor, weight: Tensor, dtype: torch.dtype) -> Tensor:
    y = self.new_like(h, dtype)
    torch.ops.steel.norm_output(y, h, rstd, weight)
    return y.view(-1, h.size(-1))


# Stores the gradient of a norm's weight, unless weight_grad is empty. Rows are [N, D] or [N, H, E].
def store_norm_grad(
    self, weight_grad: Tensor, dy: Tensor, h: Tensor, rstd: Tensor, weight: Tensor, along: Tensor, accumulate: Tensor
) -> Tensor:
    if weight_grad.numel() != 0:
        blocks = (h.size(0) + ROWS_PER_SUM - 1) // ROWS_PER_SUM
        sums = self.new_like(h[:blocks], torch.float32)
        torch.ops.steel.norm_weight_sums(sums, dy, h, rstd, weight, along, ROWS_PER_SUM)
        self.store_grad(weight_grad, sums.view(-1, h.size(-1)).sum(0), accumulate)
    return weight_grad


# Backward pass of normalize and add_and_normalize. Returns the gradient of h, plus d_residual unless that is absent.
# dh_copy_ND is absent, or receives the result as the operand of a matmul.
def normalize_backward(
    self,
    dy: Tensor,
    h_BSD: Tensor,
    rstd: Tensor,
    weight: Tensor,
    weight_grad: Tensor,
    d_residual: Tensor,
    dh_copy_ND: Tensor,
    to_unit: bool,
    accumulate: Tensor,
) -> Tensor:
    D = h_BSD.size(-1)
    dy_ND, h_ND, rstd_N1 = dy.view(-1, D), h_BSD.view(-1, D), rstd.flatten(0, 1)
    dh = self.new_like(h_ND, torch.float32)
    along = self.new_row_values(h_ND) if to_unit else self.absent(dh)
    torch.ops.steel.norm_backward(dh, dh_copy_ND, along, dy_ND, h_ND, rstd_N1, weight, d_residual.view(-1, D), to_unit)
    self.store_norm_grad(weight_grad, dy_ND, h_ND, rstd_N1, weight, along, accumulate)
    return dh.view_as(h_BSD)


# Writes the RoPE of x into y, which may be x. cos, sin and sign are those of apply_rope.
def rotate(self, y_NHE: Tensor, x_NHE: Tensor, cos: Tensor, sin: Tensor, sign: float) -> Tensor:
    half = x_NHE.size(2) // 2
    y1, y2, x1, x2 = y_NHE[:, :, :half], y_NHE[:, :, half:], x_NHE[:, :, :half], x_NHE[:, :, half:]
    torch.ops.steel.rope(y1, y2, x1, x2, cos.view(-1, 2 * half)[:, :half], sin.view(-1, 2 * half)[:, :half], sign)
    return y_NHE


# Returns silu(gate) * up, given both side by side: [N, 2 I] -> [N, I].
def swiglu(self, gate_up: Tensor) -> Tensor:
    gate, up = gate_up.chunk(2, dim=-1)
    z = self.new_like(gate, gate.dtype)
    torch.ops.steel.swiglu(z, gate, up)
    return z


# Returns the gradient of gate_up. z receives the result of swiglu, and may be dz or absent.
def swiglu_backward(self, dz: Tensor, gate_up: Tensor, z: Tensor) -> Tensor:
    I = dz.size(1)
    dgate_up = torch.empty_like(gate_up)
    torch.ops.steel.swiglu_backward(dgate_up[:, :I], dgate_up[:, I:], z, dz, gate_up[:, :I], gate_up[:, I:])
    return dgate_up


# Returns three fp32 values [C, 1] for the scaled logits x: the largest x, log(sum(exp(x - largest))), and the entropy.
def softmax_sums(self, logits_CV: Tensor, scale: float) -> Tuple[Tensor, Tensor, Tensor]:
    peak = self.new_row_values(logits_CV)
    log_sum, entropy = torch.empty_like(peak), torch.empty_like(peak)
    torch.ops.steel.softmax_sums(logits_CV, peak, log_sum, entropy, scale)
    return peak, log_sum, entropy
