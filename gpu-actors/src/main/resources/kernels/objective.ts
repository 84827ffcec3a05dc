# Kernels for losses that depend on the log-probabilities of the target tokens. Names and shapes are those of head.ts.

# `chunk` has one more integer than in head.ts.
USES_ENTROPY = 4


# Returns the chunk's targets as [C, 1]. An ignored target is replaced with token 0.
def chunk_targets(self, targets_BS: Tensor, chunk: Tensor) -> Tensor:
    targets = targets_BS.view(-1)[int(chunk[FIRST_ROW]) : int(chunk[END_ROW])]
    return targets.masked_fill(targets == int(chunk[IGNORE_INDEX]), 0).unsqueeze(1)


# Writes each target's log-probability into column 0 of out_N2, and the entropy at its position into column 1.
def head_seen(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    out_N2: Tensor,
    chunk: Tensor,
    is_bf16: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    D = x_BSD.size(-1)
    x_CD = x_BSD.view(-1, D)[int(chunk[FIRST_ROW]) : int(chunk[END_ROW])]
    logits = self.chunk_logits(x_CD, self.row_blocks(weight, more, matrix=0, matrices=1, D=D), 1.0, is_bf16)
    nll, _ = self.cross_entropy_(logits, self.chunk_targets(targets_BS, chunk), smoothing=0.0)
    probs = logits  # overwritten by cross_entropy_
    out = out_N2[int(chunk[FIRST_ROW]) : int(chunk[END_ROW])]
    out[:, 0:1].copy_(-nll)
    if int(chunk[USES_ENTROPY]) == 1:
        out[:, 1:2].copy_(-torch.xlogy(probs, probs).sum(1, keepdim=True))
    return out_N2


# Backward pass of head_seen. With (w, e) a row of dout_N2, the gradient of the logits is
# w (onehot - p) - e p (log p + entropy).
def head_weighted(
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
    first, end = int(chunk[FIRST_ROW]), int(chunk[END_ROW])
    weights = self.row_blocks(weight, more, matrix=0, matrices=2, D=D)
    grads = self.row_blocks(weight_grad, more, matrix=1, matrices=2, D=D)
    x_CD = x_BSD.view(-1, D)[first:end]
    logits = self.chunk_logits(x_CD, weights, 1.0, is_bf16)
    dlogits = torch._softmax(logits, -1, half_to_float=False, out=logits)  # p, which becomes the gradient in place
    dout_C2 = dout_N2[first:end]
    w_C1 = dout_C2[:, 0:1]
    if int(chunk[USES_ENTROPY]) == 1:
        entropy_term = torch.xlogy(dlogits, dlogits)
        entropy_C1 = -entropy_term.sum(1, keepdim=True)
        entropy_term.add_(dlogits * entropy_C1)
        entropy_term.mul_(dout_C2[:, 1:2])
        dlogits.mul_(w_C1).add_(entropy_term)
    else:
        dlogits.mul_(w_C1)
    dlogits.neg_()
    dlogits.scatter_add_(1, self.chunk_targets(targets_BS, chunk), w_C1)
    dx = self.chunk_logits_backward(dlogits, x_CD, weights, grads, 1.0, chunk[ACCUMULATES], is_bf16)
    dx_ND[first:end].copy_(dx)
    return dx_ND
