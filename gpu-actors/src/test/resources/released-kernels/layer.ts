# One decoder layer with grouped-query attention. The backward pass is explicit, except that some feed-forward variants use
# autograd. The residual stream is fp32.
# B sequences, S positions, N = B * S, T cached positions, D hidden size, H query heads, K key/value heads, E head size, I
# intermediate size of an MLP.
# layout.ts describes dims and the parts of the flat vectors matmul and plain.

# Applies RoPE in place: (x1, x2) -> (x1 cos - sign x2 sin, x2 cos + sign x1 sin), with x1 and x2 the halves of a head.
# sign = -1 inverts the rotation. cos and sin are [S, E], or [B, S, E] if each row has its own positions.
def turn(self: __torch__.Kernels, x_BSHE: Tensor, cos_SE: Tensor, sin_SE: Tensor, sign: float) -> Tensor:
  T = ops.prim.dtype(x_BSHE)
  x = torch.chunk(x_BSHE, 2, -1)
  cos = torch.chunk(torch.to(torch.unsqueeze(cos_SE, -2), T), 2, -1)[0]
  sin = torch.chunk(torch.to(torch.unsqueeze(sin_SE, -2), T), 2, -1)[0]
  first = torch.addcmul_(torch.mul(x[0], cos), x[1], sin, value=torch.neg(sign))
  second = torch.addcmul_(torch.mul_(x[1], cos), x[0], sin, value=sign)
  return torch.copy_(x[0], first)

# Applies QK-norm, and returns [factors, heads].
# factors [B, S, 1 + H + K]: r, followed by the reciprocal RMS of each query and key head.
# heads [B, S, H + 2 K + H + K, E]: the normalized query and key, the value, and then query and key before the norm.
def normalized_heads(self: __torch__.Kernels, r_BS1: Tensor, all_BSHE: Tensor, gains: List[Tensor], dims: List[int], eps: Tensor) -> List[Tensor]:
  H = (self).query_heads(dims, )
  K = (self).kv_heads(dims, )
  before = torch.slice(all_BSHE, 2, 0, H + K)
  wide = torch.to(before, 6)
  r_BSH1 = (self).reciprocal_rms(wide, eps, )
  x = torch.mul(wide, r_BSH1)
  torch.mul_(torch.slice(x, 2, 0, H), gains[4])
  torch.mul_(torch.slice(x, 2, H), gains[5])
  heads = torch.cat([torch.to(x, ops.prim.dtype(all_BSHE)), torch.slice(all_BSHE, 2, H + K), before], 2)
  return [torch.cat([r_BS1, torch.squeeze(r_BSH1, 3)], 2), heads]

# QK-norm backward for the heads [first, end). Updates dheads in place, and accumulates the gradient of gain.
def normalized_heads_backward(self: __torch__.Kernels, dheads: Tensor, heads_BSHE: Tensor, factors: Tensor, first: int, end: int, gain: Tensor, sum_gain: Tensor, mode: Tensor) -> Tensor:
  kept = torch.size(dheads, 2)
  d = torch.slice(dheads, 2, first, end)
  x = torch.contiguous(torch.to(torch.slice(heads_BSHE, 2, kept + first, kept + end), 6))
  r = torch.unsqueeze(torch.contiguous(torch.slice(factors, 2, 1 + first, 1 + end)), 3)
  zero = torch.zeros([], dtype=6, device=ops.prim.device(dheads))
  return torch.copy_(d, (self).norm_backward(torch.contiguous(torch.to(d, 6)), x, r, gain, sum_gain, zero, mode, ))

# Applies the input norm, the QKV projection and RoPE. Returns [r, heads]: the reciprocal RMS of h, and the query, key and
# value heads as [B, S, H + 2 K, E]. With QK-norm both results are extended, see normalized_heads.
def attention_before(self: __torch__.Kernels, h_BSD: Tensor, parts: List[Tensor], gains: List[Tensor], cos: Tensor, sin: Tensor, dims: List[int], eps: Tensor) -> List[Tensor]:
  r_BS1 = (self).reciprocal_rms(h_BSD, eps, )
  x = torch.to((self).normed(h_BSD, r_BS1, gains[0], ), ops.prim.dtype(parts[0]))
  qkv = (self).linear(x, torch.view(parts[0], [-1, (self).width(dims, )]), (self).present(parts[1], ), dims, )
  return (self).finished_heads(r_BS1, qkv, gains, cos, sin, dims, eps, )

# The steps of attention_before after the QKV projection: optional QK-norm, then RoPE.
def finished_heads(self: __torch__.Kernels, r_BS1: Tensor, qkv: Tensor, gains: List[Tensor], cos: Tensor, sin: Tensor, dims: List[int], eps: Tensor) -> List[Tensor]:
  H = (self).query_heads(dims, )
  K = (self).kv_heads(dims, )
  all_BSHE = torch.view(qkv, [torch.size(qkv, 0), torch.size(qkv, 1), H + 2 * K, (self).head_size(dims, )])
  if (self).normalizes_heads(dims, ):
    results = (self).normalized_heads(r_BS1, all_BSHE, gains, dims, eps, )
  else:
    results = [r_BS1, all_BSHE]
  turned = (self).turn(torch.slice(results[1], 2, 0, H + K), cos, sin, 1., )
  return [results[0], results[1]]

# Returns query, key and value, each [B, H, S, E].
# Key/value head k is repeated for the query heads k * groups .. (k + 1) * groups - 1.
def query_key_value(self: __torch__.Kernels, heads_BSHE: Tensor, dims: List[int]) -> List[Tensor]:
  H = (self).query_heads(dims, )
  K = (self).kv_heads(dims, )
  query = torch.transpose(torch.slice(heads_BSHE, 2, 0, H), 1, 2)
  key = torch.transpose(torch.slice(heads_BSHE, 2, H, H + K), 1, 2)
  value = torch.transpose(torch.slice(heads_BSHE, 2, H + K, H + 2 * K), 1, 2)
  T = ops.prim.dtype(heads_BSHE)
  if (self).widened(heads_BSHE, dims, ):
    T = 6
  return [torch.to(query, T), torch.to((self).repeat_heads(key, H // K, ), T), torch.to((self).repeat_heads(value, H // K, ), T)]

def repeat_heads(self: __torch__.Kernels, x: Tensor, groups: int) -> Tensor:
  r = x
  if groups != 1:
    s = torch.size(x)
    wide = torch.expand(torch.unsqueeze(x, 2), [s[0], s[1], groups, s[2], s[3]])
    r = torch.reshape(wide, [s[0], s[1] * groups, s[2], s[3]])
  return r

# Sums over each group of query heads, as the backward pass of repeat_heads: [B, S, H, E] -> [B, S, K, E].
def add_groups(self: __torch__.Kernels, x_BSHE: Tensor, kv: int) -> Tensor:
  s = torch.size(x_BSHE)
  r = x_BSHE
  if s[2] != kv:
    r = torch.sum(torch.view(x_BSHE, [s[0], s[1], kv, s[2] // kv, s[3]]), [3])
  return r

# Applies the output projection and adds the residual h.
def add_attended(self: __torch__.Kernels, h_BSD: Tensor, attended_BHSE: Tensor, parts: List[Tensor], dims: List[int]) -> Tensor:
  o = torch.to(torch.reshape(torch.transpose(attended_BHSE, 1, 2), [torch.size(h_BSD, 0), torch.size(h_BSD, 1), -1]), ops.prim.dtype(parts[2]))
  return (self).add_linear(h_BSD, o, torch.view(parts[2], [(self).width(dims, ), -1]), (self).present(parts[3], ), dims, )

# Causal or full attention on [B, H, S, E]. Returns [attention output, log-sum-exps].
# The log-sum-exps have the layout that the device's backward kernel expects.
def attend(self: __torch__.Kernels, query: Tensor, key: Tensor, value: Tensor, causal: bool) -> List[Tensor]:
  if ops.prim.is_cuda(query):
    q = torch.transpose(query, 1, 2)
    k = torch.transpose(key, 1, 2)
    v = torch.transpose(value, 1, 2)
    out, lse, seed, offset, Q, K, = torch._efficient_attention_forward(q, k, v, None, None, None, None, None, 0., int(causal), True)
    r = [torch.transpose(out, 1, 2), lse]
  else:
    out, lse, = torch._scaled_dot_product_flash_attention_for_cpu(query, key, value, 0., causal)
    r = [out, lse]
  return r

# Returns the gradients of query, key and value, each [B, H, S, E].
# CUDA uses a single split over the keys, because several splits would be summed in a nondeterministic order.
def attend_backward(self: __torch__.Kernels, g_BHSE: Tensor, qkv: List[Tensor], attended: Tensor, lse: Tensor, causal: bool) -> List[Tensor]:
  if ops.prim.is_cuda(g_BHSE):
    S = torch.size(attended, 2)
    T = torch.size(qkv[1], 2)
    no_dropout = torch.empty([], dtype=4)
    g = torch.transpose(g_BHSE, 1, 2)
    out = torch.transpose(attended, 1, 2)
    q = torch.transpose(qkv[0], 1, 2)
    k = torch.transpose(qkv[1], 1, 2)
    v = torch.transpose(qkv[2], 1, 2)
    dq, dk, dv, dbias, = torch._efficient_attention_backward(g, q, k, v, None, out, None, None, S, T, lse, 0., no_dropout, no_dropout, int(causal), False, num_splits_key=1)
    r = [torch.transpose(dq, 1, 2), torch.transpose(dk, 1, 2), torch.transpose(dv, 1, 2)]
  else:
    dq, dk, dv, = torch._scaled_dot_product_flash_attention_for_cpu_backward(g_BHSE, qkv[0], qkv[1], qkv[2], attended, lse, 0., causal)
    r = [dq, dk, dv]
  return r

# Returns a view of one attention segment's queries (keys = 0) or keys (keys = 1).
# Segments keep packed examples from attending to each other, and hide padding from layers that mix all positions. parts has
# five integers per segment: [row, query start, query end, key start, key end].
# A segment is causal if its queries and keys start at the same position. Queries outside all segments attend to nothing. A
# segment may also add keys to the queries of the directly preceding segments, which lets the completions of a group attend to
# their shared prompt.
def stretch(self: __torch__.Kernels, x_BHSE: Tensor, parts: Tensor, part: int, keys: int) -> Tensor:
  row = int(parts[5 * part])
  first = int(parts[5 * part + 1 + 2 * keys])
  end = int(parts[5 * part + 2 + 2 * keys])
  return torch.slice(torch.slice(x_BHSE, 0, row, row + 1), 2, first, end)

def together(self: __torch__.Kernels, parts: Tensor, part: int) -> bool:
  return int(parts[5 * part + 1]) == int(parts[5 * part + 3])

def adds_keys(self: __torch__.Kernels, parts: Tensor, part: int) -> bool:
  return part > 0 and int(parts[5 * part]) == int(parts[5 * part - 5]) and int(parts[5 * part + 1]) < int(parts[5 * part - 3])

# Merges attention over additional keys into attended [.., S, E] and its log-sum-exps [.., S], in place.
# Given the merged results, the backward pass of each set of keys computes that set's share of the gradients.
def merge_attention(self: __torch__.Kernels, attended: Tensor, lse: Tensor, more: Tensor, more_lse: Tensor) -> Tensor:
  share = torch.unsqueeze(torch.sigmoid(torch.sub(more_lse, lse)), -1)
  torch.copy_(attended, torch.lerp(torch.to(attended, 6), torch.to(more, 6), share))
  return torch.copy_(lse, torch.logaddexp(lse, more_lse))

def attend_apart(self: __torch__.Kernels, qkv: List[Tensor], parts: Tensor) -> List[Tensor]:
  attended = torch.zeros_like(qkv[0])
  lse_BHS = torch.zeros(torch.slice(torch.size(qkv[0]), 0, 3), dtype=6, device=ops.prim.device(qkv[0]))
  for i in range(torch.size(parts, 0) // 5):
    query = (self).stretch(qkv[0], parts, i, 0, )
    own = (self).attend(query, (self).stretch(qkv[1], parts, i, 1, ), (self).stretch(qkv[2], parts, i, 1, ), (self).together(parts, i, ), )
    out = (self).stretch(attended, parts, i, 0, )
    lse = (self).stretch(lse_BHS, parts, i, 0, )
    own_lse = torch.slice(own[1], 2, 0, torch.size(query, 2))
    if (self).adds_keys(parts, i, ):
      merged = (self).merge_attention(out, lse, own[0], own_lse, )
    else:
      torch.copy_(out, own[0])
      torch.copy_(lse, own_lse)
  return [attended, lse_BHS]

def attend_apart_backward(self: __torch__.Kernels, g_BHSE: Tensor, qkv: List[Tensor], attended: Tensor, lse_BHS: Tensor, parts: Tensor) -> List[Tensor]:
  r = [torch.zeros_like(qkv[0]), torch.zeros_like(qkv[1]), torch.zeros_like(qkv[2])]
  for i in range(torch.size(parts, 0) // 5):
    own = [(self).stretch(qkv[0], parts, i, 0, ), (self).stretch(qkv[1], parts, i, 1, ), (self).stretch(qkv[2], parts, i, 1, )]
    lse = torch.contiguous((self).stretch(lse_BHS, parts, i, 0, ))
    if ops.prim.is_cuda(lse):
      # Restore the layout of the CUDA forward pass, which pads the log-sum-exps to a multiple of 32.
      lse = torch.constant_pad_nd(lse, [0, (32 - torch.size(lse, 2) % 32) % 32], inf)
    g = (self).stretch(g_BHSE, parts, i, 0, )
    d = (self).attend_backward(g, own, (self).stretch(attended, parts, i, 0, ), lse, (self).together(parts, i, ), )
    for j in range(3):
      torch.add_((self).stretch(r[j], parts, i, int(j > 0), ), d[j])
  return r

def attention_behind(self: __torch__.Kernels, h_BSD: Tensor, before: List[Tensor], attention: List[Tensor], parts: List[Tensor], gains: List[Tensor], dims: List[int], eps: Tensor) -> List[Tensor]:
  h1 = (self).add_attended(h_BSD, attention[0], parts, dims, )
  r1 = (self).reciprocal_rms(h1, eps, )
  y = (self).normed(h1, r1, gains[1], )
  return [h1, y, before[0], before[1], attention[0], attention[1], r1]

# Runs attention and the post-attention norm. Returns [h1, y, r, heads, attention output, log-sum-exps, r1].
# h1 = h + attention, and y = norm(h1). r and r1 are the reciprocal RMS of h and h1.
def attention_forward(self: __torch__.Kernels, h_BSD: Tensor, matmul: Tensor, plain: Tensor, cos: Tensor, sin: Tensor, layout: Tensor, eps: Tensor) -> List[Tensor]:
  dims = (self).read_layout(layout, )
  weights = (self).matmul_parts(matmul, dims, )
  gains = (self).plain_parts(plain, dims, )
  before = (self).attention_before(h_BSD, weights, gains, cos, sin, dims, eps, )
  if (self).uses_flash(before[1], ):
    attention = (self).flash_attend(before[1], None, dims, )
  else:
    qkv = (self).query_key_value(before[1], dims, )
    attention = (self).attend(qkv[0], qkv[1], qkv[2], True, )
  return (self).attention_behind(h_BSD, before, attention, weights, gains, dims, eps, )

# Like attention_forward, for rows that parts divides into segments.
def apart_forward(self: __torch__.Kernels, h_BSD: Tensor, matmul: Tensor, plain: Tensor, cos: Tensor, sin: Tensor, layout: Tensor, eps: Tensor, parts: Tensor) -> List[Tensor]:
  dims = (self).read_layout(layout, )
  weights = (self).matmul_parts(matmul, dims, )
  gains = (self).plain_parts(plain, dims, )
  before = (self).attention_before(h_BSD, weights, gains, cos, sin, dims, eps, )
  if (self).uses_flash(before[1], ):
    attention = (self).flash_attend(before[1], parts, dims, )
  else:
    attention = (self).attend_apart((self).query_key_value(before[1], dims, ), parts, )
  return (self).attention_behind(h_BSD, before, attention, weights, gains, dims, eps, )

# Backward pass of the post-attention norm and the output projection, given the gradients of the layer's output and of y.
# Returns the gradients of h1 [B, S, D] and of the attention output [B, H, S, E].
def attended_gradients(self: __torch__.Kernels, g_BSD: Tensor, dy_BSD: Tensor, h1_BSD: Tensor, attended: Tensor, r1: Tensor, parts: List[Tensor], gains: List[Tensor], sums: List[Tensor], gain_sums: List[Tensor], mode: Tensor, dims: List[int]) -> List[Tensor]:
  D = (self).width(dims, )
  T = ops.prim.dtype(parts[0])
  dh1 = (self).norm_backward(dy_BSD, h1_BSD, r1, gains[1], gain_sums[1], g_BSD, mode, )
  dh1_ND = torch.to(torch.view(dh1, [-1, D]), T)
  o_ND = torch.to(torch.reshape(torch.transpose(attended, 1, 2), [torch.size(dh1_ND, 0), -1]), T)
  stored = (self).add_product(torch.view(sums[2], [D, -1]), dh1_ND, o_ND, mode, dims, )
  bias = (self).add_bias_gradient(sums[3], dh1_ND, mode, )
  do_ND = torch.to((self).product_back(dh1_ND, torch.view(parts[2], [D, -1]), dims, ), ops.prim.dtype(attended))
  return [dh1, torch.transpose(torch.view(do_ND, torch.size(torch.transpose(attended, 1, 2))), 1, 2)]

# Backpropagates the gradients of query, key and value through RoPE and QK-norm, and accumulates the gradients of the QK-norm
# gains. Returns the gradient of the QKV projection's output, [N, (H + 2 K) E].
def projection_gradient(self: __torch__.Kernels, d: List[Tensor], factors: Tensor, heads_BSHE: Tensor, gains: List[Tensor], cos: Tensor, sin: Tensor, sum_query: Tensor, sum_key: Tensor, mode: Tensor, dims: List[int]) -> Tensor:
  H = (self).query_heads(dims, )
  K = (self).kv_heads(dims, )
  dheads = torch.empty_like(torch.slice(heads_BSHE, 2, 0, H + 2 * K), memory_format=0)
  torch.copy_(torch.slice(dheads, 2, 0, H), torch.transpose(d[0], 1, 2))
  torch.copy_(torch.slice(dheads, 2, H, H + K), (self).add_groups(torch.transpose(d[1], 1, 2), K, ))
  torch.copy_(torch.slice(dheads, 2, H + K, H + 2 * K), (self).add_groups(torch.transpose(d[2], 1, 2), K, ))
  turned = (self).turn(torch.slice(dheads, 2, 0, H + K), cos, sin, -1., )
  if (self).normalizes_heads(dims, ):
    query = (self).normalized_heads_backward(dheads, heads_BSHE, factors, 0, H, gains[4], sum_query, mode, )
    key = (self).normalized_heads_backward(dheads, heads_BSHE, factors, H, H + K, gains[5], sum_key, mode, )
  return torch.view(dheads, [torch.size(dheads, 0) * torch.size(dheads, 1), -1])

# Backward pass of attention_before, given the gradients of h1 and of query, key and value.
# Accumulates the parameter gradients and returns the gradient of h.
def heads_backward(self: __torch__.Kernels, dh1: Tensor, d: List[Tensor], h_BSD: Tensor, factors: Tensor, heads_BSHE: Tensor, parts: List[Tensor], gains: List[Tensor], cos: Tensor, sin: Tensor, sums: List[Tensor], gain_sums: List[Tensor], mode: Tensor, dims: List[int]) -> Tensor:
  D = (self).width(dims, )
  T = ops.prim.dtype(parts[0])
  r = torch.contiguous(torch.slice(factors, 2, 0, 1))
  d_NO = (self).projection_gradient(d, factors, heads_BSHE, gains, cos, sin, gain_sums[4], gain_sums[5], mode, dims, )
  x_ND = torch.to(torch.view((self).normed(h_BSD, r, gains[0], ), [-1, D]), T)
  bias = (self).add_bias_gradient(sums[1], d_NO, mode, )
  weight = (self).add_product(torch.view(sums[0], [-1, D]), d_NO, x_ND, mode, dims, )
  dx = torch.view_as(torch.to((self).product_back(d_NO, torch.view(parts[0], [-1, D]), dims, ), 6), h_BSD)
  return (self).norm_backward(dx, h_BSD, r, gains[0], gain_sums[0], dh1, mode, )

# Backward pass of attention_forward, given the gradients of the layer's output and of y.
# Accumulates the parameter gradients and returns the gradient of h.
def attention_backward(self: __torch__.Kernels, g_BSD: Tensor, dy_BSD: Tensor, h_BSD: Tensor, h1_BSD: Tensor, r: Tensor, heads_BSHE: Tensor, attended: Tensor, lse: Tensor, r1: Tensor, matmul: Tensor, plain: Tensor, cos: Tensor, sin: Tensor, sum_matmul: Tensor, sum_plain: Tensor, mode: Tensor, layout: Tensor) -> Tensor:
  dims = (self).read_layout(layout, )
  weights = (self).matmul_parts(matmul, dims, )
  sums = (self).matmul_parts(sum_matmul, dims, )
  gains = (self).plain_parts(plain, dims, )
  gain_sums = (self).plain_parts(sum_plain, dims, )
  gradients = (self).attended_gradients(g_BSD, dy_BSD, h1_BSD, attended, r1, weights, gains, sums, gain_sums, mode, dims, )
  dh1 = gradients[0]
  do_BHSE = gradients[1]
  if (self).uses_flash(heads_BSHE, ):
    d = (self).flash_attend_backward(do_BHSE, heads_BSHE, attended, lse, None, dims, )
  else:
    d = (self).attend_backward(do_BHSE, (self).query_key_value(heads_BSHE, dims, ), attended, lse, True, )
  return (self).heads_backward(dh1, d, h_BSD, r, heads_BSHE, weights, gains, cos, sin, sums, gain_sums, mode, dims, )

# Like attention_backward, for rows that parts divides into segments.
def apart_backward(self: __torch__.Kernels, g_BSD: Tensor, dy_BSD: Tensor, h_BSD: Tensor, h1_BSD: Tensor, r: Tensor, heads_BSHE: Tensor, attended: Tensor, lse: Tensor, r1: Tensor, matmul: Tensor, plain: Tensor, cos: Tensor, sin: Tensor, sum_matmul: Tensor, sum_plain: Tensor, mode: Tensor, layout: Tensor, parts: Tensor) -> Tensor:
  dims = (self).read_layout(layout, )
  weights = (self).matmul_parts(matmul, dims, )
  sums = (self).matmul_parts(sum_matmul, dims, )
  gains = (self).plain_parts(plain, dims, )
  gain_sums = (self).plain_parts(sum_plain, dims, )
  gradients = (self).attended_gradients(g_BSD, dy_BSD, h1_BSD, attended, r1, weights, gains, sums, gain_sums, mode, dims, )
  dh1 = gradients[0]
  do_BHSE = gradients[1]
  if (self).uses_flash(heads_BSHE, ):
    d = (self).flash_attend_backward(do_BHSE, heads_BSHE, attended, lse, parts, dims, )
  else:
    d = (self).attend_apart_backward(do_BHSE, (self).query_key_value(heads_BSHE, dims, ), attended, lse, parts, )
  return (self).heads_backward(dh1, d, h_BSD, r, heads_BSHE, weights, gains, cos, sin, sums, gain_sums, mode, dims, )

# Causal attention for S new positions of one sequence.
# Writes their keys and values to the positions [past, past + S) of the sequence's KV cache [1, K, T, E].
def attend_cached(self: __torch__.Kernels, heads_1SHE: Tensor, keys: Tensor, values: Tensor, past: int, dims: List[int]) -> Tensor:
  H = (self).query_heads(dims, )
  K = (self).kv_heads(dims, )
  S = torch.size(heads_1SHE, 1)
  query = torch.transpose(torch.slice(heads_1SHE, 2, 0, H), 1, 2)
  torch.copy_(torch.slice(keys, 2, past, past + S), torch.transpose(torch.slice(heads_1SHE, 2, H, H + K), 1, 2))
  torch.copy_(torch.slice(values, 2, past, past + S), torch.transpose(torch.slice(heads_1SHE, 2, H + K, H + 2 * K), 1, 2))
  key = torch.slice(keys, 2, 0, past + S)
  value = torch.slice(values, 2, 0, past + S)
  T = ops.prim.dtype(query)
  if S == 1 and (self).reads_cache_in_place(dims, ):
    # Treat the query heads of each key/value head as query positions, and cast them to the cache's dtype.
    grouped = torch.to(torch.reshape(query, [1, K, H // K, -1]), ops.prim.dtype(keys))
    attended = torch.to(torch.reshape(torch.scaled_dot_product_attention(grouped, key, value, None, 0., False), [1, H, 1, -1]), T)
  else:
    key = torch.to((self).repeat_heads(key, H // K, ), T)
    value = torch.to((self).repeat_heads(value, H // K, ), T)
    if past == 0:
      attended = torch.scaled_dot_product_attention(query, key, value, None, 0., True)
    elif S == 1:
      attended = torch.scaled_dot_product_attention(query, key, value, None, 0., False)
    else:
      visible = torch.tril(torch.ones([S, past + S], dtype=11, device=ops.prim.device(heads_1SHE)), past)
      attended = torch.scaled_dot_product_attention(query, key, value, visible, 0., False)
  return attended

# Cached attention for a batch with one row per sequence. See layer_cached for the arguments.
def attend_sequences(self: __torch__.Kernels, heads_BSHE: Tensor, pasts: Tensor, caches: List[Tensor], dims: List[int]) -> Tensor:
  n = torch.size(pasts, 0)
  if torch.dim(caches[0]) == 3:
    attended = (self).attend_pooled(heads_BSHE, pasts, caches[0], caches[1], dims, )
  elif torch.size(heads_BSHE, 0) == 1:
    attended = (self).attend_cached(heads_BSHE, caches[0], caches[1], int(pasts[0]), dims, )
  else:
    attended = torch.zeros_like(torch.transpose(torch.slice(heads_BSHE, 2, 0, (self).query_heads(dims, )), 1, 2))
    for b in range(n):
      row = (self).attend_cached(torch.slice(heads_BSHE, 0, b, b + 1), caches[b], caches[n + b], int(pasts[b]), dims, )
      torch.copy_(torch.slice(attended, 0, b, b + 1), row)
  return attended

# Runs a layer on the new positions of several sequences. caches has each sequence's keys, then each sequence's values. Any
# further rows of h are padding.
# With a KV pool, caches = [pool, bounds], and pasts has the sequences' end positions in the pool. See kv_pool.ts.
# A row's attention result depends only on that row. The rounding of all other operations depends on the number of rows.
def layer_cached(self: __torch__.Kernels, h_BSD: Tensor, matmul: Tensor, plain: Tensor, cos: Tensor, sin: Tensor, pasts: Tensor, layout: Tensor, eps: Tensor, caches: List[Tensor]) -> Tensor:
  dims = (self).read_layout(layout, )
  parts = (self).matmul_parts(matmul, dims, )
  plains = (self).plain_parts(plain, dims, )
  n = torch.size(pasts, 0)
  heads_BSHE = (self).attention_before(h_BSD, parts, plains, cos, sin, dims, eps, )[1]
  attended = (self).attend_sequences(heads_BSHE, pasts, caches, dims, )
  h1 = (self).add_attended(h_BSD, attended, parts, dims, )
  y = (self).normed(h1, (self).reciprocal_rms(h1, eps, ), plains[1], )
  if not (self).senet(dims, ) and (self).mixture_kind(dims, ) < 2:
    r = (self).dense(y, h1, (self).feed_forward_parts(parts, ), dims, )[0]
  elif (self).mixture_kind(dims, ) < 2:
    r = torch.add(h1, (self).mixture(y, (self).feed_forward_parts(parts, ), torch.slice(plains, 2), dims, ))
  else:
    # These mixtures use batched matmuls, whose rounding depends on the index in the batch, so run each row separately.
    r = h1
    for b in range(n):
      mixed = (self).mixture(torch.slice(y, 0, b, b + 1), (self).feed_forward_parts(parts, ), torch.slice(plains, 2), dims, )
      torch.add_(torch.slice(r, 0, b, b + 1), mixed)
  return r

# Copies the positions [first, end) between the KV caches of two sequences.
# caches has the source's tensors, then the target's.
def copy_positions(self: __torch__.Kernels, range_2: Tensor, caches: List[Tensor]) -> Tensor:
  first = int(range_2[0])
  end = int(range_2[1])
  n = torch.len(caches) // 2
  for i in range(n):
    torch.copy_(torch.slice(caches[n + i], 2, first, end), torch.slice(caches[i], 2, first, end))
  return range_2
