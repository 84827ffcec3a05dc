# Kernels for losses that depend on the log-probabilities of the target tokens.
# N = B * S rows, C rows per chunk, D hidden size, V vocabulary size.
# rows = [first, end, ignore index, mode, whether to use entropies]. An ignored target is replaced with token 0.

def learnt_index(self: __torch__.Kernels, targets_BS: Tensor, rows: Tensor) -> Tensor:
  targets = torch.slice(torch.view(targets_BS, [-1]), 0, int(rows[0]), int(rows[1]))
  return torch.unsqueeze(torch.masked_fill(targets, torch.eq(targets, int(rows[2])), 0), 1)

# Writes each target's log-probability, and the entropy at its position if requested, into seen_N2.
def head_seen(self: __torch__.Kernels, x_BSD: Tensor, weight: Tensor, targets_BS: Tensor, seen_N2: Tensor, rows: Tensor, narrow: Tensor, more: Optional[List[Tensor]]=None) -> Tensor:
  D = torch.size(x_BSD, -1)
  x_CD = torch.slice(torch.view(x_BSD, [-1, D]), 0, int(rows[0]), int(rows[1]))
  logits = (self).chunk_logits(x_CD, (self).row_blocks(weight, more, 0, 1, D, ), 1., narrow, )
  nll = (self).chunk_loss(logits, (self).learnt_index(targets_BS, rows, ), 0., )[0]
  out = torch.slice(seen_N2, 0, int(rows[0]), int(rows[1]))
  _0 = torch.copy_(torch.slice(out, 1, 0, 1), torch.neg(nll))
  if int(rows[4]) == 1:
    _1 = torch.copy_(torch.slice(out, 1, 1, 2), torch.neg(torch.sum(torch.xlogy(logits, logits), [1], True)))
  return seen_N2

# Backward pass of head_seen. w = weights[i, 0] is the loss gradient with respect to the log-probability of target i, and e =
# weights[i, 1] with respect to the entropy at position i.
# The gradient of the logits is w (onehot - p) - e p (log p + entropy). Mode 0 overwrites sum_weight.
def head_weighted(self: __torch__.Kernels, x_BSD: Tensor, weight: Tensor, targets_BS: Tensor, weights_N2: Tensor, gradient_ND: Tensor, sum_weight: Tensor, rows: Tensor, narrow: Tensor, more: Optional[List[Tensor]]=None) -> Tensor:
  D = torch.size(x_BSD, -1)
  first = int(rows[0])
  end = int(rows[1])
  blocks = (self).row_blocks(weight, more, 0, 2, D, )
  sums = (self).row_blocks(sum_weight, more, 1, 2, D, )
  x_CD = torch.slice(torch.view(x_BSD, [-1, D]), 0, first, end)
  logits = (self).chunk_logits(x_CD, blocks, 1., narrow, )
  g_CV = torch._softmax(logits, -1, False, out=logits)
  weights_C2 = torch.slice(weights_N2, 0, first, end)
  w_C1 = torch.slice(weights_C2, 1, 0, 1)
  if int(rows[4]) == 1:
    more_CV = torch.xlogy(g_CV, g_CV)
    entropy_C1 = torch.neg(torch.sum(more_CV, [1], True))
    _0 = torch.add_(more_CV, torch.mul(g_CV, entropy_C1))
    _1 = torch.mul_(more_CV, torch.slice(weights_C2, 1, 1, 2))
    _2 = torch.add_(torch.mul_(g_CV, w_C1), more_CV)
  else:
    _3 = torch.mul_(g_CV, w_C1)
  _4 = torch.neg_(g_CV)
  _5 = torch.scatter_add_(g_CV, 1, (self).learnt_index(targets_BS, rows, ), w_C1)
  dx = (self).chunk_backward(g_CV, x_CD, blocks, sums, 1., rows[3], narrow, )
  _6 = torch.copy_(torch.slice(gradient_ND, 0, first, end), dx)
  return gradient_ND
