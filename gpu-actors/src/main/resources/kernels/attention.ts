# Scaled dot-product attention with grouped queries: over whole rows, over segments of rows, and with a KV cache.
# Names and shapes are those of layer.ts. flash.ts replaces the first two for bf16 on CUDA.


# Returns query, key and value, each [B, H, S, E].
def split_qkv(self, heads_BSHE: Tensor, dims: List[int]) -> List[Tensor]:
    H, K = dims[NUM_HEADS], dims[NUM_KV_HEADS]
    query = heads_BSHE[:, :, :H].transpose(1, 2)
    key = heads_BSHE[:, :, H : H + K].transpose(1, 2)
    value = heads_BSHE[:, :, H + K : H + 2 * K].transpose(1, 2)
    dtype = torch.float32 if self.needs_upcast(heads_BSHE, dims) else heads_BSHE.dtype
    return [query.to(dtype), self.repeat_kv(key, H // K).to(dtype), self.repeat_kv(value, H // K).to(dtype)]


# Repeats key/value head k for the query heads k * groups .. (k + 1) * groups - 1: [B, K, S, E] -> [B, H, S, E].
def repeat_kv(self, x_BKSE: Tensor, groups: int) -> Tensor:
    if groups != 1:
        B, K, S, E = x_BKSE.size()
        return x_BKSE.unsqueeze(2).expand(B, K, groups, S, E).reshape(B, K * groups, S, E)
    return x_BKSE


# Sums over each group of query heads: [B, S, H, E] -> [B, S, K, E].
def repeat_kv_backward(self, dx_BSHE: Tensor, K: int) -> Tensor:
    B, S, H, E = dx_BSHE.size()
    if H != K:
        return dx_BSHE.view(B, S, K, H // K, E).sum(3)
    return dx_BSHE


# Causal or full attention on [B, H, S, E]. Returns its output and lse.
# lse has the layout that the device's backward kernel expects.
def sdpa(self, query: Tensor, key: Tensor, value: Tensor, causal: bool) -> Tuple[Tensor, Tensor]:
    if query.is_cuda:
        q, k, v = query.transpose(1, 2), key.transpose(1, 2), value.transpose(1, 2)
        out, lse, _, _, _, _ = torch._efficient_attention_forward(
            q, k, v, None, None, None, None, None, dropout_p=0.0, custom_mask_type=int(causal), compute_log_sumexp=True
        )
        return out.transpose(1, 2), lse
    return torch._scaled_dot_product_flash_attention_for_cpu(query, key, value, dropout_p=0.0, is_causal=causal)


# Returns the gradients of query, key and value, each [B, H, S, E].
# CUDA uses a single split over the keys, because several splits would be summed in a nondeterministic order.
def sdpa_backward(self, dattn_BHSE: Tensor, qkv: List[Tensor], attn: Tensor, lse: Tensor, causal: bool) -> List[Tensor]:
    query, key, value = qkv
    if dattn_BHSE.is_cuda:
        S, T = attn.size(2), key.size(2)
        unused = torch.empty([], dtype=torch.int64)  # dropout's seed and offset
        dout, out = dattn_BHSE.transpose(1, 2), attn.transpose(1, 2)
        q, k, v = query.transpose(1, 2), key.transpose(1, 2), value.transpose(1, 2)
        dq, dk, dv, _ = torch._efficient_attention_backward(
            dout, q, k, v, None, out, None, None, S, T, lse, 0.0, unused, unused, int(causal), False, num_splits_key=1
        )
        return [dq.transpose(1, 2), dk.transpose(1, 2), dv.transpose(1, 2)]
    dq, dk, dv = torch._scaled_dot_product_flash_attention_for_cpu_backward(
        dattn_BHSE, query, key, value, attn, lse, dropout_p=0.0, is_causal=causal
    )
    return [dq, dk, dv]


# Segments keep packed examples from attending to each other, and hide padding from layers that mix all positions.
# `segments` has five integers for each: [row, query start, query end, key start, key end].
# A segment is causal if its queries and keys start at the same position. Queries outside all segments attend to
# nothing. A segment may also add keys to the queries of the directly preceding segments. That lets the completions of a
# group attend to their shared prompt.
QUERIES = 0
KEYS = 1


# Returns a view of the QUERIES or KEYS of segment i.
def segment_view(self, x_BHSE: Tensor, segments: Tensor, i: int, side: int) -> Tensor:
    row = int(segments[5 * i])
    start = int(segments[5 * i + 1 + 2 * side])
    end = int(segments[5 * i + 2 + 2 * side])
    return x_BHSE[row : row + 1][:, :, start:end]


def is_causal_segment(self, segments: Tensor, i: int) -> bool:
    return int(segments[5 * i + 1]) == int(segments[5 * i + 3])


# Whether segment i is in the same row as the one before it, and starts before that one's queries end.
def segment_adds_keys(self, segments: Tensor, i: int) -> bool:
    return (
        i > 0
        and int(segments[5 * i]) == int(segments[5 * i - 5])
        and int(segments[5 * i + 1]) < int(segments[5 * i - 3])
    )


# Merges attention over additional keys into attn [.., S, E] and lse [.., S], in place.
# Given the merged results, the backward pass of each set of keys computes that set's share of the gradients.
def merge_attention(self, attn: Tensor, lse: Tensor, other_attn: Tensor, other_lse: Tensor) -> Tensor:
    other_share = torch.sigmoid(other_lse - lse).unsqueeze(-1)
    attn.copy_(torch.lerp(attn.float(), other_attn.float(), other_share))
    return lse.copy_(torch.logaddexp(lse, other_lse))


def segmented_attention(self, qkv: List[Tensor], segments: Tensor) -> Tuple[Tensor, Tensor]:
    query, key, value = qkv
    attn = torch.zeros_like(query)
    lse_BHS = torch.zeros(query.size()[0:3], dtype=torch.float32, device=query.device)
    for i in range(segments.size(0) // 5):
        q = self.segment_view(query, segments, i, QUERIES)
        k = self.segment_view(key, segments, i, KEYS)
        v = self.segment_view(value, segments, i, KEYS)
        new_attn, padded_lse = self.sdpa(q, k, v, self.is_causal_segment(segments, i))
        out = self.segment_view(attn, segments, i, QUERIES)
        lse = self.segment_view(lse_BHS, segments, i, QUERIES)
        new_lse = padded_lse[:, :, : q.size(2)]
        if self.segment_adds_keys(segments, i):
            self.merge_attention(out, lse, new_attn, new_lse)
        else:
            out.copy_(new_attn)
            lse.copy_(new_lse)
    return attn, lse_BHS


def segmented_attention_backward(
    self, dattn_BHSE: Tensor, qkv: List[Tensor], attn: Tensor, lse_BHS: Tensor, segments: Tensor
) -> List[Tensor]:
    query, key, value = qkv
    dqkv = [torch.zeros_like(query), torch.zeros_like(key), torch.zeros_like(value)]
    for i in range(segments.size(0) // 5):
        q = self.segment_view(query, segments, i, QUERIES)
        k = self.segment_view(key, segments, i, KEYS)
        v = self.segment_view(value, segments, i, KEYS)
        lse = self.segment_view(lse_BHS, segments, i, QUERIES).contiguous()
        if lse.is_cuda:
            # Restore the layout of the CUDA forward pass, which pads lse to a multiple of 32.
            lse = torch.constant_pad_nd(lse, [0, (32 - lse.size(2) % 32) % 32], math.inf)
        dout = self.segment_view(dattn_BHSE, segments, i, QUERIES)
        out = self.segment_view(attn, segments, i, QUERIES)
        shares = self.sdpa_backward(dout, [q, k, v], out, lse, self.is_causal_segment(segments, i))
        for j in range(3):
            self.segment_view(dqkv[j], segments, i, side=int(j > 0)).add_(shares[j])
    return dqkv


# Causal attention for S new positions of one sequence.
# Writes their keys and values to the positions [past, past + S) of the sequence's KV cache [1, K, T, E].
def cached_attention(self, heads_1SHE: Tensor, keys: Tensor, values: Tensor, past: int, dims: List[int]) -> Tensor:
    H, K = dims[NUM_HEADS], dims[NUM_KV_HEADS]
    S = heads_1SHE.size(1)
    query = heads_1SHE[:, :, :H].transpose(1, 2)
    keys[:, :, past : past + S].copy_(heads_1SHE[:, :, H : H + K].transpose(1, 2))
    values[:, :, past : past + S].copy_(heads_1SHE[:, :, H + K : H + 2 * K].transpose(1, 2))
    key = keys[:, :, : past + S]
    value = values[:, :, : past + S]
    if S == 1 and dims[READS_CACHE_IN_PLACE] == 1:
        # Treat the query heads of each key/value head as query positions, and cast them to the cache's dtype.
        grouped = query.reshape(1, K, H // K, -1).to(keys.dtype)
        return F.scaled_dot_product_attention(grouped, key, value).reshape(1, H, 1, -1).to(query.dtype)
    key = self.repeat_kv(key, H // K).to(query.dtype)
    value = self.repeat_kv(value, H // K).to(query.dtype)
    if past == 0:
        return F.scaled_dot_product_attention(query, key, value, is_causal=True)
    if S == 1:
        return F.scaled_dot_product_attention(query, key, value)
    visible = torch.ones([S, past + S], dtype=torch.bool, device=heads_1SHE.device).tril(past)
    return F.scaled_dot_product_attention(query, key, value, attn_mask=visible)


# Cached attention for a batch with one row per sequence. See layer_cached for the arguments.
def cached_attention_batch(
    self, heads_BSHE: Tensor, past_lengths: Tensor, caches: List[Tensor], dims: List[int]
) -> Tensor:
    n = past_lengths.size(0)
    if caches[0].dim() == 3:
        return self.pooled_attention(heads_BSHE, past_lengths, caches[0], caches[1], dims)
    if heads_BSHE.size(0) == 1:
        return self.cached_attention(heads_BSHE, caches[0], caches[1], int(past_lengths[0]), dims)
    attn = torch.zeros_like(heads_BSHE[:, :, : dims[NUM_HEADS]].transpose(1, 2))
    for b in range(n):
        row = self.cached_attention(heads_BSHE[b : b + 1], caches[b], caches[n + b], int(past_lengths[b]), dims)
        attn[b : b + 1].copy_(row)
    return attn


# Copies the positions [start, end) between the KV caches of two sequences.
# `caches` has the source's tensors, then the target's.
def copy_positions(self, start_and_end: Tensor, caches: List[Tensor]) -> Tensor:
    start, end = int(start_and_end[0]), int(start_and_end[1])
    n = len(caches) // 2
    for i in range(n):
        caches[n + i][:, :, start:end].copy_(caches[i][:, :, start:end])
    return start_and_end
