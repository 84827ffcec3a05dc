# Variable-length flash attention, for bf16 on CUDA. A micro-batch is flattened to N = B * S tokens, and bounds (cu_seqlens)
# splits them into sequences.
# H query heads, K key/value heads, E head size. Key/value heads are not repeated. Log-sum-exps have shape [H, N].
# See stretch in layer.ts for the format of parts.
# The backward pass is deterministic only in libtorch's deterministic mode, which CudaLibtorch.java enables.

# Some GPUs do not support the backward pass for head sizes above 192.
def uses_flash(self: __torch__.Kernels, heads: Tensor) -> bool:
  return ops.prim.is_cuda(heads) and ops.prim.dtype(heads) == 15 and torch.size(heads, -1) <= 192

# Returns [attention output, log-sum-exps]. longest is the maximum sequence length. It must be at least 2, because libtorch
# switches to a decoding layout for a single query.
def flash(self: __torch__.Kernels, qkv: List[Tensor], query_bounds: Tensor, key_bounds: Tensor, longest: int, causal: bool) -> List[Tensor]:
  out, lse, rng, unused, mask, = torch._flash_attention_forward(qkv[0], qkv[1], qkv[2], query_bounds, key_bounds, longest, longest, 0., causal, False)
  return [out, lse]

# Returns the gradients of query [N, H, E], and of key and value [N, K, E].
def flash_backward(self: __torch__.Kernels, g_NHE: Tensor, qkv: List[Tensor], out_NHE: Tensor, lse: Tensor, query_bounds: Tensor, key_bounds: Tensor, longest: int, causal: bool) -> List[Tensor]:
  no_dropout = torch.empty([2], dtype=4, device=ops.prim.device(g_NHE))
  dq, dk, dv, = torch._flash_attention_backward(g_NHE, qkv[0], qkv[1], qkv[2], out_NHE, lse, query_bounds, key_bounds, longest, longest, 0., causal, no_dropout, no_dropout)
  return [dq, dk, dv]

# Views of query, key and value.
def flash_operands(self: __torch__.Kernels, heads_BSHE: Tensor, dims: List[int]) -> List[Tensor]:
  H = (self).query_heads(dims, )
  K = (self).kv_heads(dims, )
  heads = torch.flatten(heads_BSHE, 0, 1)
  return [torch.slice(heads, 1, 0, H), torch.slice(heads, 1, H, H + K), torch.slice(heads, 1, H + K, H + 2 * K)]

# Returns the bounds for sequences of equal length.
def even_bounds(self: __torch__.Kernels, sequences: int, length: int, like: Tensor) -> Tensor:
  return torch.arange(0, (sequences + 1) * length, length, dtype=3, device=ops.prim.device(like))

# Converts parts to ranges of the N flattened tokens, each [query start, query end, key start, key end].
def token_ranges(self: __torch__.Kernels, parts: Optional[Tensor], S: int) -> List[List[int]]:
  ranges = annotate(List[List[int]], [])
  if parts is not None:
    p = annotate(List[int], parts.tolist())
    for i in range(torch.len(p) // 5):
      row = p[5 * i] * S
      torch.append(ranges, [row + p[5 * i + 1], row + p[5 * i + 2], row + p[5 * i + 3], row + p[5 * i + 4]])
  return ranges

# Returns the bounds for the causal call. Each example is a sequence, and so is each row's padding.
# The copy to the device is non-blocking.
def causal_bounds(self: __torch__.Kernels, ranges: List[List[int]], heads_BSHE: Tensor) -> Tensor:
  B = torch.size(heads_BSHE, 0)
  S = torch.size(heads_BSHE, 1)
  if torch.len(ranges) == 0:
    r = (self).even_bounds(B, S, heads_BSHE, )
  else:
    bounds = [0]
    i = 0
    for b in range(B):
      while i < torch.len(ranges) and ranges[i][1] <= (b + 1) * S:
        if ranges[i][1] != bounds[-1]:
          torch.append(bounds, ranges[i][1])
        i = i + 1
      if bounds[-1] != (b + 1) * S:
        torch.append(bounds, (b + 1) * S)
    r = torch.to(torch.tensor(bounds, dtype=3), ops.prim.device(heads_BSHE), 3, True, False)
  return r

# The equivalent of adds_keys in layer.ts for token ranges.
def range_adds_keys(self: __torch__.Kernels, ranges: List[List[int]], i: int) -> bool:
  return i > 0 and ranges[i][0] < ranges[i - 1][1]

def range_of(self: __torch__.Kernels, qkv: List[Tensor], at: List[int]) -> List[Tensor]:
  return [torch.slice(qkv[0], 0, at[0], at[1]), torch.slice(qkv[1], 0, at[2], at[3]), torch.slice(qkv[2], 0, at[2], at[3])]

# Returns [attention output [B, H, S, E], log-sum-exps]. Two cases need an extra non-causal call: padding that attends to the
# preceding example, and completions that attend to a shared prompt.
def flash_attend(self: __torch__.Kernels, heads_BSHE: Tensor, parts: Optional[Tensor], dims: List[int]) -> List[Tensor]:
  S = torch.size(heads_BSHE, 1)
  longest = ops.prim.max(S, 2)
  qkv = (self).flash_operands(heads_BSHE, dims, )
  ranges = (self).token_ranges(parts, S, )
  bounds = (self).causal_bounds(ranges, heads_BSHE, )
  r = (self).flash(qkv, bounds, bounds, longest, True, )
  for i in range(torch.len(ranges)):
    at = ranges[i]
    if at[0] != at[2]:
      queries = (self).even_bounds(1, at[1] - at[0], heads_BSHE, )
      keys = (self).even_bounds(1, at[3] - at[2], heads_BSHE, )
      own = (self).flash((self).range_of(qkv, at, ), queries, keys, longest, False, )
      out = torch.slice(r[0], 0, at[0], at[1])
      lse = torch.slice(r[1], 1, at[0], at[1])
      if (self).range_adds_keys(ranges, i, ):
        merged = (self).merge_attention(torch.transpose(out, 0, 1), lse, torch.transpose(own[0], 0, 1), own[1], )
      else:
        torch.copy_(out, own[0])
        torch.copy_(lse, own[1])
  return [(self).heads_first(r[0], S, ), r[1]]

# [N, H, E] -> [B, H, S, E].
def heads_first(self: __torch__.Kernels, x_NHE: Tensor, S: int) -> Tensor:
  return torch.transpose(torch.unflatten(x_NHE, 0, [-1, S]), 1, 2)

# Returns the gradients of query [B, H, S, E], and of key and value [B, K, S, E].
def flash_attend_backward(self: __torch__.Kernels, g_BHSE: Tensor, heads_BSHE: Tensor, attended: Tensor, lse: Tensor, parts: Optional[Tensor], dims: List[int]) -> List[Tensor]:
  S = torch.size(heads_BSHE, 1)
  longest = ops.prim.max(S, 2)
  qkv = (self).flash_operands(heads_BSHE, dims, )
  g = torch.flatten(torch.transpose(g_BHSE, 1, 2), 0, 1)
  out = torch.flatten(torch.transpose(attended, 1, 2), 0, 1)
  ranges = (self).token_ranges(parts, S, )
  bounds = (self).causal_bounds(ranges, heads_BSHE, )
  # An infinite log-sum-exp makes a query's probabilities zero, which excludes the query from the causal call.
  causal_lse = lse
  if parts is not None:
    causal_lse = torch.clone(lse)
  for i in range(torch.len(ranges)):
    if ranges[i][0] != ranges[i][2] and not (self).range_adds_keys(ranges, i, ):
      torch.fill_(torch.slice(causal_lse, 1, ranges[i][0], ranges[i][1]), inf)
  d = (self).flash_backward(g, qkv, out, causal_lse, bounds, bounds, longest, True, )
  for i in range(torch.len(ranges)):
    at = ranges[i]
    if at[0] != at[2]:
      queries = (self).even_bounds(1, at[1] - at[0], heads_BSHE, )
      keys = (self).even_bounds(1, at[3] - at[2], heads_BSHE, )
      own_lse = torch.contiguous(torch.slice(lse, 1, at[0], at[1]))
      own = (self).flash_backward(torch.slice(g, 0, at[0], at[1]), (self).range_of(qkv, at, ), torch.slice(out, 0, at[0], at[1]), own_lse, queries, keys, longest, False, )
      sums = (self).range_of(d, at, )
      for j in range(3):
        torch.add_(sums[j], own[j])
  return [(self).heads_first(d[0], S, ), (self).heads_first(d[1], S, ), (self).heads_first(d[2], S, )]
