# The earlier text of functions that arithmetic 7 has changed. Only runs of an earlier arithmetic call it.
# KernelLibrary.java derives their kernels from this file. The text is part of their fingerprints, so it must not change.


def over_spans(
    self,
    inputs: List[Tensor],
    own: Tensor,
    spans: List[int],
    states: List[Tensor],
    plan: List[int],
    factors: Tensor,
) -> Tuple[Tensor, List[Tensor]]:
    pieces: List[List[Tensor]] = []
    for x in inputs:
        pieces.append([x] if len(spans) == 0 else x.flatten(0, 1).unsqueeze(0).split_with_sizes(spans[0::2], dim=1))
    nothing = torch.empty([0], device=own.device)
    outs: List[Tensor] = []
    finals: List[Tensor] = []
    for i in range(len(pieces[0])):
        source = NEW_SEQUENCE if len(spans) == 0 else spans[2 * i + 1]
        state = [nothing, nothing]
        if source == GIVEN_STATE:
            state = states[2 * i : 2 * i + 2]
        elif source >= FIRST_SPAN:
            state = finals[2 * (source - FIRST_SPAN) : 2 * (source - FIRST_SPAN) + 2]
        if source == IDLE_SPAN:
            # The first span is never idle.
            results = [outs[0].new_zeros([1, spans[2 * i]] + outs[0].size()[2:]), nothing, nothing]
        elif plan[CORE_KIND] == ATTENTION:
            qkv = [pieces[0][i], pieces[1][i], pieces[2][i]]
            results = self.attention_span(qkv, state, plan[WINDOW], float(factors[ATTENTION_SCALE]))
        elif plan[CORE_KIND] == CONVOLUTION:
            results = self.convolution_span(pieces[0][i], own, state, plan)
        else:
            results = self.delta_span(pieces[0][i], own, state, plan, factors)
        outs.append(results[0])
        finals.extend(results[1:])
    return self.joined(outs), finals


def decay_factor(self, x: Tensor) -> Tensor:
    return x.masked_fill(x < -50.0, -math.inf).exp()


def delta_rule(
    self, q: Tensor, k: Tensor, v: Tensor, log_decay: Tensor, strength: Tensor, memory: Tensor
) -> Tuple[Tensor, Tensor]:
    S = q.size(2)
    if S == 1:
        decayed = memory * log_decay.exp()
        updated = torch.addcmul(decayed, k.transpose(2, 3), (v - k @ decayed) * strength)
        return q @ updated, updated
    count = (S + DELTA_CHUNK - 1) // DELTA_CHUNK
    C = (S + count - 1) // count
    chunked: List[Tensor] = []
    for x in [q, k, v, log_decay, strength]:
        # A token of zeros neither writes nor decays.
        whole = F.pad(x, [0, 0, 0, count * C - S]) if count * C != S else x
        chunked.append(whole.contiguous().unflatten(2, [count, C]))
    q, k, v, log_decay, strength = chunked
    # A product sums the decays, because CUDA's cumsum is not deterministic.
    earlier = torch.ones([C, C], device=q.device).tril()
    total = (log_decay.squeeze(4) @ earlier.t()).unsqueeze(4)
    decay = self.decay_factor((total - total.transpose(3, 4)).masked_fill(earlier == 0.0, -math.inf))
    from_start = self.decay_factor(total)
    overlaps = (k @ k.transpose(3, 4) * decay * strength).tril(-1)
    identity = torch.eye(C, device=q.device)
    inverse = torch.linalg_solve_triangular(overlaps, identity, upper=False, unitriangular=True)
    writes = inverse * strength.transpose(3, 4)
    # unbind, because the backward pass of an index would fill a whole tensor with zeros for each chunk.
    values, keys = (writes @ v).unbind(2), ((writes * from_start.transpose(3, 4)) @ k).unbind(2)
    queries, scores = (q * from_start).unbind(2), (q @ k.transpose(3, 4) * decay).unbind(2)
    to_end = (k * decay.narrow(3, C - 1, 1).transpose(3, 4)).transpose(3, 4).unbind(2)
    carries = from_start.narrow(3, C - 1, 1).unbind(2)
    results: List[Tensor] = []
    for n in range(count):
        written = values[n] - keys[n] @ memory
        results.append(queries[n] @ memory + scores[n] @ written)
        memory = torch.addcmul(to_end[n] @ written, memory, carries[n])
    return torch.cat(results, dim=2).narrow(2, 0, S), memory


def unit_heads(self, x: Tensor, length: float, plan: List[int]) -> Tensor:
    K = plan[DELTA_KEY_HEADS]
    heads = x.unflatten(2, [K, -1])
    scaled = heads * (torch.rsqrt((heads * heads).sum(-1, keepdim=True) + 1e-6) * length)
    return self.repeat_kv(scaled.transpose(1, 2), plan[DELTA_VALUE_HEADS] // K)


def delta_span(self, z: Tensor, own: Tensor, state: List[Tensor], plan: List[int], factors: Tensor) -> List[Tensor]:
    H, E, V = plan[DELTA_VALUE_HEADS], plan[DELTA_KEY_SIZE], plan[DELTA_VALUE_SIZE]
    key_width = plan[DELTA_KEY_HEADS] * E
    channels = 2 * key_width + H * V
    qkv, gate, strength, step = z.float().split_with_sizes([channels, H * V, H, H], dim=2)
    taps, log_rate, step_bias, gain = own.split_with_sizes([channels * plan[CONV_TAPS], H, H, V])
    mixed, tail = self.short_convolution(qkv, taps, state[0])
    q, k, v = F.silu(mixed).split_with_sizes([key_width, key_width, H * V], dim=2)
    log_decay = -log_rate.exp() * F.softplus(step + step_bias)
    start = state[1] if state[1].numel() != 0 else torch.zeros([z.size(0), H, E, V], device=z.device)
    out, memory = self.delta_rule(
        self.unit_heads(q, float(E) ** -0.5, plan),
        self.unit_heads(k, 1.0, plan),
        v.unflatten(2, [H, V]).transpose(1, 2),
        log_decay.transpose(1, 2).unsqueeze(3),
        strength.sigmoid().transpose(1, 2).unsqueeze(3),
        start,
    )
    normed = self.grouped_norm(out.transpose(1, 2), gain, factors).flatten(2)
    return [(normed * F.silu(gate)).to(z.dtype), tail, memory]


def attention_inputs(
    self, z: Tensor, own: Tensor, positions: List[Tensor], plan: List[int], factors: Tensor, dims: List[int]
) -> List[Tensor]:
    H, K, E = dims[NUM_HEADS], dims[NUM_KV_HEADS], dims[HEAD_SIZE]
    B, S, W = z.size()
    Q = H * E * (1 + plan[HAS_GATED_QUERY])
    q, k, v, gate = z.split_with_sizes([Q, K * E, K * E, W - Q - 2 * K * E], dim=2)
    q, k, v, gate = q.view(B, S, H, -1), k.view(B, S, K, E), v.view(B, S, K, E), gate.unsqueeze(3)
    if plan[HAS_GATED_QUERY] == 1:
        q, gate = q.chunk(2, dim=3)
    if own.numel() != 0:
        sizes = [E, E] if own.numel() == 2 * E else [H * E, K * E]
        q_gain, k_gain = (own + float(factors[GAIN_OFFSET])).split_with_sizes(sizes)
        q, k = self.grouped_norm(q, q_gain, factors), self.grouped_norm(k, k_gain, factors)
    cos, sin, query_scale = positions
    if cos.numel() != 0:
        q, k = self.rotated(q.float(), cos, sin), self.rotated(k.float(), cos, sin)
    if query_scale.numel() != 0:
        q = q * query_scale.unsqueeze(-1)
    if z.is_cuda and W % 8 != 0:
        # CUDA's attention needs heads that start at multiples of 16 bytes, which a gate's columns may prevent.
        q, k, v = q.contiguous(), k.contiguous(), v.contiguous()
    dtype = torch.float32 if self.needs_upcast(z, dims) else z.dtype
    return [q.to(dtype), k.to(dtype), v.to(dtype), gate]


def block_forward(
    self,
    h_BSD: Tensor,
    weights: Tensor,
    small: Tensor,
    flat_adapter: Tensor,
    block_plan: Tensor,
    factors: Tensor,
    layout: Tensor,
    cos: Tensor,
    sin: Tensor,
    query_scale: Tensor,
    spans: Tensor,
    gradients: Tensor,
    states: Optional[List[Tensor]] = None,
) -> List[Tensor]:
    dims, plan = self.to_ints(layout), self.to_ints(block_plan)
    B, S, D = h_BSD.size()
    adapter = flat_adapter.to(weights.dtype)
    x_ND = self.block_norm(h_BSD, self.block_part(small, plan, PRE_NORM), factors).view(-1, D).to(weights.dtype)
    z, in_low = self.block_project(x_ND, weights, adapter, plan, False, factors, dims)
    own = self.block_part(small, plan, CORE_PARAMETERS)
    positions, nothing = [cos, sin, query_scale], torch.empty([0], device=z.device)
    z = z.view(B, S, -1)
    new_states: List[Tensor] = []
    if int(gradients) != NO_GRADIENTS and self.keeps_graph(z, spans, plan):
        graph = self.core_with_graph(z, own, int(gradients) == ALL_GRADIENTS, positions, spans, plan, factors, dims)
        u = graph[0].detach()
    else:
        u, new_states = self.core(z, own, positions, spans, states, plan, factors, dims)
        graph = [nothing, z, torch.empty_like(nothing)]
    y, out_low = self.block_project(u, weights, adapter, plan, True, factors, dims)
    post_norm = self.block_part(small, plan, POST_NORM)
    branch = self.block_norm(y, post_norm, factors).view(B, S, D)
    out = torch.add(h_BSD, branch, alpha=float(factors[RESIDUAL_MULTIPLIER]))
    saved_y = y if post_norm.numel() != 0 else torch.empty_like(nothing)
    return [out, saved_y, in_low, out_low] + graph + new_states


def block_backward(
    self,
    h_BSD: Tensor,
    weights: Tensor,
    small: Tensor,
    flat_adapter: Tensor,
    block_plan: Tensor,
    factors: Tensor,
    layout: Tensor,
    cos: Tensor,
    sin: Tensor,
    query_scale: Tensor,
    spans: Tensor,
    dout_BSD: Tensor,
    weight_grads: Tensor,
    small_grads: Tensor,
    adapter_grads: Tensor,
    accumulate: Tensor,
    saved: List[Tensor],
) -> Tensor:
    dims, plan = self.to_ints(layout), self.to_ints(block_plan)
    D = h_BSD.size(2)
    adapter = flat_adapter.to(weights.dtype)
    y, in_low, out_low, u, z, own = saved

    dy = dout_BSD.view(-1, D)
    post_norm = self.block_part(small, plan, POST_NORM)
    if post_norm.numel() != 0 or float(factors[RESIDUAL_MULTIPLIER]) != 1.0:
        dy = dy * float(factors[RESIDUAL_MULTIPLIER])
    if post_norm.numel() != 0:
        post_norm_grad, no_bypass = self.block_part(small_grads, plan, POST_NORM), torch.zeros([], device=dy.device)
        dy = self.block_norm_backward(dy, y, post_norm, post_norm_grad, no_bypass, accumulate, factors)

    own_grad = self.block_part(small_grads, plan, CORE_PARAMETERS)
    trains_own = own_grad.numel() != 0
    if u.numel() == 0:
        own = self.block_part(small, plan, CORE_PARAMETERS)
        u, z, own = self.core_with_graph(z, own, trains_own, [cos, sin, query_scale], spans, plan, factors, dims)
    du: List[Optional[Tensor]] = [
        self.block_project_backward(
            dy.to(z.dtype), u.detach(), out_low, weights, adapter, weight_grads, adapter_grads, plan, True, accumulate,
            factors, dims
        )
    ]
    core_grads = torch.autograd.grad([u], [z, own] if trains_own else [z], du)
    dz = core_grads[0]
    assert dz is not None
    if trains_own:
        self.store_grad(own_grad, core_grads[1], accumulate)

    pre_norm, pre_norm_grad = self.block_part(small, plan, PRE_NORM), self.block_part(small_grads, plan, PRE_NORM)
    x_ND = self.block_norm(h_BSD, pre_norm, factors).view(-1, D).to(z.dtype)
    dx = self.block_project_backward(
        dz.flatten(0, 1), x_ND, in_low, weights, adapter, weight_grads, adapter_grads, plan, False, accumulate, factors,
        dims
    )
    dx_BSD = dx.float().view_as(h_BSD)
    return self.block_norm_backward(dx_BSD, h_BSD, pre_norm, pre_norm_grad, dout_BSD, accumulate, factors)
