# The feed-forward block of a layer: a single MLP, or a soft mixture of E experts.
# B sequences, S positions, N = B * S, D hidden size, I intermediate size of one MLP, W = E * I, P slots per expert,
# Q = E * P slots in total. Other names are those of layer.ts, and layout.ts lists the parts of `ffn`.
# Matmuls use the dtype of the weights. Routing weights and the sum over a dense mixture's experts are fp32.


# Concatenates the down projections of all experts to [D, W], so that one matmul also sums over the experts.
def concat_down_weights(self, down_weights: Tensor, dims: List[int]) -> Tensor:
    D, E = dims[HIDDEN_SIZE], dims[NUM_EXPERTS]
    return down_weights.view(E, D, -1).permute(1, 0, 2).reshape(D, -1)


# Scales each expert's activations by its routing weight. Returns the input unchanged for a single MLP.
def apply_routing(self, z_NW: Tensor, routing_NE: Tensor, dims: List[int]) -> Tensor:
    if dims[MOE_KIND] == SOFTMOE_V1:
        weighted = z_NW.view(-1, dims[NUM_EXPERTS], dims[INTERMEDIATE_SIZE]) * routing_NE.unsqueeze(-1)
        return weighted.to(z_NW.dtype).view_as(z_NW)
    return z_NW


# Forward pass of a SwiGLU MLP or of softmoe_v1, both without senet.
# Returns [h1 + the block's output, gate and up projections of all experts [N, 2 W], routing weights [N, E]].
def dense_ffn(self, y_BSD: Tensor, h1_BSD: Tensor, ffn: List[Tensor], dims: List[int]) -> List[Tensor]:
    D = dims[HIDDEN_SIZE]
    y_ND = y_BSD.view(-1, D).to(ffn[GATE_UP_WEIGHT].dtype)
    gate_up = self.linear(y_ND, ffn[GATE_UP_WEIGHT].view(-1, D), self.or_none(ffn[GATE_UP_BIAS]), dims)
    gate, up = gate_up.chunk(2, dim=-1)
    z = F.silu(gate).mul_(up)
    if dims[MOE_KIND] == SOFTMOE_V1:
        router_logits = self.linear(y_ND, ffn[ROUTER_WEIGHT].view(-1, D), ffn[ROUTER_BIAS], dims)
        routing = router_logits.softmax(-1, dtype=torch.float32)
    else:
        routing = torch.empty([0], device=y_BSD.device)
    routed = self.apply_routing(z, routing, dims)
    down_weight = self.concat_down_weights(ffn[DOWN_WEIGHT], dims)
    return [self.add_linear(h1_BSD, routed, down_weight, self.or_none(ffn[DOWN_BIAS]), dims), gate_up, routing]


def dense_forward(self, y_BSD: Tensor, h1_BSD: Tensor, flat_weights: Tensor, layout: Tensor) -> List[Tensor]:
    dims = self.to_ints(layout)
    return self.dense_ffn(y_BSD, h1_BSD, self.split_weights(flat_weights, dims)[FIRST_FFN_PART:], dims)


# Backward pass of dense_ffn. Stores the parameters' gradients and returns the gradient of y.
# y and the activations were not saved, and are computed again.
def dense_backward(
    self,
    dout_BSD: Tensor,
    h1_BSD: Tensor,
    rstd1: Tensor,
    gate_up: Tensor,
    routing: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    flat_grads: Tensor,
    accumulate: Tensor,
    layout: Tensor,
) -> Tensor:
    dims = self.to_ints(layout)
    D, E, I = dims[HIDDEN_SIZE], dims[NUM_EXPERTS], dims[INTERMEDIATE_SIZE]
    dtype = flat_weights.dtype
    ffn = self.split_weights(flat_weights, dims)[FIRST_FFN_PART:]
    grads = self.split_weights(flat_grads, dims)[FIRST_FFN_PART:]
    dout_ND = dout_BSD.view(-1, D).to(dtype)
    y_ND = self.rms_norm(h1_BSD, rstd1, self.split_norms(flat_norms, dims)[POST_ATTENTION_NORM]).view(-1, D).to(dtype)
    gate, up = gate_up.chunk(2, dim=-1)
    silu_gate = F.silu(gate)
    z = silu_gate * up
    routed = self.apply_routing(z, routing, dims)

    drouted = self.linear_input_grad(dout_ND, self.concat_down_weights(ffn[DOWN_WEIGHT], dims), dims)
    dgate_up = torch.empty_like(gate_up)
    dgate, dup = dgate_up.chunk(2, dim=-1)
    if dims[MOE_KIND] == SOFTMOE_V1:
        down_grad_DW = torch.zeros([D, E * I], dtype=torch.float32, device=dout_BSD.device)
        overwrite = torch.zeros([1], dtype=torch.int64)
        self.store_weight_grad(down_grad_DW, dout_ND, routed, overwrite, dims)
        self.store_grad(grads[DOWN_WEIGHT].view(E, D, I), down_grad_DW.view(D, E, I).permute(1, 0, 2), accumulate)
        drouting = (drouted * z).view(-1, E, I).sum(-1, dtype=torch.float32)
        dz = self.apply_routing(drouted, routing, dims)
    else:
        self.store_weight_grad(grads[DOWN_WEIGHT].view(D, I), dout_ND, routed, accumulate, dims)
        drouting = routing  # unused
        dz = drouted
    torch.mul(dz, silu_gate, out=dup)
    torch.silu_backward(dz * up, gate, grad_input=dgate)
    self.store_weight_grad(grads[GATE_UP_WEIGHT].view(-1, D), dgate_up, y_ND, accumulate, dims)
    self.store_bias_grad(grads[GATE_UP_BIAS], dgate_up, accumulate)
    self.store_bias_grad(grads[DOWN_BIAS], dout_ND, accumulate)
    dy = self.linear_input_grad(dgate_up, ffn[GATE_UP_WEIGHT].view(-1, D), dims)
    if dims[MOE_KIND] == SOFTMOE_V1:
        dlogits = torch._softmax_backward_data(drouting, routing, -1, torch.float32).to(dtype)
        self.store_weight_grad(grads[ROUTER_WEIGHT].view(E, D), dlogits, y_ND, accumulate, dims)
        self.store_bias_grad(grads[ROUTER_BIAS], dlogits, accumulate)
        dy = dy.add_(self.linear_input_grad(dlogits, ffn[ROUTER_WEIGHT].view(E, D), dims))
    return dy.float().view_as(dout_BSD)


# Forward pass of senet and the other mixtures, which use autograd. flat_ffn is the result of mixture_matrices.
def mixture_forward(self, y_BSD: Tensor, flat_ffn: Tensor, flat_norms: Tensor, layout: Tensor) -> Tensor:
    dims = self.to_ints(layout)
    ffn = flat_ffn.split_with_sizes(dims[FFN_LENGTHS:FP32_LENGTHS])
    return self.mixture_ffn(y_BSD, ffn, self.split_norms(flat_norms, dims)[PHI:], dims)


# Backpropagates from `out` to y and the parameters, and frees that graph. Returns the gradient of y.
def mixture_backward(
    self,
    out: Tensor,
    y_BSD: Tensor,
    flat_ffn: Tensor,
    flat_norms: Tensor,
    dout_BSD: Tensor,
    flat_grads: Tensor,
    flat_norm_grads: Tensor,
    accumulate: Tensor,
) -> Tensor:
    grad_outputs: List[Optional[Tensor]] = [dout_BSD.to(out.dtype)]
    dy, dffn, dnorms = torch.autograd.grad([out], [y_BSD, flat_ffn, flat_norms], grad_outputs, allow_unused=True)
    total = flat_grads.numel()
    self.store_grad(flat_grads[total - flat_ffn.numel() : total], dffn, accumulate)
    self.store_grad(flat_norm_grads, dnorms, accumulate)
    assert dy is not None
    return dy


# A single senet MLP, which is two SwiGLU stages.
def senet_mlp(self, x: Tensor, ffn: List[Tensor], dims: List[int]) -> Tensor:
    D, I = dims[HIDDEN_SIZE], dims[INTERMEDIATE_SIZE]
    gate, up = self.linear(x, ffn[GATE_UP_WEIGHT].view(2 * I, D), None, dims).chunk(2, dim=-1)
    z = F.silu(gate) * up
    gate_down, down = self.linear(z, ffn[DOWN_WEIGHT].view(2 * D, I), None, dims).chunk(2, dim=-1)
    return F.silu(gate_down) * down


def senet_second_stage(self, z: Tensor, gate_DI: Tensor, down_DI: Tensor, dims: List[int]) -> Tensor:
    return F.silu(self.linear(z, gate_DI, None, dims)) * self.linear(z, down_DI, None, dims)


# softmoe_v1 with senet: every token passes through every expert. One matmul computes the first stage of all experts.
def softmoe_v1_senet(self, x_BSD: Tensor, ffn: List[Tensor], dims: List[int]) -> Tensor:
    D, E, I = dims[HIDDEN_SIZE], dims[NUM_EXPERTS], dims[INTERMEDIATE_SIZE]
    router_logits = self.linear(x_BSD, ffn[ROUTER_WEIGHT].view(E, D), ffn[ROUTER_BIAS], dims)
    routing_BSE = router_logits.softmax(-1, dtype=torch.float32)
    gate, up = self.linear(x_BSD, ffn[GATE_UP_WEIGHT].view(2 * E * I, D), None, dims).chunk(2, dim=-1)
    z = (F.silu(gate) * up).chunk(E, dim=-1)
    routing = routing_BSE.chunk(E, dim=-1)
    second = ffn[DOWN_WEIGHT].view(2 * E, D, I)
    out = self.senet_second_stage(z[0], second[0], second[E], dims) * routing[0]
    for i in range(E - 1):
        e = i + 1
        out = out + self.senet_second_stage(z[e], second[e], second[E + e], dims) * routing[e]
    return out


# Applies each expert to its own slots, batched over the experts: [B, Q, D] -> [B, Q, D].
def apply_experts(self, slots_BQD: Tensor, ffn: List[Tensor], dims: List[int]) -> Tensor:
    D, E, I, P = dims[HIDDEN_SIZE], dims[NUM_EXPERTS], dims[INTERMEDIATE_SIZE], dims[SLOTS_PER_EXPERT]
    B = slots_BQD.size(0)
    x = slots_BQD.view(B, E, P, D).permute(1, 0, 2, 3).reshape(E, B * P, D)
    gate_weight, up_weight = ffn[GATE_UP_WEIGHT].view(2 * E, I, D).transpose(1, 2).chunk(2)
    z = F.silu(self.matmul(x, gate_weight, dims)) * self.matmul(x, up_weight, dims)
    if self.is_senet(dims):
        gate_down_weight, down_weight = ffn[DOWN_WEIGHT].view(2 * E, D, I).transpose(1, 2).chunk(2)
        y = F.silu(self.matmul(z, gate_down_weight, dims)) * self.matmul(z, down_weight, dims)
    else:
        y = self.matmul(z, ffn[DOWN_WEIGHT].view(E, D, I).transpose(1, 2), dims)
    return y.view(E, B, P, D).permute(1, 0, 2, 3).reshape(B, E * P, D)


# As in Steel-LLM, the dispatch weights are normalized over the slots, and the combine weights over the positions.
def softmoe_v2(self, x_BSD: Tensor, ffn: List[Tensor], dims: List[int]) -> Tensor:
    logits_BSQ = self.matmul(x_BSD, ffn[ROUTER_WEIGHT].view(dims[HIDDEN_SIZE], -1), dims)
    dispatch = logits_BSQ.softmax(-1, dtype=torch.float32).to(x_BSD.dtype)
    combine = logits_BSQ.softmax(1, dtype=torch.float32).to(x_BSD.dtype)
    slots_BQD = self.matmul(dispatch.transpose(1, 2), x_BSD, dims)
    return self.matmul(combine, self.apply_experts(slots_BQD, ffn, dims), dims)


def l2_normalize(self, x: Tensor, dim: int) -> Tensor:
    return x / torch.linalg.vector_norm(x, 2, dim=[dim], keepdim=True).clamp_min(1e-12)


# phi and scale are fp32. Tokens and phi are L2-normalized, and the slots receive the normalized tokens.
def softmoe_v3(self, y_BSD: Tensor, ffn: List[Tensor], phi: Tensor, scale: Tensor, dims: List[int]) -> Tensor:
    dtype = ffn[GATE_UP_WEIGHT].dtype
    x_BSD = self.l2_normalize(y_BSD, dim=-1).to(dtype)
    phi_DQ = scale * self.l2_normalize(phi.view(dims[HIDDEN_SIZE], -1), dim=0)
    logits_BSQ = self.matmul(x_BSD, phi_DQ.to(dtype), dims)
    dispatch = logits_BSQ.softmax(1, dtype=torch.float32).to(dtype)
    combine = logits_BSQ.softmax(-1, dtype=torch.float32).to(dtype)
    slots_BQD = self.matmul(dispatch.transpose(1, 2), x_BSD, dims)
    return self.matmul(combine, self.apply_experts(slots_BQD, ffn, dims), dims)


# Runs any block that dense_ffn does not cover, and returns its output without the residual. Differentiable.
def mixture_ffn(self, y_BSD: Tensor, ffn: List[Tensor], phi_and_scale: List[Tensor], dims: List[int]) -> Tensor:
    kind = dims[MOE_KIND]
    x_BSD = y_BSD.to(ffn[GATE_UP_WEIGHT].dtype)
    if kind == SINGLE_MLP:
        return self.senet_mlp(x_BSD, ffn, dims)
    if kind == SOFTMOE_V1:
        return self.softmoe_v1_senet(x_BSD, ffn, dims)
    if kind == SOFTMOE_V2:
        return self.softmoe_v2(x_BSD, ffn, dims)
    return self.softmoe_v3(y_BSD, ffn, phi_and_scale[0], phi_and_scale[1], dims)
