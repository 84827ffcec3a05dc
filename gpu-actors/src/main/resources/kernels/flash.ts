# Variable-length flash attention, for bf16 on CUDA. A micro-batch is flattened to N = B * S tokens, and `bounds`
# (cu_seqlens) splits them into sequences.
# H query heads, K key/value heads, E head size. Key/value heads are not repeated. Log-sum-exps have the shape [H, N].
# attention.ts describes `segments`.
# The backward pass is deterministic only in libtorch's deterministic mode, which CudaLibtorch.java enables.


# Some GPUs do not support the backward pass for head sizes above 192.
def uses_flash(self, heads: Tensor) -> bool:
    return heads.is_cuda and heads.dtype == torch.bfloat16 and heads.size(-1) <= 192


# Returns the attention output and lse. `longest` is the maximum sequence length. It must be at least 2, because
# libtorch switches to a decoding layout for a single query.
def flash(
    self, qkv: List[Tensor], query_bounds: Tensor, key_bounds: Tensor, longest: int, causal: bool
) -> Tuple[Tensor, Tensor]:
    q, k, v = qkv
    out, lse, _, _, _ = torch._flash_attention_forward(
        q, k, v, query_bounds, key_bounds, longest, longest, dropout_p=0.0, is_causal=causal, return_debug_mask=False
    )
    return out, lse


# Returns the gradients of query [N, H, E], and of key and value [N, K, E].
def flash_backward(
    self,
    dout_NHE: Tensor,
    qkv: List[Tensor],
    out_NHE: Tensor,
    lse: Tensor,
    query_bounds: Tensor,
    key_bounds: Tensor,
    longest: int,
    causal: bool,
) -> List[Tensor]:
    q, k, v = qkv
    unused = torch.empty([2], dtype=torch.int64, device=dout_NHE.device)  # dropout's random state
    dq, dk, dv = torch._flash_attention_backward(
        dout_NHE, q, k, v, out_NHE, lse, query_bounds, key_bounds, longest, longest, 0.0, causal, unused, unused
    )
    return [dq, dk, dv]


# Returns views of query [N, H, E], and of key and value [N, K, E].
def flash_qkv(self, heads_BSHE: Tensor, dims: List[int]) -> List[Tensor]:
    H, K = dims[NUM_HEADS], dims[NUM_KV_HEADS]
    heads = heads_BSHE.flatten(0, 1)
    return [heads[:, :H], heads[:, H : H + K], heads[:, H + K : H + 2 * K]]


# Returns the bounds for sequences of equal length.
def even_bounds(self, sequences: int, length: int, like: Tensor) -> Tensor:
    return torch.arange(0, (sequences + 1) * length, length, dtype=torch.int32, device=like.device)


# Indices into a range of the N flattened tokens.
Q_START = 0
Q_END = 1
K_START = 2
K_END = 3


# Converts segments to such ranges.
def token_ranges(self, segments: Optional[Tensor], S: int) -> List[List[int]]:
    ranges: List[List[int]] = []
    if segments is not None:
        s = self.to_ints(segments)
        for i in range(len(s) // 5):
            row = s[5 * i] * S
            ranges.append([row + s[5 * i + 1], row + s[5 * i + 2], row + s[5 * i + 3], row + s[5 * i + 4]])
    return ranges


# Returns the bounds for the causal call. Each example is a sequence, and so is each row's padding.
def causal_bounds(self, ranges: List[List[int]], heads_BSHE: Tensor) -> Tensor:
    B, S = heads_BSHE.size(0), heads_BSHE.size(1)
    if len(ranges) == 0:
        return self.even_bounds(B, S, heads_BSHE)
    bounds = [0]
    i = 0
    for b in range(B):
        while i < len(ranges) and ranges[i][Q_END] <= (b + 1) * S:
            if ranges[i][Q_END] != bounds[-1]:
                bounds.append(ranges[i][Q_END])
            i += 1
        if bounds[-1] != (b + 1) * S:
            bounds.append((b + 1) * S)
    return torch.tensor(bounds, dtype=torch.int32).to(heads_BSHE.device, torch.int32, non_blocking=True)


# The equivalent of segment_adds_keys for token ranges.
def range_adds_keys(self, ranges: List[List[int]], i: int) -> bool:
    return i > 0 and ranges[i][Q_START] < ranges[i - 1][Q_END]


def range_views(self, qkv: List[Tensor], at: List[int]) -> List[Tensor]:
    q, k, v = qkv
    q_start, q_end, k_start, k_end = at
    return [q[q_start:q_end], k[k_start:k_end], v[k_start:k_end]]


# [N, H, E] -> [B, H, S, E].
def heads_first(self, x_NHE: Tensor, S: int) -> Tensor:
    return x_NHE.unflatten(0, [-1, S]).transpose(1, 2)


# Returns the attention output [B, H, S, E] and lse. Two cases need an extra call that is not causal: padding that
# attends to the preceding example, and completions that attend to a shared prompt.
def flash_attention(self, heads_BSHE: Tensor, segments: Optional[Tensor], dims: List[int]) -> Tuple[Tensor, Tensor]:
    S = heads_BSHE.size(1)
    longest = max(S, 2)
    qkv = self.flash_qkv(heads_BSHE, dims)
    ranges = self.token_ranges(segments, S)
    bounds = self.causal_bounds(ranges, heads_BSHE)
    out_NHE, lse_HN = self.flash(qkv, bounds, bounds, longest, causal=True)
    for i in range(len(ranges)):
        q_start, q_end, k_start, k_end = ranges[i]
        if q_start != k_start:
            queries = self.even_bounds(1, q_end - q_start, heads_BSHE)
            keys = self.even_bounds(1, k_end - k_start, heads_BSHE)
            new_out, new_lse = self.flash(self.range_views(qkv, ranges[i]), queries, keys, longest, causal=False)
            out = out_NHE[q_start:q_end]
            lse = lse_HN[:, q_start:q_end]
            if self.range_adds_keys(ranges, i):
                self.merge_attention(out.transpose(0, 1), lse, new_out.transpose(0, 1), new_lse)
            else:
                out.copy_(new_out)
                lse.copy_(new_lse)
    return self.heads_first(out_NHE, S), lse_HN


# Returns the gradients of query [B, H, S, E], and of key and value [B, K, S, E].
def flash_attention_backward(
    self, dattn_BHSE: Tensor, heads_BSHE: Tensor, attn: Tensor, lse: Tensor, segments: Optional[Tensor], dims: List[int]
) -> List[Tensor]:
    S = heads_BSHE.size(1)
    longest = max(S, 2)
    qkv = self.flash_qkv(heads_BSHE, dims)
    dout = dattn_BHSE.transpose(1, 2).flatten(0, 1)
    out = attn.transpose(1, 2).flatten(0, 1)
    ranges = self.token_ranges(segments, S)
    bounds = self.causal_bounds(ranges, heads_BSHE)
    # An infinite log-sum-exp makes a query's probabilities zero, which excludes the query from the causal call.
    causal_lse = lse
    if segments is not None:
        causal_lse = lse.clone()
    for i in range(len(ranges)):
        q_start, q_end, k_start, k_end = ranges[i]
        if q_start != k_start and not self.range_adds_keys(ranges, i):
            causal_lse[:, q_start:q_end].fill_(math.inf)
    dqkv = self.flash_backward(dout, qkv, out, causal_lse, bounds, bounds, longest, causal=True)
    for i in range(len(ranges)):
        q_start, q_end, k_start, k_end = ranges[i]
        if q_start != k_start:
            queries = self.even_bounds(1, q_end - q_start, heads_BSHE)
            keys = self.even_bounds(1, k_end - k_start, heads_BSHE)
            range_lse = lse[:, q_start:q_end].contiguous()
            range_dout = dout[q_start:q_end]
            range_qkv = self.range_views(qkv, ranges[i])
            shares = self.flash_backward(
                range_dout, range_qkv, out[q_start:q_end], range_lse, queries, keys, longest, causal=False
            )
            totals = self.range_views(dqkv, ranges[i])
            for j in range(3):
                totals[j].add_(shares[j])
    dq, dk, dv = dqkv
    return [self.heads_first(dq, S), self.heads_first(dk, S), self.heads_first(dv, S)]


# Copies a few integers to the device of `like`, without waiting for it.
def device_ints(self, values: List[int], like: Tensor) -> Tensor:
    return torch.tensor(values, dtype=torch.int32).to(like.device, torch.int32, non_blocking=True)


# Without dropout, every GPU with bf16 also has the backward pass for heads of 256. A head is a multiple of 16 bytes.
def has_flash_for_spans(self, q: Tensor) -> bool:
    return q.is_cuda and q.dtype == torch.bfloat16 and q.size(-1) % 8 == 0 and (q.size(-1) <= 192 or q.size(-1) == 256)


# Attention of the general block over all spans in one call, which autograd differentiates. cores.ts describes spans.
# A span that continues another has a copy of that span's keys before its own, and the causal mask ends at the last key.
# An idle span is a sequence like any other. No other span sees it, and its gradient is zero.
def flash_spans(self, qkv: List[Tensor], lengths: List[int], sources: List[int], window: int, scale: float) -> Tensor:
    q, k, v = qkv
    earlier = [(lengths[source - FIRST_SPAN] if source >= FIRST_SPAN else 0) for source in sources]
    query_bounds, key_bounds = [0], [0]
    longest = 2  # see flash
    for i in range(len(lengths)):
        query_bounds.append(query_bounds[-1] + lengths[i])
        key_bounds.append(key_bounds[-1] + earlier[i] + lengths[i])
        longest = max(longest, earlier[i] + lengths[i])
    if max(earlier) != 0:
        tokens = torch.arange(q.size(0), dtype=torch.int32).split_with_sizes(lengths)
        seen: List[Tensor] = []
        for i in range(len(lengths)):
            seen.extend([tokens[sources[i] - FIRST_SPAN], tokens[i]] if earlier[i] != 0 else [tokens[i]])
        index = torch.cat(seen).to(q.device, torch.int32, non_blocking=True)
        # The backward pass adds the gradients of the copies in fp32.
        k, v = torch.cat([k, v], dim=1).float().index_select(0, index).to(q.dtype).chunk(2, dim=1)
    left: Optional[int] = None
    right: Optional[int] = None
    if window != 0 and window < longest:
        left, right = window - 1, 0
    queries, keys = self.device_ints(query_bounds, q), self.device_ints(key_bounds, q)
    out, _, _, _, _ = torch._flash_attention_forward(
        q, k, v, queries, keys, longest, longest, 0.0, True, False,
        scale=scale, window_size_left=left, window_size_right=right
    )
    return out
