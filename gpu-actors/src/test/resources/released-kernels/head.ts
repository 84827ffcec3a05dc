# The final norm, the LM head and chunked cross-entropy. N = B * S rows, C rows per chunk, D hidden size, V vocabulary size.
# Only C x V logits exist at a time, and their gradient is computed without autograd.
# weight is the first row block of the LM head's matrix, and `more` has any further blocks.

def head_norm(self: __torch__.Kernels, h_BSD: Tensor, gain: Tensor, eps: Tensor) -> List[Tensor]:
  r = (self).reciprocal_rms(h_BSD, eps, )
  return [(self).normed(h_BSD, r, gain, ), r]

def head_norm_backward(self: __torch__.Kernels, gradient_ND: Tensor, h_BSD: Tensor, r: Tensor, gain: Tensor, sum_gain: Tensor, mode: Tensor) -> Tensor:
  zero = torch.zeros([], dtype=6, device=ops.prim.device(h_BSD))
  return (self).norm_backward(torch.view_as(gradient_ND, h_BSD), h_BSD, r, gain, sum_gain, zero, mode, )

# Returns the weights for the matmuls: an fp32 copy if bf16 matmuls run in fp32, and otherwise the weights themselves.
def head_weights(self: __torch__.Kernels, weight: Tensor, layout: Tensor) -> Tensor:
  dims = (self).read_layout(layout, )
  r = weight
  if (self).widened(weight, dims, ):
    r = torch.to(weight, 6)
  return r

# Casts x to the dtype of weight_VD. narrow is 1 if the model's weights are bf16, in which case x is first rounded to bf16.
def head_rows(self: __torch__.Kernels, x_CD: Tensor, weight_VD: Tensor, narrow: Tensor) -> Tensor:
  x = x_CD
  if int(narrow) == 1:
    x = torch.to(x_CD, 15)
  return torch.to(x, ops.prim.dtype(weight_VD))

# Returns the logits for one block. The matmul's result is rounded to the model's weight dtype, and later steps are fp32.
def block_logits(self: __torch__.Kernels, x_CD: Tensor, weight_VD: Tensor, scale: float, narrow: Tensor) -> Tensor:
  x = (self).head_rows(x_CD, weight_VD, narrow, )
  if ops.prim.dtype(weight_VD) == 6:
    if ops.prim.is_cuda(x):
      logits = torch.linear(x, weight_VD)
    else:
      logits = ops.mkldnn._linear_pointwise(x, weight_VD, None, "none", annotate(List[Optional[number]], []), "")
    if int(narrow) == 1:
      logits = torch.to(torch.to(logits, 15), 6)
  else:
    logits = torch.to(torch.linear(x, weight_VD), 6)
  if scale != 1.:
    torch.mul_(logits, scale)
  return logits

def chunk_logits(self: __torch__.Kernels, x_CD: Tensor, weights: List[Tensor], scale: float, narrow: Tensor) -> Tensor:
  blocks = annotate(List[Tensor], [])
  for i in range(torch.len(weights)):
    torch.append(blocks, (self).block_logits(x_CD, weights[i], scale, narrow, ))
  logits = blocks[0]
  if torch.len(blocks) > 1:
    logits = torch.cat(blocks, 1)
  return logits

# sum = mode * sum + factor * x, in fp32. CUDA uses one fused pass.
# That rounds differently, so the CPU keeps three separate passes.
def store_scaled(self: __torch__.Kernels, sum: Tensor, x: Tensor, factor: float, mode: Tensor) -> Tensor:
  if ops.prim.is_cuda(sum):
    if int(mode) == 0:
      torch.zero_(sum)
    r = torch.add_(sum, x, alpha=factor)
  else:
    r = (self).store(sum, torch.mul(torch.to(x, 6), factor), mode, )
  return r

# Given the gradient g of the logits, accumulates sums = mode * sums + factor g^T x.
# Returns g @ w, the gradient of x without the factor. sums has empty tensors if the LM head is frozen.
def chunk_backward(self: __torch__.Kernels, g_CV: Tensor, x_CD: Tensor, weights: List[Tensor], sums: List[Tensor], factor: float, mode: Tensor, narrow: Tensor) -> Tensor:
  x = (self).head_rows(x_CD, weights[0], narrow, )
  whole = (self).head_rows(g_CV, weights[0], narrow, )
  dx = x
  first = 0
  for i in range(torch.len(weights)):
    end = first + torch.size(weights[i], 0)
    g = torch.slice(whole, 1, first, end)
    if i == 0:
      dx = torch.mm(g, weights[i])
    else:
      dx = torch.add(torch.to(dx, 6), torch.mm(g, weights[i]))
    if torch.numel(sums[i]) != 0:
      if ops.prim.dtype(x) == 6:
        torch.addmm_(sums[i], torch.t(g), x, beta=int(mode), alpha=factor)
      else:
        (self).store_scaled(sums[i], torch.mm(torch.t(g), x), factor, mode, )
    first = end
  return dx

# Returns [loss, log-sum-exp] for each row. The loss is (1 - e) nll + e mean(-log p), with label smoothing e and no z-loss.
# The softmax overwrites the logits, because they are the largest tensor. The log-sum-exp is recovered from the largest
# probability, which equals 1 / sum(exp(logit - max)).
def chunk_loss(self: __torch__.Kernels, logits: Tensor, index: Tensor, smoothing: float) -> List[Tensor]:
  most_C1 = torch.amax(logits, [-1], True)
  target_C1 = torch.gather(logits, 1, index)
  mean_C1 = target_C1
  if smoothing != 0.:
    mean_C1 = torch.mean(logits, [-1], True)
  p_CV = torch._softmax(logits, -1, False, out=logits)
  lse_C1 = torch.sub(most_C1, torch.log(torch.amax(p_CV, [-1], True)))
  loss_C1 = torch.sub(lse_C1, target_C1)
  if smoothing != 0.:
    flat_C1 = torch.sub(lse_C1, mean_C1)
    loss_C1 = torch.add(torch.mul(loss_C1, 1. - smoothing), torch.mul(flat_C1, smoothing))
  return [loss_C1, lse_C1]

# Computes the loss and gradients of one chunk, and adds the summed loss to loss_sum (fp64).
# rows = [first, end, ignore index, mode]. Mode 0 overwrites sum_weight, and mode 1 adds to it.
# factors = [gradient of the loss sum, label smoothing e, z-loss z, logit scale].
# A row's loss is (1 - e) nll + e mean(-log p) + z lse^2, and its gradient is p (1 + 2 z lse) - (1 - e) onehot - e / V.
# Rows whose target is the ignore index have no loss and no gradient.
def head_chunk(self: __torch__.Kernels, x_BSD: Tensor, weight: Tensor, targets_BS: Tensor, gradient_ND: Tensor, sum_weight: Tensor, loss_sum: Tensor, rows: Tensor, factors: Tensor, narrow: Tensor, more: Optional[List[Tensor]]=None) -> Tensor:
  D = torch.size(x_BSD, -1)
  first = int(rows[0])
  end = int(rows[1])
  smoothing = float(factors[1])
  z = float(factors[2])
  weights = (self).row_blocks(weight, more, 0, 2, D, )
  sums = (self).row_blocks(sum_weight, more, 1, 2, D, )
  x_CD = torch.slice(torch.view(x_BSD, [-1, D]), 0, first, end)
  targets = torch.slice(torch.view(targets_BS, [-1]), 0, first, end)
  ignored = torch.eq(targets, int(rows[2]))
  index = torch.unsqueeze(torch.masked_fill(targets, ignored, 0), 1)
  ignored_C1 = torch.unsqueeze(ignored, 1)
  logits = (self).chunk_logits(x_CD, weights, float(factors[3]), narrow, )
  losses = (self).chunk_loss(logits, index, smoothing, )
  g_CV = logits
  loss_C1 = losses[0]
  if z != 0.:
    loss_C1 = torch.add(loss_C1, torch.mul(torch.mul(losses[1], losses[1]), z))
    torch.mul_(g_CV, torch.add(torch.mul(losses[1], 2. * z), 1.))
  torch.add_(loss_sum, torch.sum(torch.to(torch.masked_fill(loss_C1, ignored_C1, 0.), 7)))
  if smoothing != 0.:
    torch.sub_(g_CV, smoothing / torch.size(g_CV, 1))
  # This updates one element per row, so no additions collide and the result is deterministic on any device.
  torch.scatter_add_(g_CV, 1, index, torch.full([end - first, 1], smoothing - 1., dtype=6, device=ops.prim.device(g_CV)))
  # Apply each row's factor to the two small [C, D] tensors instead of the large [C, V] gradient.
  factor = float(factors[0]) * float(factors[3])
  counted = torch.to(torch.bitwise_not(ignored_C1), 6)
  dx = (self).chunk_backward(g_CV, torch.mul(x_CD, counted), weights, sums, factor, rows[3], narrow, )
  torch.mul_(torch.copy_(torch.slice(gradient_ND, 0, first, end), dx), torch.mul(counted, factor))
  return loss_sum

def head_gradient_rows(self: __torch__.Kernels, x_BSD: Tensor) -> Tensor:
  return torch.empty_like(torch.view(x_BSD, [-1, torch.size(x_BSD, -1)]))

def zero_sum(self: __torch__.Kernels, x: Tensor) -> Tensor:
  return torch.zeros([], dtype=7, device=ops.prim.device(x))

# Adds the loss of one chunk to loss_sum, without computing gradients.
def head_loss(self: __torch__.Kernels, x_BSD: Tensor, weight: Tensor, targets_BS: Tensor, loss_sum: Tensor, rows: Tensor, factors: Tensor, narrow: Tensor, more: Optional[List[Tensor]]=None) -> Tensor:
  D = torch.size(x_BSD, -1)
  x_CD = torch.slice(torch.view(x_BSD, [-1, D]), 0, int(rows[0]), int(rows[1]))
  targets = torch.slice(torch.view(targets_BS, [-1]), 0, int(rows[0]), int(rows[1]))
  ignored = torch.eq(targets, int(rows[2]))
  index = torch.unsqueeze(torch.masked_fill(targets, ignored, 0), 1)
  logits = (self).chunk_logits(x_CD, (self).row_blocks(weight, more, 0, 1, D, ), float(factors[3]), narrow, )
  nll = (self).chunk_loss(logits, index, 0., )[0]
  return torch.add_(loss_sum, torch.sum(torch.to(torch.masked_fill(nll, torch.unsqueeze(ignored, 1), 0.), 7)))

# Writes the rows [first, end) of the logits [N, V].
def head_logits(self: __torch__.Kernels, x_BSD: Tensor, weight: Tensor, logits_NV: Tensor, rows: Tensor, narrow: Tensor, more: Optional[List[Tensor]]=None) -> Tensor:
  D = torch.size(x_BSD, -1)
  first = int(rows[0])
  end = int(rows[1])
  x_CD = torch.slice(torch.view(x_BSD, [-1, D]), 0, first, end)
  logits = (self).chunk_logits(x_CD, (self).row_blocks(weight, more, 0, 1, D, ), 1., narrow, )
  return torch.copy_(torch.slice(logits_NV, 0, first, end), logits)

# Writes the target log-probabilities of the rows [first, end) into log_probs_N.
def head_log_probs(self: __torch__.Kernels, x_BSD: Tensor, weight: Tensor, targets_BS: Tensor, log_probs_N: Tensor, rows: Tensor, narrow: Tensor, more: Optional[List[Tensor]]=None) -> Tensor:
  D = torch.size(x_BSD, -1)
  first = int(rows[0])
  end = int(rows[1])
  x_CD = torch.slice(torch.view(x_BSD, [-1, D]), 0, first, end)
  index = torch.unsqueeze(torch.slice(torch.view(targets_BS, [-1]), 0, first, end), 1)
  logits = (self).chunk_logits(x_CD, (self).row_blocks(weight, more, 0, 1, D, ), 1., narrow, )
  nll = (self).chunk_loss(logits, index, 0., )[0]
  return torch.copy_(torch.slice(log_probs_N, 0, first, end), torch.neg(torch.squeeze(nll, 1)))

# Returns the logprobs of S tokens with their top A alternatives. before_11D is the hidden state of the preceding token, and
# h_1SD has those of the S tokens, of which the last is unused.
# The result is [S, 1 + 2 A]: each token's log-probability, the top A log-probabilities, and the top A token ids.
def head_alternatives(self: __torch__.Kernels, before_11D: Tensor, h_1SD: Tensor, gain: Tensor, weight: Tensor, targets_1S: Tensor, count: Tensor, narrow: Tensor, eps: Tensor, more: Optional[List[Tensor]]=None) -> Tensor:
  D = torch.size(h_1SD, -1)
  S = torch.size(h_1SD, 1)
  h = torch.cat([before_11D, torch.slice(h_1SD, 1, 0, S - 1)], 1)
  x = (self).normed(h, (self).reciprocal_rms(h, eps, ), gain, )
  C = S
  if ops.prim.is_cuda(x):
    # A GPU prefills long chunks, so limit the rows of logits. DecodingPlan.java relies on this bound.
    C = 256
  rows = torch.split(torch.view(x, [-1, D]), C)
  targets = torch.split(torch.view(targets_1S, [-1, 1]), C)
  found = annotate(List[Tensor], [])
  for i in range(torch.len(rows)):
    logits = (self).chunk_logits(rows[i], (self).row_blocks(weight, more, 0, 1, D, ), 1., narrow, )
    best, ids, = torch.topk(logits, int(count[0]), -1, True, True)
    losses = (self).chunk_loss(logits, targets[i], 0., )
    torch.append(found, torch.cat([torch.neg(losses[0]), torch.sub(best, losses[1]), torch.to(ids, 6)], 1))
  return torch.cat(found, 0)

# Returns the last position of each sequence: [B, S, D] -> [B, 1, D].
def last_rows(self: __torch__.Kernels, h_BSD: Tensor) -> Tensor:
  S = torch.size(h_BSD, 1)
  return torch.clone(torch.slice(h_BSD, 1, S - 1, S), memory_format=0)

# Gathers K of the B * S rows into one sequence: [B, S, D] -> [1, K, D].
def take_rows(self: __torch__.Kernels, h_BSD: Tensor, index_K: Tensor) -> Tensor:
  return torch.unsqueeze(torch.index_select(torch.view(h_BSD, [-1, torch.size(h_BSD, -1)]), 0, index_K), 0)

# Backward pass of take_rows. Unselected rows get a zero gradient. The indices must be unique.
def take_rows_backward(self: __torch__.Kernels, gradient_1KD: Tensor, index_K: Tensor, h_BSD: Tensor) -> Tensor:
  D = torch.size(h_BSD, -1)
  gradient_BSD = torch.zeros_like(h_BSD, dtype=ops.prim.dtype(gradient_1KD))
  torch.index_copy_(torch.view(gradient_BSD, [-1, D]), 0, index_K, torch.view(gradient_1KD, [-1, D]))
  return gradient_BSD
