# The cores of the general block. Each is one differentiable forward pass, which serves training and generation.
# z is [B, S, W], and a core's result is [B * S, U]. `own` has the core's fp32 parameters.
#
# A core that mixes positions works on spans. A span is a run of consecutive tokens of one sequence. It starts from a
# state and ends with one, and nothing else passes between spans. A state is two tensors, which are empty at the start
# of a sequence. No core modifies a state, so sequences may share one.
# `spans` has two integers for each span: its length, and the span whose final state it continues. Together, the spans
# cover all B * S tokens in order. If `spans` is empty, each row is a new sequence.
# A span that continues another is never continued itself. spans.ts runs the cores on batches of spans.
# In generation, `states` has the initial states of the spans that are not idle.
#
# `positions` is [cos, sin, query_scale]. cos and sin are those of layer.ts, for the rotated part of a head. query_scale
# is [S, 1] or [B, S, 1]. Each is empty if the layer does not use it.

# What a span may continue, besides an earlier span. Span i has the code FIRST_SPAN + i.
NEW_SEQUENCE = 0
IDLE_SPAN = 1  # padding, whose result is not used
GIVEN_STATE = 2
FIRST_SPAN = 3

# Indices into `plan`.
CORE_KIND = 0
USES_GELU = 1
HAS_GATED_QUERY = 2
WINDOW = 3  # 0 for full attention
CONV_TAPS = 4
DELTA_KEY_HEADS = 5
DELTA_VALUE_HEADS = 6
DELTA_KEY_SIZE = 7
DELTA_VALUE_SIZE = 8

# Values of plan[CORE_KIND], in the order of Block.Core.
GATED_MLP = 0
ATTENTION = 1
CONVOLUTION = 2
DELTA_RULE = 3

DELTA_CHUNK = 64


def gated_mlp_core(self, z: Tensor, plan: List[int]) -> Tensor:
    gate, up = z.chunk(2, dim=-1)
    return (F.gelu(gate, approximate="tanh") if plan[USES_GELU] == 1 else F.silu(gate)) * up


# An fp32 RMSNorm over each run of gain.numel() elements. A run is the last dimension of x, or its last two.
def grouped_norm(self, x: Tensor, gain: Tensor, factors: Tensor) -> Tensor:
    groups = x.float() if x.size(-1) == gain.numel() else x.float().flatten(-2)
    return (groups * self.rms_rstd(groups, factors[NORM_EPS]) * gain).view(x.size())


# Applies RoPE to the first cos.size(-1) elements of each head.
def rotated(self, x_BSHE: Tensor, cos: Tensor, sin: Tensor) -> Tensor:
    half = cos.size(-1) // 2
    x1, x2, rest = x_BSHE.split_with_sizes([half, half, x_BSHE.size(-1) - 2 * half], dim=-1)
    c, s = cos.narrow(-1, 0, half).unsqueeze(-2), sin.narrow(-1, 0, half).unsqueeze(-2)
    return torch.cat([torch.addcmul(x1 * c, x2, -s), torch.addcmul(x2 * c, x1, s), rest], dim=-1)


# Returns queries [B, S, H, E], keys and values [B, S, K, E], and the gate of the output, which may be empty.
# A layer that reads its keys and values gets them after their norms and RoPE. Its `own` has only the queries' gain.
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
    has_keys = dims[KEY_ROLE] != READS_KEYS
    if own.numel() != 0:
        q_size = E if own.numel() == (2 * E if has_keys else E) else H * E
        q_gain, k_gain = (own + float(factors[GAIN_OFFSET])).split_with_sizes([q_size, own.numel() - q_size])
        q, k = self.grouped_norm(q, q_gain, factors), (self.grouped_norm(k, k_gain, factors) if has_keys else k)
    if dims[NORMS_VALUES] == 1 and has_keys:
        v = v.float()
        v = v * self.rms_rstd(v, factors[NORM_EPS])
    cos, sin, query_scale = positions
    if cos.numel() != 0:
        q, k = self.rotated(q.float(), cos, sin), (self.rotated(k.float(), cos, sin) if has_keys else k)
    if query_scale.numel() != 0:
        q = q * query_scale.unsqueeze(-1)
    if z.is_cuda and W % 8 != 0:
        # CUDA's attention needs heads that start at multiples of 16 bytes, which a gate's columns may prevent.
        q, k, v = q.contiguous(), k.contiguous(), v.contiguous()
    dtype = torch.float32 if self.needs_upcast(z, dims) else z.dtype
    return [q.to(dtype), k.to(dtype), v.to(dtype), gate]


# Causal attention of S queries [R, H, S, E] that are at the last S positions of T keys [R, K, T, E].
def trailing_attention(self, q: Tensor, k: Tensor, v: Tensor, window: int, scale: float) -> Tensor:
    R, H, S, E = q.size()
    K, T = k.size(1), k.size(2)
    cuts = window != 0 and T > window
    if S == 1 and not cuts:
        # Treat the query heads of each key/value head as query positions, so that no key is copied.
        return F.scaled_dot_product_attention(q.reshape(R, K, H // K, E), k, v, scale=scale).reshape(R, H, 1, E)
    k, v = self.repeat_kv(k, H // K), self.repeat_kv(v, H // K)
    if S == T and not cuts:
        return F.scaled_dot_product_attention(q, k, v, is_causal=True, scale=scale)
    visible = torch.ones([S, T], dtype=torch.bool, device=q.device).tril(T - S)
    if cuts:
        visible = visible.triu(T - S - window + 1)
    return F.scaled_dot_product_attention(q, k, v, attn_mask=visible, scale=scale)


# The state is the keys and the values [R, K, T, E] that later queries can see.
# Queries that need a mask go in groups, each with only the keys that it sees. That bounds the masks, and makes the time
# of a window linear in the length.
def attention_span(self, qkv: List[Tensor], state: List[Tensor], window: int, scale: float) -> List[Tensor]:
    q, k, v = qkv[0].transpose(1, 2), qkv[1].transpose(1, 2), qkv[2].transpose(1, 2)
    if state[0].numel() != 0:
        k, v = torch.cat([state[0], k], dim=2), torch.cat([state[1], v], dim=2)
    S, T = q.size(2), k.size(2)
    sizes: List[int] = []
    if S == T:
        sizes.append(S if window == 0 else min(S, window))
    group = 1024 if window == 0 else max(128, min(1024, window // 4))
    for start in range(sum(sizes), S, group):
        sizes.append(min(group, S - start))
    outs: List[Tensor] = []
    at = T - S
    for queries in q.split_with_sizes(sizes, dim=2):
        first = 0 if window == 0 else max(0, at - window + 1)
        at += queries.size(2)
        keys, values = k.narrow(2, first, at - first), v.narrow(2, first, at - first)
        outs.append(self.trailing_attention(queries, keys, values, window, scale).transpose(1, 2))
    kept = T if window == 0 else min(T, window - 1)
    return [self.joined(outs), k.narrow(2, T - kept, kept), v.narrow(2, T - kept, kept)]


# A causal depthwise convolution of x [R, S, C] with the taps [C * T]. `tail` has the T - 1 inputs before x, or is empty.
# Returns the result and the next tail.
def short_convolution(self, x: Tensor, taps: Tensor, tail: Tensor) -> Tuple[Tensor, Tensor]:
    R, S, C = x.size()
    weights = taps.view(C, -1).t().contiguous().unbind(0)
    T = len(weights)
    before = tail if tail.numel() != 0 else torch.zeros([R, T - 1, C], device=x.device)
    padded = torch.cat([before, x], dim=1)
    out = x * weights[T - 1]
    for t in range(T - 1):
        out = torch.addcmul(out, padded.narrow(1, t, S), weights[t])
    return out, padded.narrow(1, S, T - 1).clone()


# The state is the convolution's tail, and an empty tensor. `own` has the taps, and then the bias if there is one.
def convolution_span(self, z: Tensor, own: Tensor, state: List[Tensor], plan: List[int]) -> List[Tensor]:
    b, c, x = z.float().chunk(3, dim=2)
    taps_length = x.size(2) * plan[CONV_TAPS]
    taps, bias = own.split_with_sizes([taps_length, own.numel() - taps_length])
    mixed, tail = self.short_convolution(b * x, taps, state[0])
    if bias.numel() != 0:
        mixed = mixed + bias
    return [(c * mixed).to(z.dtype), tail, state[1].detach()]


# exp(x) for x <= 0. Results below 2e-22 become 0, because a CPU is slow with the subnormal products that they cause.
def decay_factor(self, x: Tensor) -> Tensor:
    return F.threshold(x, -50.0, -math.inf).exp()


# The gated delta rule, in fp32. For each token, it computes:
#   memory = exp(log_decay) * memory
#   memory = memory + strength * k^T (v - k memory)
#   result = q memory
# q and k are [R, H, S, E], v is [R, H, S, V], log_decay and strength are [R, H, S, 1], and memory is [R, H, E, V].
# The writes within a chunk of tokens are the solution of one triangular system. Returns the results and the memory.
# An empty memory stands for zeros. Unless the sequence `continues`, the returned memory may be empty.
def delta_rule(
    self, q: Tensor, k: Tensor, v: Tensor, log_decay: Tensor, strength: Tensor, memory: Tensor, continues: bool
) -> Tuple[Tensor, Tensor]:
    R, H, S, E = q.size()
    needs_memory = continues or memory.numel() != 0 or S > DELTA_CHUNK
    if needs_memory and memory.numel() == 0:
        memory = q.new_zeros([R, H, E, v.size(3)])
    if needs_memory and S == 1:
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
    decay = self.decay_factor(total - total.transpose(3, 4) + earlier.log())
    # The solver reads only the elements below the diagonal.
    overlaps = k @ k.transpose(3, 4) * decay * strength
    identity = torch.eye(C, device=q.device)
    inverse = torch.linalg_solve_triangular(overlaps, identity, upper=False, unitriangular=True)
    writes = inverse * strength.transpose(3, 4)
    all_values, all_scores = writes @ v, q @ k.transpose(3, 4) * decay
    if not needs_memory:
        return (all_scores @ all_values).squeeze(2), memory
    from_start = self.decay_factor(total)
    # unbind, because the backward pass of an index would fill a whole tensor with zeros for each chunk.
    values, keys = all_values.unbind(2), ((writes * from_start.transpose(3, 4)) @ k).unbind(2)
    queries, scores = (q * from_start).unbind(2), all_scores.unbind(2)
    to_end = (k * decay.narrow(3, C - 1, 1).transpose(3, 4)).transpose(3, 4).unbind(2)
    carries = from_start.narrow(3, C - 1, 1).unbind(2)
    results: List[Tensor] = []
    for n in range(count):
        written = values[n] - keys[n] @ memory
        results.append(queries[n] @ memory + scores[n] @ written)
        memory = torch.addcmul(to_end[n] @ written, memory, carries[n])
    whole = torch.cat(results, dim=2)
    return (whole.narrow(2, 0, S) if count * C != S else whole), memory


# Scales each head of x [R, S, K * E] to the given length, and repeats it for its value heads: [R, H, S, E].
def unit_heads(self, x: Tensor, length: float, plan: List[int]) -> Tensor:
    K = plan[DELTA_KEY_HEADS]
    heads = x.unflatten(2, [K, -1]).transpose(1, 2)
    norm = torch.linalg.vector_norm(heads, 2, dim=-1, keepdim=True)
    # A product has the layout of its first factor, so this one needs no further copy.
    scaled = (torch.rsqrt(norm * norm + 1e-6) * length).contiguous() * heads
    return self.repeat_kv(scaled, plan[DELTA_VALUE_HEADS] // K)


# The state is the convolution's tail and the memory of delta_rule.
def delta_span(
    self, z: Tensor, own: Tensor, state: List[Tensor], plan: List[int], factors: Tensor, continues: bool = True
) -> List[Tensor]:
    H, E, V = plan[DELTA_VALUE_HEADS], plan[DELTA_KEY_SIZE], plan[DELTA_VALUE_SIZE]
    key_width = plan[DELTA_KEY_HEADS] * E
    channels = 2 * key_width + H * V
    qkv, gate, strength, step = [x.float() for x in z.split_with_sizes([channels, H * V, H, H], dim=2)]
    taps, log_rate, step_bias, gain = own.split_with_sizes([channels * plan[CONV_TAPS], H, H, V])
    mixed, tail = self.short_convolution(qkv, taps, state[0])
    q, k, v = F.silu(mixed).split_with_sizes([key_width, key_width, H * V], dim=2)
    log_decay = -log_rate.exp() * F.softplus(step + step_bias)
    out, memory = self.delta_rule(
        self.unit_heads(q, float(E) ** -0.5, plan),
        self.unit_heads(k, 1.0, plan),
        v.unflatten(2, [H, V]).transpose(1, 2),
        log_decay.transpose(1, 2).unsqueeze(3),
        strength.sigmoid().transpose(1, 2).unsqueeze(3),
        state[1],
        continues,
    )
    normed = self.grouped_norm(out.transpose(1, 2), gain, factors).flatten(2)
    return [(normed * F.silu(gate)).to(z.dtype), tail, memory]


# Concatenates tensors [R, S, ..] along S.
def joined(self, pieces: List[Tensor]) -> Tensor:
    return pieces[0] if len(pieces) == 1 else torch.cat(pieces, dim=1)


# Whether the graph of a core is worth its memory. On a CPU, computing attention again takes a tenth of a layer's time.
# Masks and copied keys would make the graph large, so no span may continue another or exceed its window.
def keeps_graph(self, z: Tensor, spans: Tensor, plan: List[int]) -> bool:
    if plan[CORE_KIND] != ATTENTION or z.is_cuda:
        return False
    values = self.to_ints(spans) if spans.numel() != 0 else [z.size(1), NEW_SEQUENCE]
    return max(values[1::2]) < FIRST_SPAN and (plan[WINDOW] == 0 or max(values[0::2]) <= plan[WINDOW])


# Returns the core's result, and the states that replace `states`.
def core(
    self,
    z: Tensor,
    own: Tensor,
    positions: List[Tensor],
    spans: Tensor,
    states: Optional[List[Tensor]],
    plan: List[int],
    factors: Tensor,
    dims: List[int],
) -> Tuple[Tensor, List[Tensor]]:
    given: List[Tensor] = []
    if states is not None:
        given = states
    finals: List[Tensor] = []
    if plan[CORE_KIND] == GATED_MLP:
        u = self.gated_mlp_core(z, plan)
    elif plan[CORE_KIND] == ATTENTION:
        q, k, v, gate = self.attention_inputs(z, own, positions, plan, factors, dims)
        u, finals = self.over_spans([q, k, v], own, self.to_ints(spans), given, plan, factors)
        if gate.numel() != 0:
            u = u.reshape(q.size()) * torch.sigmoid(gate)
    else:
        u, finals = self.over_spans([z], own, self.to_ints(spans), given, plan, factors)
    return u.reshape(z.size(0) * z.size(1), -1).to(z.dtype), finals[0 : len(given)]
