# The final norm and the losses with fused kernels. Arguments and names are those of the stock head.ts and objective.ts.
# Logits and their gradient stay in the dtype of the weights. Probabilities and losses are computed in fp32.


def fused_head_norm(self, h_BSD: Tensor, norm_weight: Tensor, eps: Tensor) -> List[Tensor]:
    x, rstd = self.normalize(h_BSD, norm_weight, eps, torch.float32)
    return [x, rstd]


def fused_head_norm_backward(
    self, dx_ND: Tensor, h_BSD: Tensor, rstd: Tensor, norm_weight: Tensor, norm_grad: Tensor, accumulate: Tensor
) -> Tensor:
    none = self.absent(h_BSD)
    return self.normalize_backward(dx_ND, h_BSD, rstd, norm_weight, norm_grad, none, none, False, accumulate)


# Returns the chunk's rows of x.
def chunk_rows(self, x: Tensor, chunk: Tensor) -> Tensor:
    return x.view(-1, x.size(-1))[int(chunk[FIRST_ROW]) : int(chunk[END_ROW])]


# Returns a mask [C, 1] of the chunk's rows that have no target.
def chunk_ignored(self, targets_BS: Tensor, chunk: Tensor) -> Tensor:
    return self.chunk_rows(targets_BS.view(-1, 1), chunk) == int(chunk[IGNORE_INDEX])


def unscaled_logits(self, x_CD: Tensor, weights: List[Tensor]) -> Tensor:
    blocks: List[Tensor] = []
    for i in range(len(weights)):
        blocks.append(F.linear(x_CD, weights[i]))
    return blocks[0] if len(blocks) == 1 else torch.cat(blocks, dim=1)


# See capped.ts.
def capped_unscaled_logits(self, x_CD: Tensor, weights: List[Tensor]) -> Tensor:
    return self.with_cap(self.unscaled_logits(x_CD, weights[0:-1]), weights, 1.0)


# Returns the targets' negative log-likelihoods [C, 1], given the results of softmax_sums.
def target_losses(self, logits: Tensor, targets_C1: Tensor, peak: Tensor, log_sum: Tensor, scale: float) -> Tensor:
    return (peak - logits.gather(1, targets_C1).float() * scale) + log_sum


def add_losses(self, loss_sum: Tensor, loss_C1: Tensor, ignored_C1: Tensor) -> Tensor:
    return loss_sum.add_(loss_C1.masked_fill(ignored_C1, 0.0).to(torch.float64).sum())


def fused_head_chunk(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    dx_ND: Tensor,
    weight_grad: Tensor,
    loss_sum: Tensor,
    chunk: Tensor,
    factors: Tensor,
    is_bf16: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    D = x_BSD.size(-1)
    smoothing, z, scale = float(factors[LABEL_SMOOTHING]), float(factors[Z_LOSS]), float(factors[LOGIT_SCALE])
    weights = self.row_blocks(weight, more, matrix=0, matrices=2, D=D)
    grads = self.row_blocks(weight_grad, more, matrix=1, matrices=2, D=D)
    x_CD = self.operand_rows(self.chunk_rows(x_BSD, chunk), weight.dtype)
    targets_C1, ignored_C1 = self.chunk_targets(targets_BS, chunk), self.chunk_ignored(targets_BS, chunk)

    logits = self.unscaled_logits(x_CD, weights)
    peak, log_sum, _ = self.softmax_sums(logits, scale)
    loss_C1 = self.target_losses(logits, targets_C1, peak, log_sum, scale)
    mask_C1 = (~ignored_C1).float()
    of_p = mask_C1
    if smoothing != 0.0:
        uniform_loss = peak + log_sum - logits.mean(-1, keepdim=True, dtype=torch.float32) * scale
        loss_C1 = loss_C1 * (1.0 - smoothing) + uniform_loss * smoothing
    if z != 0.0:
        lse_C1 = peak + log_sum
        loss_C1 = loss_C1 + lse_C1 * lse_C1 * z
        of_p = mask_C1 * (lse_C1 * (2.0 * z) + 1.0)
    self.add_losses(loss_sum, loss_C1, ignored_C1)

    # The gradient replaces the logits.
    torch.ops.steel.softmax_gradient(
        logits, logits, peak, log_sum, targets_C1.float(), of_p, self.absent(logits), mask_C1, scale, smoothing
    )
    factor = float(factors[LOSS_GRADIENT]) * scale
    dx = self.chunk_logits_backward(logits, x_CD, weights, grads, factor, chunk[ACCUMULATES], is_bf16)
    self.chunk_rows(dx_ND, chunk).copy_(dx).mul_(factor)
    return loss_sum


def fused_head_loss(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    loss_sum: Tensor,
    chunk: Tensor,
    factors: Tensor,
    is_bf16: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    scale = float(factors[LOGIT_SCALE])
    weights = self.row_blocks(weight, more, matrix=0, matrices=1, D=x_BSD.size(-1))
    logits = self.unscaled_logits(self.operand_rows(self.chunk_rows(x_BSD, chunk), weight.dtype), weights)
    peak, log_sum, _ = self.softmax_sums(logits, scale)
    nll = self.target_losses(logits, self.chunk_targets(targets_BS, chunk), peak, log_sum, scale)
    return self.add_losses(loss_sum, nll, self.chunk_ignored(targets_BS, chunk))


def fused_head_seen(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    out_N2: Tensor,
    chunk: Tensor,
    is_bf16: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    weights = self.row_blocks(weight, more, matrix=0, matrices=1, D=x_BSD.size(-1))
    logits = self.unscaled_logits(self.operand_rows(self.chunk_rows(x_BSD, chunk), weight.dtype), weights)
    peak, log_sum, entropy = self.softmax_sums(logits, 1.0)
    out = self.chunk_rows(out_N2, chunk)
    out[:, 0:1].copy_(-self.target_losses(logits, self.chunk_targets(targets_BS, chunk), peak, log_sum, 1.0))
    if int(chunk[USES_ENTROPY]) == 1:
        out[:, 1:2].copy_(entropy)
    return out_N2


def fused_head_weighted(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    dout_N2: Tensor,
    dx_ND: Tensor,
    weight_grad: Tensor,
    chunk: Tensor,
    is_bf16: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    D = x_BSD.size(-1)
    weights = self.row_blocks(weight, more, matrix=0, matrices=2, D=D)
    grads = self.row_blocks(weight_grad, more, matrix=1, matrices=2, D=D)
    x_CD = self.operand_rows(self.chunk_rows(x_BSD, chunk), weight.dtype)
    logits = self.unscaled_logits(x_CD, weights)
    peak, log_sum, entropy = self.softmax_sums(logits, 1.0)
    of_target, of_entropy = (-self.chunk_rows(dout_N2, chunk)).chunk(2, dim=1)
    of_p, of_p_log_p = of_target, self.absent(logits)
    if int(chunk[USES_ENTROPY]) == 1:
        of_p, of_p_log_p = of_target + of_entropy * entropy, of_entropy
    targets_C1 = self.chunk_targets(targets_BS, chunk).float()
    torch.ops.steel.softmax_gradient(logits, logits, peak, log_sum, targets_C1, of_p, of_p_log_p, of_target, 1.0, 0.0)
    dx = self.chunk_logits_backward(logits, x_CD, weights, grads, 1.0, chunk[ACCUMULATES], is_bf16)
    self.chunk_rows(dx_ND, chunk).copy_(dx)
    return dx_ND
