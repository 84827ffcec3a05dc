# A decoder layer with frozen weights and a LoRA adapter. Each adapted projection computes x W^T + (scale x A^T) B^T.
# Dimension names are those of layer.ts. A layer's adapter has these parts:
# A matrices: 0 q/k/v, 1 o, 2 gate/up, 3 down.
# B matrices: 4 q, 5 k, 6 v, 7 o, 8 gate, 9 up, 10 down.
# A projection without an adapter has length 0. While B is zero, the output is bit-identical to the frozen layer's.

def adapter_parts(self: __torch__.Kernels, adapter: Tensor, sizes: Tensor, T: int) -> List[Tensor]:
  return torch.split_with_sizes(torch.to(adapter, T), (self).read_layout(sizes, ))

def qkv_widths(self: __torch__.Kernels, dims: List[int]) -> List[int]:
  kv = (self).kv_heads(dims, ) * (self).head_size(dims, )
  return [(self).query_heads(dims, ) * (self).head_size(dims, ), kv, kv]

# Computes y += x @ w. In bf16 the CPU rounds the matmul's result before adding, to stay bit-identical with stored runs.
def add_mm(self: __torch__.Kernels, y_NO: Tensor, x_NK: Tensor, w_KO: Tensor, dims: List[int]) -> Tensor:
  if ops.prim.dtype(x_NK) == 6 or (ops.prim.is_cuda(x_NK) and ops.prim.dtype(y_NO) == 15):
    r = torch.addmm_(y_NO, x_NK, w_KO)
  else:
    r = torch.add_(y_NO, (self).product_back(x_NK, w_KO, dims, ))
  return r

# Adds the LoRA updates to y, which concatenates several projections of x with the given widths.
# Returns the low-rank activation scale x A^T.
def add_low_rank(self: __torch__.Kernels, y: Tensor, x: Tensor, a: Tensor, b: List[Tensor], widths: List[int], scale: float, dims: List[int]) -> Tensor:
  K = torch.size(x, -1)
  low = torch.empty([0], device=ops.prim.device(x))
  if torch.numel(a) != 0:
    y_NO = torch.view(y, [-1, torch.size(y, -1)])
    low = torch.mul_((self).linear(torch.view(x, [-1, K]), torch.view(a, [-1, K]), None, dims, ), scale)
    column = 0
    first = 0
    for i in range(torch.len(b)):
      rank = torch.numel(b[i]) // widths[i]
      if rank != 0:
        (self).add_mm(torch.slice(y_NO, 1, column, column + widths[i]), torch.slice(low, 1, first, first + rank), torch.t(torch.view(b[i], [-1, rank])), dims, )
      column = column + widths[i]
      first = first + rank
  return low

# Backward pass of adapted projections with the frozen weights w, given their output gradient g.
# Accumulates the gradients of A and B, and returns the gradient of x.
# `own` has A followed by each B, and sums has their accumulators. low is the result of add_low_rank.
def adapted_backward(self: __torch__.Kernels, g_NO: Tensor, x_NK: Tensor, w: Tensor, low: Tensor, own: List[Tensor], sums: List[Tensor], widths: List[int], scale: float, mode: Tensor, dims: List[int]) -> Tensor:
  K = torch.size(x_NK, 1)
  dx = (self).product_back(g_NO, torch.view(w, [-1, K]), dims, )
  if torch.numel(own[0]) != 0:
    pieces = annotate(List[Tensor], [])
    column = 0
    first = 0
    for i in range(torch.len(widths)):
      rank = torch.numel(own[i + 1]) // widths[i]
      if rank != 0:
        g = torch.slice(g_NO, 1, column, column + widths[i])
        (self).add_product(torch.view(sums[i + 1], [-1, rank]), g, torch.slice(low, 1, first, first + rank), mode, dims, )
        torch.append(pieces, (self).product_back(g, torch.view(own[i + 1], [-1, rank]), dims, ))
      column = column + widths[i]
      first = first + rank
    dlow = torch.mul_(torch.cat(pieces, 1), scale)
    (self).add_product(torch.view(sums[0], [-1, K]), dlow, x_NK, mode, dims, )
    (self).add_mm(dx, dlow, torch.view(own[0], [-1, K]), dims, )
  return dx

# Reshapes the attention output to the input of the output projection, [N, H * E].
def attended_rows(self: __torch__.Kernels, attended_BHSE: Tensor, T: int) -> Tensor:
  s = torch.size(attended_BHSE)
  return torch.to(torch.reshape(torch.transpose(attended_BHSE, 1, 2), [s[0] * s[2], -1]), T)

# Like attention_before with an adapter. Also returns the low-rank activation of q/k/v.
def lora_before(self: __torch__.Kernels, h_BSD: Tensor, parts: List[Tensor], gains: List[Tensor], lora: List[Tensor], cos: Tensor, sin: Tensor, scale: float, dims: List[int], eps: Tensor) -> List[Tensor]:
  r_BS1 = (self).reciprocal_rms(h_BSD, eps, )
  x = torch.to((self).normed(h_BSD, r_BS1, gains[0], ), ops.prim.dtype(parts[0]))
  qkv = (self).linear(x, torch.view(parts[0], [-1, (self).width(dims, )]), (self).present(parts[1], ), dims, )
  low = (self).add_low_rank(qkv, x, lora[0], torch.slice(lora, 4, 7), (self).qkv_widths(dims, ), scale, dims, )
  heads = (self).finished_heads(r_BS1, qkv, gains, cos, sin, dims, eps, )
  return [heads[0], heads[1], low]

def is_swiglu(self: __torch__.Kernels, dims: List[int]) -> bool:
  return (self).mixture_kind(dims, ) == 0 and not (self).senet(dims, )

# Returns [h1 + feed_forward(y), three tensors saved for the backward pass].
# Steel-LLM's feed-forward variants have no adapter, and use autograd for their gradient.
def lora_feed_forward(self: __torch__.Kernels, y_BSD: Tensor, h1_BSD: Tensor, parts: List[Tensor], gains: List[Tensor], lora: List[Tensor], scale: float, dims: List[int]) -> List[Tensor]:
  D = (self).width(dims, )
  I = (self).inner_width(dims, )
  if (self).is_swiglu(dims, ):
    y_ND = torch.to(torch.view(y_BSD, [-1, D]), ops.prim.dtype(parts[0]))
    both = (self).linear(y_ND, torch.view(parts[0], [-1, D]), (self).present(parts[4], ), dims, )
    low_in = (self).add_low_rank(both, y_ND, lora[2], torch.slice(lora, 8, 10), [I, I], scale, dims, )
    halves = torch.chunk(both, 2, -1)
    z = torch.mul_(torch.silu(halves[0]), halves[1])
    out = (self).add_linear(h1_BSD, z, torch.view(parts[1], [D, I]), (self).present(parts[5], ), dims, )
    r = [out, both, low_in, (self).add_low_rank(out, z, lora[3], [lora[10]], [D], scale, dims, )]
  else:
    y = (self).leaf(y_BSD, )
    if not (self).senet(dims, ) and (self).mixture_kind(dims, ) < 2:
      graph = (self).dense(y, h1_BSD, parts, dims, )[0]
    else:
      graph = torch.add(h1_BSD, (self).mixture(y, parts, torch.slice(gains, 2), dims, ))
    r = [torch.detach(graph), graph, y, torch.empty([0], device=ops.prim.device(y))]
  return r

# Runs the rest of the layer after attention.
# Returns [the layer's output, h1, r1, the low-rank activation of o, the three saved tensors of lora_feed_forward].
def lora_after(self: __torch__.Kernels, h_BSD: Tensor, attended: Tensor, parts: List[Tensor], gains: List[Tensor], lora: List[Tensor], scale: float, dims: List[int], eps: Tensor) -> List[Tensor]:
  D = (self).width(dims, )
  o = (self).attended_rows(attended, ops.prim.dtype(parts[2]), )
  h1 = (self).add_linear(h_BSD, o, torch.view(parts[2], [D, -1]), (self).present(parts[3], ), dims, )
  low = (self).add_low_rank(h1, o, lora[1], [lora[7]], [D], scale, dims, )
  r1 = (self).reciprocal_rms(h1, eps, )
  rest = (self).lora_feed_forward((self).normed(h1, r1, gains[1], ), h1, (self).feed_forward_parts(parts, ), gains, lora, scale, dims, )
  return [rest[0], h1, r1, low, rest[1], rest[2], rest[3]]

# Returns the layer's output, followed by the saved tensors that lora_backward takes as `kept`.
# `apart` has the attention segments, like `parts` in apart_forward.
def lora_forward(self: __torch__.Kernels, h_BSD: Tensor, matmul: Tensor, plain: Tensor, adapter: Tensor, sizes: Tensor, scale: Tensor, cos: Tensor, sin: Tensor, layout: Tensor, eps: Tensor, apart: Optional[Tensor]=None) -> List[Tensor]:
  dims = (self).read_layout(layout, )
  parts = (self).matmul_parts(matmul, dims, )
  gains = (self).plain_parts(plain, dims, )
  lora = (self).adapter_parts(adapter, sizes, ops.prim.dtype(matmul), )
  before = (self).lora_before(h_BSD, parts, gains, lora, cos, sin, float(scale), dims, eps, )
  if (self).uses_flash(before[1], ):
    attention = (self).flash_attend(before[1], apart, dims, )
  elif apart is not None:
    attention = (self).attend_apart((self).query_key_value(before[1], dims, ), apart, )
  else:
    qkv = (self).query_key_value(before[1], dims, )
    attention = (self).attend(qkv[0], qkv[1], qkv[2], True, )
  after = (self).lora_after(h_BSD, attention[0], parts, gains, lora, float(scale), dims, eps, )
  return [after[0], before[0], before[1], before[2], attention[0], attention[1], after[1], after[2], after[3], after[4], after[5], after[6]]

# Accumulates the gradients of the feed-forward adapter and returns the gradient of y.
# `kept` has the three saved tensors of lora_feed_forward.
def lora_feed_forward_backward(self: __torch__.Kernels, g_BSD: Tensor, h1_BSD: Tensor, r1: Tensor, kept: List[Tensor], parts: List[Tensor], gain: Tensor, lora: List[Tensor], sums: List[Tensor], scale: float, mode: Tensor, dims: List[int]) -> Tensor:
  D = (self).width(dims, )
  I = (self).inner_width(dims, )
  T = ops.prim.dtype(parts[0])
  if (self).is_swiglu(dims, ):
    halves = torch.chunk(kept[0], 2, -1)
    opened = torch.silu(halves[0])
    g_ND = torch.to(torch.view(g_BSD, [-1, D]), T)
    dz = (self).adapted_backward(g_ND, torch.mul(opened, halves[1]), parts[1], kept[2], [lora[3], lora[10]], [sums[3], sums[10]], [D], scale, mode, dims, )
    dboth = torch.empty_like(kept[0])
    d_halves = torch.chunk(dboth, 2, -1)
    up = torch.mul(dz, opened, out=d_halves[1])
    opening = torch.silu_backward(torch.mul_(dz, halves[1]), halves[0], grad_input=d_halves[0])
    y_ND = torch.to(torch.view((self).normed(h1_BSD, r1, gain, ), [-1, D]), T)
    dy = (self).adapted_backward(dboth, y_ND, parts[0], kept[1], [lora[2], lora[8], lora[9]], [sums[2], sums[8], sums[9]], [I, I], scale, mode, dims, )
  else:
    found = torch.grad([kept[0]], [kept[1]], annotate(List[Optional[Tensor]], [g_BSD]), None, False, True)[0]
    assert found is not None
    dy = torch.contiguous(found)
  return torch.view_as(torch.to(dy, 6), g_BSD)

# Given the gradient of the layer's output, accumulates the adapter's gradient and returns the gradient of h.
# `kept` has the saved tensors: 0 r, 1 heads, 2 low-rank activation of q/k/v, 3 attention output, 4 log-sum-exps, 5 h1, 6 r1,
# 7 low-rank activation of o, 8 .. 10 from lora_feed_forward, and 11 `apart` if lora_forward received it.
def lora_backward(self: __torch__.Kernels, g_BSD: Tensor, h_BSD: Tensor, matmul: Tensor, plain: Tensor, adapter: Tensor, sizes: Tensor, scale: Tensor, cos: Tensor, sin: Tensor, sum_adapter: Tensor, mode: Tensor, layout: Tensor, kept: List[Tensor]) -> Tensor:
  dims = (self).read_layout(layout, )
  D = (self).width(dims, )
  T = ops.prim.dtype(matmul)
  s = float(scale)
  parts = (self).matmul_parts(matmul, dims, )
  gains = (self).plain_parts(plain, dims, )
  lora = (self).adapter_parts(adapter, sizes, T, )
  sums = (self).adapter_parts(sum_adapter, sizes, 6, )
  frozen = torch.slice(plain, 0, 0, 0)
  heads_BSHE = kept[1]
  attended = kept[3]
  dy = (self).lora_feed_forward_backward(g_BSD, kept[5], kept[6], torch.slice(kept, 8, 11), (self).feed_forward_parts(parts, ), gains[1], lora, sums, s, mode, dims, )
  dh1 = (self).norm_backward(dy, kept[5], kept[6], gains[1], frozen, g_BSD, mode, )
  do_ND = (self).adapted_backward(torch.to(torch.view(dh1, [-1, D]), T), (self).attended_rows(attended, T, ), parts[2], kept[7], [lora[1], lora[7]], [sums[1], sums[7]], [D], s, mode, dims, )
  do_BHSE = torch.transpose(torch.view(torch.to(do_ND, ops.prim.dtype(attended)), torch.size(torch.transpose(attended, 1, 2))), 1, 2)
  apart = annotate(Optional[Tensor], None)
  if torch.len(kept) > 11:
    apart = kept[11]
  if (self).uses_flash(heads_BSHE, ):
    d = (self).flash_attend_backward(do_BHSE, heads_BSHE, attended, kept[4], apart, dims, )
  elif apart is not None:
    d = (self).attend_apart_backward(do_BHSE, (self).query_key_value(heads_BSHE, dims, ), attended, kept[4], apart, )
  else:
    d = (self).attend_backward(do_BHSE, (self).query_key_value(heads_BSHE, dims, ), attended, kept[4], True, )
  d_NO = (self).projection_gradient(d, kept[0], heads_BSHE, gains, cos, sin, frozen, frozen, mode, dims, )
  r = torch.contiguous(torch.slice(kept[0], 2, 0, 1))
  x_ND = torch.to(torch.view((self).normed(h_BSD, r, gains[0], ), [-1, D]), T)
  dx = (self).adapted_backward(d_NO, x_ND, parts[0], kept[2], [lora[0], lora[4], lora[5], lora[6]], [sums[0], sums[4], sums[5], sums[6]], (self).qkv_widths(dims, ), s, mode, dims, )
  return (self).norm_backward(torch.view_as(torch.to(dx, 6), h_BSD), h_BSD, r, gains[0], frozen, dh1, mode, )

# Like layer_cached with an adapter. Supports only feed-forward blocks that process each position independently.
def lora_cached(self: __torch__.Kernels, h_BSD: Tensor, matmul: Tensor, plain: Tensor, adapter: Tensor, sizes: Tensor, scale: Tensor, cos: Tensor, sin: Tensor, pasts: Tensor, layout: Tensor, eps: Tensor, caches: List[Tensor]) -> Tensor:
  dims = (self).read_layout(layout, )
  parts = (self).matmul_parts(matmul, dims, )
  gains = (self).plain_parts(plain, dims, )
  lora = (self).adapter_parts(adapter, sizes, ops.prim.dtype(matmul), )
  heads_BSHE = (self).lora_before(h_BSD, parts, gains, lora, cos, sin, float(scale), dims, eps, )[1]
  attended = (self).attend_sequences(heads_BSHE, pasts, caches, dims, )
  return (self).lora_after(h_BSD, attended, parts, gains, lora, float(scale), dims, eps, )[0]
