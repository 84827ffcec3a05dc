# The feed-forward block of a layer: a single MLP, or a soft mixture of E experts.
# B sequences, S positions, N = B * S, D hidden size, I intermediate size of one MLP, W = E * I,
# P slots per expert, Q = E * P slots in total.
# parts[0]: the projections from D to I. E gate matrices, then E up matrices.
# parts[1]: the projections from I to D. E down matrices, preceded by E gate matrices with senet.
# parts[2], parts[3]: the router's weight and bias in softmoe_v1. In softmoe_v2, parts[2] is the score matrix.
# parts[4], parts[5]: the biases of parts[0] and parts[1], only for a single MLP without senet.
# plain: phi and its scale in softmoe_v3.
# Matmuls use the dtype of the weights. Routing weights and the sum over a dense mixture's experts are fp32.

# Concatenates the down projections of all experts to [D, W], so that one matmul also sums over the experts.
def wide_downs(self: __torch__.Kernels, downs: Tensor, dims: List[int]) -> Tensor:
  E = (self).experts(dims, )
  return torch.reshape(torch.permute(torch.view(downs, [E, (self).width(dims, ), -1]), [1, 0, 2]), [(self).width(dims, ), -1])

# Scales each expert's activations by its routing weight. Returns the input unchanged for a single MLP.
def gated(self: __torch__.Kernels, z_NW: Tensor, gate_NE: Tensor, dims: List[int]) -> Tensor:
  r = z_NW
  if (self).mixture_kind(dims, ) == 1:
    E = (self).experts(dims, )
    weighted = torch.mul(torch.view(z_NW, [-1, E, (self).inner_width(dims, )]), torch.unsqueeze(gate_NE, -1))
    r = torch.view_as(torch.to(weighted, ops.prim.dtype(z_NW)), z_NW)
  return r

# Forward pass of a single MLP or softmoe_v1, both without senet.
# Returns [h1 + the block's output, gate and up projections of all experts [N, 2 W], routing weights [N, E]].
def dense(self: __torch__.Kernels, y_BSD: Tensor, h1_BSD: Tensor, parts: List[Tensor], dims: List[int]) -> List[Tensor]:
  D = (self).width(dims, )
  y_ND = torch.to(torch.view(y_BSD, [-1, D]), ops.prim.dtype(parts[0]))
  both = (self).linear(y_ND, torch.view(parts[0], [-1, D]), (self).present(parts[4], ), dims, )
  halves = torch.chunk(both, 2, -1)
  z = torch.mul_(torch.silu(halves[0]), halves[1])
  if (self).mixture_kind(dims, ) == 1:
    gate = torch.softmax((self).linear(y_ND, torch.view(parts[2], [-1, D]), parts[3], dims, ), -1, 6)
  else:
    gate = torch.empty([0], device=ops.prim.device(y_BSD))
  out = (self).add_linear(h1_BSD, (self).gated(z, gate, dims, ), (self).wide_downs(parts[1], dims, ), (self).present(parts[5], ), dims, )
  return [out, both, gate]

def dense_forward(self: __torch__.Kernels, y_BSD: Tensor, h1_BSD: Tensor, matmul: Tensor, layout: Tensor) -> List[Tensor]:
  dims = (self).read_layout(layout, )
  return (self).dense(y_BSD, h1_BSD, (self).feed_forward_parts((self).matmul_parts(matmul, dims, ), ), dims, )

# Backward pass of dense. Accumulates the parameter gradients and returns the gradient of y.
def dense_backward(self: __torch__.Kernels, g_BSD: Tensor, h1_BSD: Tensor, r1: Tensor, both: Tensor, gate: Tensor, matmul: Tensor, plain: Tensor, sum_matmul: Tensor, mode: Tensor, layout: Tensor) -> Tensor:
  dims = (self).read_layout(layout, )
  D = (self).width(dims, )
  E = (self).experts(dims, )
  I = (self).inner_width(dims, )
  T = ops.prim.dtype(matmul)
  parts = (self).feed_forward_parts((self).matmul_parts(matmul, dims, ), )
  sums = (self).feed_forward_parts((self).matmul_parts(sum_matmul, dims, ), )
  g_ND = torch.to(torch.view(g_BSD, [-1, D]), T)
  y_ND = torch.to(torch.view((self).normed(h1_BSD, r1, (self).plain_parts(plain, dims, )[1], ), [-1, D]), T)
  halves = torch.chunk(both, 2, -1)
  opened = torch.silu(halves[0])
  z = torch.mul(opened, halves[1])
  weighted = (self).gated(z, gate, dims, )
  d = (self).product_back(g_ND, (self).wide_downs(parts[1], dims, ), dims, )
  dboth = torch.empty_like(both)
  d_halves = torch.chunk(dboth, 2, -1)
  if (self).mixture_kind(dims, ) == 1:
    wide = torch.zeros([D, E * I], dtype=6, device=ops.prim.device(g_BSD))
    one = torch.zeros([1], dtype=4)
    made = (self).add_product(wide, g_ND, weighted, one, dims, )
    downs = (self).store(torch.view(sums[1], [E, D, I]), torch.permute(torch.view(wide, [D, E, I]), [1, 0, 2]), mode, )
    dgate = torch.sum(torch.view(torch.mul(d, z), [-1, E, I]), [-1], False, dtype=6)
    dz = (self).gated(d, gate, dims, )
  else:
    downs = (self).add_product(torch.view(sums[1], [D, I]), g_ND, weighted, mode, dims, )
    dgate = gate
    dz = d
  up = torch.mul(dz, opened, out=d_halves[1])
  opening = torch.silu_backward(torch.mul(dz, halves[1]), halves[0], grad_input=d_halves[0])
  first = (self).add_product(torch.view(sums[0], [-1, D]), dboth, y_ND, mode, dims, )
  in_bias = (self).add_bias_gradient(sums[4], dboth, mode, )
  out_bias = (self).add_bias_gradient(sums[5], g_ND, mode, )
  dy = (self).product_back(dboth, torch.view(parts[0], [-1, D]), dims, )
  if (self).mixture_kind(dims, ) == 1:
    dlogits = torch.to(torch._softmax_backward_data(dgate, gate, -1, 6), T)
    weight = (self).add_product(torch.view(sums[2], [E, D]), dlogits, y_ND, mode, dims, )
    bias = (self).add_bias_gradient(sums[3], dlogits, mode, )
    dy = torch.add_(dy, (self).product_back(dlogits, torch.view(parts[2], [E, D]), dims, ))
  return torch.view_as(torch.to(dy, 6), g_BSD)

# Forward pass of senet and the other mixtures, which use autograd. matrices is the feed-forward slice of the matmul vector.
def mixture_forward(self: __torch__.Kernels, y_BSD: Tensor, matrices: Tensor, plain: Tensor, layout: Tensor) -> Tensor:
  dims = (self).read_layout(layout, )
  parts = torch.split_with_sizes(matrices, (self).feed_forward_sizes(dims, ))
  return (self).mixture(y_BSD, parts, torch.slice((self).plain_parts(plain, dims, ), 2), dims, )

# Backpropagates from out to y, matrices and plain, and frees that graph. Returns the gradient of y.
def mixture_backward(self: __torch__.Kernels, out: Tensor, y_BSD: Tensor, matrices: Tensor, plain: Tensor, g_BSD: Tensor, sum_matmul: Tensor, sum_plain: Tensor, mode: Tensor) -> Tensor:
  gs = torch.grad([out], [y_BSD, matrices, plain], annotate(List[Optional[Tensor]], [torch.to(g_BSD, ops.prim.dtype(out))]), None, False, True)
  total = torch.numel(sum_matmul)
  stored = (self).store(torch.slice(sum_matmul, 0, total - torch.numel(matrices), total), gs[1], mode, )
  rest = (self).store(sum_plain, gs[2], mode, )
  g = gs[0]
  assert g is not None
  return g

def single_mlp(self: __torch__.Kernels, x: Tensor, parts: List[Tensor], dims: List[int]) -> Tensor:
  D = (self).width(dims, )
  I = (self).inner_width(dims, )
  both = torch.chunk((self).linear(x, torch.view(parts[0], [2 * I, D]), None, dims, ), 2, -1)
  z = torch.mul(torch.silu(both[0]), both[1])
  ends = torch.chunk((self).linear(z, torch.view(parts[1], [2 * D, I]), None, dims, ), 2, -1)
  return torch.mul(torch.silu(ends[0]), ends[1])

# softmoe_v1 with senet: every token passes through every expert. One matmul computes the first stage of all experts.
def dense_mixture(self: __torch__.Kernels, x_BSD: Tensor, parts: List[Tensor], dims: List[int]) -> Tensor:
  D = (self).width(dims, )
  I = (self).inner_width(dims, )
  E = (self).experts(dims, )
  gate_BSE = torch.softmax((self).linear(x_BSD, torch.view(parts[2], [E, D]), parts[3], dims, ), -1, 6)
  both = torch.chunk((self).linear(x_BSD, torch.view(parts[0], [2 * E * I, D]), None, dims, ), 2, -1)
  z_E = torch.chunk(torch.mul(torch.silu(both[0]), both[1]), E, -1)
  gate_E = torch.chunk(gate_BSE, E, -1)
  ends = torch.view(parts[1], [2 * E, D, I])
  r = torch.mul((self).second_stage(z_E[0], torch.select(ends, 0, 0), torch.select(ends, 0, E), dims, ), gate_E[0])
  for i in range(E - 1):
    e = i + 1
    y = (self).second_stage(z_E[e], torch.select(ends, 0, e), torch.select(ends, 0, E + e), dims, )
    r = torch.add(r, torch.mul(y, gate_E[e]))
  return r

def second_stage(self: __torch__.Kernels, z: Tensor, gate_DI: Tensor, down_DI: Tensor, dims: List[int]) -> Tensor:
  return torch.mul(torch.silu((self).linear(z, gate_DI, None, dims, )), (self).linear(z, down_DI, None, dims, ))

# Applies each expert to its own slots, batched over the experts: [B, Q, D] -> [B, Q, D].
def experts_on_slots(self: __torch__.Kernels, slots_BQD: Tensor, parts: List[Tensor], dims: List[int]) -> Tensor:
  D = (self).width(dims, )
  I = (self).inner_width(dims, )
  E = (self).experts(dims, )
  P = (self).slots(dims, )
  B = torch.size(slots_BQD, 0)
  x = torch.reshape(torch.permute(torch.view(slots_BQD, [B, E, P, D]), [1, 0, 2, 3]), [E, B * P, D])
  first = torch.chunk(torch.transpose(torch.view(parts[0], [2 * E, I, D]), 1, 2), 2)
  z = torch.mul(torch.silu((self).matmul(x, first[0], dims, )), (self).matmul(x, first[1], dims, ))
  if (self).senet(dims, ):
    ends = torch.chunk(torch.transpose(torch.view(parts[1], [2 * E, D, I]), 1, 2), 2)
    y = torch.mul(torch.silu((self).matmul(z, ends[0], dims, )), (self).matmul(z, ends[1], dims, ))
  else:
    y = (self).matmul(z, torch.transpose(torch.view(parts[1], [E, D, I]), 1, 2), dims, )
  return torch.reshape(torch.permute(torch.view(y, [E, B, P, D]), [1, 0, 2, 3]), [B, E * P, D])

# softmoe_v2, with the score matrix in parts[2]. As in Steel-LLM, the dispatch weights are normalized over the slots, and the
# combine weights over the positions.
def scored_mixture(self: __torch__.Kernels, x_BSD: Tensor, parts: List[Tensor], dims: List[int]) -> Tensor:
  T = ops.prim.dtype(x_BSD)
  logits_BSQ = (self).matmul(x_BSD, torch.view(parts[2], [(self).width(dims, ), -1]), dims, )
  dispatch = torch.to(torch.softmax(logits_BSQ, -1, 6), T)
  combine = torch.to(torch.softmax(logits_BSQ, 1, 6), T)
  slots_BQD = (self).matmul(torch.transpose(dispatch, 1, 2), x_BSD, dims, )
  return (self).matmul(combine, (self).experts_on_slots(slots_BQD, parts, dims, ), dims, )

def unit(self: __torch__.Kernels, x: Tensor, dim: int) -> Tensor:
  return torch.div(x, torch.clamp_min(torch.linalg_vector_norm(x, 2, [dim], True), 1e-12))

# softmoe_v3. phi and scale are fp32. Tokens and phi are L2-normalized, and the slots receive the normalized tokens.
def cosine_mixture(self: __torch__.Kernels, y_BSD: Tensor, parts: List[Tensor], phi: Tensor, scale: Tensor, dims: List[int]) -> Tensor:
  T = ops.prim.dtype(parts[0])
  x_BSD = torch.to((self).unit(y_BSD, -1, ), T)
  phi_DQ = torch.mul(scale, (self).unit(torch.view(phi, [(self).width(dims, ), -1]), 0, ))
  logits_BSQ = (self).matmul(x_BSD, torch.to(phi_DQ, T), dims, )
  dispatch = torch.to(torch.softmax(logits_BSQ, 1, 6), T)
  combine = torch.to(torch.softmax(logits_BSQ, -1, 6), T)
  slots_BQD = (self).matmul(torch.transpose(dispatch, 1, 2), x_BSD, dims, )
  return (self).matmul(combine, (self).experts_on_slots(slots_BQD, parts, dims, ), dims, )

def mixture(self: __torch__.Kernels, y_BSD: Tensor, parts: List[Tensor], plain: List[Tensor], dims: List[int]) -> Tensor:
  kind = (self).mixture_kind(dims, )
  x_BSD = torch.to(y_BSD, ops.prim.dtype(parts[0]))
  if kind == 0:
    r = (self).single_mlp(x_BSD, parts, dims, )
  elif kind == 1:
    r = (self).dense_mixture(x_BSD, parts, dims, )
  elif kind == 2:
    r = (self).scored_mixture(x_BSD, parts, dims, )
  else:
    r = (self).cosine_mixture(y_BSD, parts, plain[0], plain[1], dims, )
  return r
