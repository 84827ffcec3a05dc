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
