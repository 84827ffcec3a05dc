# The pooled bf16 KV cache of all sequences on a GPU. See KvPool.java.
# A layer's pool is [T, 2 K, E]: each of the T positions has the key heads, then the value heads.
# B rows, S new positions per row, H query heads, K key/value heads, G = H / K, E head size.


def pool_layer(self, shape: Tensor, like: Tensor) -> Tensor:
    return torch.empty(self.to_ints(shape), dtype=torch.bfloat16, device=like.device)


# Copies into views of the pool with few launches, and returns the pool. TorchScript removes the copy as dead code
# unless the list is used afterwards, so the result is taken from the list, and the caller must use it.
def pool_write(self, pool: Tensor, views: List[Tensor], sources: List[Tensor]) -> Tensor:
    torch._foreach_copy_(views, sources)
    views.append(pool)
    return views[-1]


# `ranges` has [target start, source start, length] for each copy. The ranges must not overlap.
def pool_copy(self, target: Tensor, source: Tensor, ranges: Tensor) -> Tensor:
    values = self.to_ints(ranges)
    targets: List[Tensor] = []
    sources: List[Tensor] = []
    for i in range(len(values) // 3):
        target_start, source_start, length = values[3 * i], values[3 * i + 1], values[3 * i + 2]
        targets.append(target.narrow(0, target_start, length))
        sources.append(source.narrow(0, source_start, length))
    return self.pool_write(target, targets, sources)


# Writes the new keys and values of row b, starting at position ends[b].
# Avoids an indexed copy, which would sort its indices in deterministic mode.
def pool_append(self, pool: Tensor, new_BSKE: Tensor, ends: Tensor) -> Tensor:
    positions = self.to_ints(ends)
    S = new_BSKE.size(1)
    if S == 1:
        targets: List[Tensor] = []
        for b in range(len(positions)):
            targets.append(pool[positions[b]])
        return self.pool_write(pool, targets, new_BSKE.select(1, 0)[0 : len(positions)].unbind())
    pool.narrow(0, positions[0], S).copy_(new_BSKE[0])
    return pool


# `bounds` is int32 [3, B + 1]: the cumulative query lengths, each row's start in the pool, and its number of keys.
# max_q is at least 2. With 1, flash attention would split the keys according to the batch, and a row's rounding would
# depend on the other rows.
def pool_flash(self, query: Tensor, pool: Tensor, bounds: Tensor, queries: int, causal: bool) -> Tensor:
    keys, values = pool.chunk(2, dim=1)
    out, _, _, _, _ = torch._flash_attention_forward(
        query,
        keys,
        values,
        cum_seq_q=bounds[0],
        cum_seq_k=bounds[1],
        max_q=max(queries, 2),
        max_k=pool.size(0),
        dropout_p=0.0,
        is_causal=causal,
        return_debug_mask=False,
        seqused_k=bounds[2][0:-1],
    )
    return out


# Returns the attention output [B, H, S, E] for one new position per row (decode), or for several in one row (prefill).
def pooled_attention(self, heads_BSHE: Tensor, ends: Tensor, pool: Tensor, bounds: Tensor, dims: List[int]) -> Tensor:
    H, K = dims[NUM_HEADS], dims[NUM_KV_HEADS]
    B, S = heads_BSHE.size(0), heads_BSHE.size(1)
    query = heads_BSHE[:, :, :H]
    filled = self.pool_append(pool, heads_BSHE[:, :, H : H + 2 * K], ends)
    if S == 1:
        # Treat the query heads of each key/value head as query positions, so that each key is read once.
        G = H // K
        grouped = query.reshape(B, K, G, -1).transpose(1, 2).reshape(B * G, K, -1)
        out = self.pool_flash(grouped, filled, bounds, G, causal=False)
        return out.reshape(B, G, K, -1).transpose(1, 2).reshape(B, H, 1, -1)
    # Flash attention aligns the causal mask with the last key.
    return self.heads_first(self.pool_flash(query[0], filled, bounds, S, causal=True), S)
