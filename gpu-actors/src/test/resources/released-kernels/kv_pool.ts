# The pooled bf16 KV cache of all sequences on a GPU. See KvPool.java.
# A layer's pool is [T, 2 K, E]: each of the T positions has the key heads, then the value heads.
# B rows, S new positions per row, H query heads, K key/value heads, G = H / K, E head size.

def pool_layer(self: __torch__.Kernels, shape: Tensor, like: Tensor) -> Tensor:
  return torch.empty(annotate(List[int], shape.tolist()), dtype=15, device=ops.prim.device(like))

# Copies into views of pool with few launches, and returns pool. TorchScript removes the copy as dead code unless the list is used
# afterwards, so the result is taken from the list, and the caller must use it.
def pool_write(self: __torch__.Kernels, pool: Tensor, views: List[Tensor], sources: List[Tensor]) -> Tensor:
  torch._foreach_copy_(views, sources)
  torch.append(views, pool)
  return views[-1]

# ranges has [target start, source start, length] for each copy. The ranges must not overlap.
def pool_copy(self: __torch__.Kernels, target: Tensor, source: Tensor, ranges: Tensor) -> Tensor:
  r = annotate(List[int], ranges.tolist())
  targets = annotate(List[Tensor], [])
  sources = annotate(List[Tensor], [])
  for i in range(torch.len(r) // 3):
    torch.append(targets, torch.narrow(target, 0, r[3 * i], r[3 * i + 2]))
    torch.append(sources, torch.narrow(source, 0, r[3 * i + 1], r[3 * i + 2]))
  return (self).pool_write(target, targets, sources, )

# Writes the new keys and values of row b, starting at position ends[b].
# Avoids an indexed copy, which would sort its indices in deterministic mode.
def pool_append(self: __torch__.Kernels, pool: Tensor, new_BSKE: Tensor, ends: Tensor) -> Tensor:
  at = annotate(List[int], ends.tolist())
  S = torch.size(new_BSKE, 1)
  if S == 1:
    targets = annotate(List[Tensor], [])
    for b in range(torch.len(at)):
      torch.append(targets, torch.select(pool, 0, at[b]))
    filled = (self).pool_write(pool, targets, torch.unbind(torch.slice(torch.select(new_BSKE, 1, 0), 0, 0, torch.len(at))), )
  else:
    torch.copy_(torch.narrow(pool, 0, at[0], S), new_BSKE[0])
    filled = pool
  return filled

# bounds is int32 [3, B + 1]: the cumulative query lengths, each row's start in the pool, and each row's number of keys.
# max_q is at least 2. With 1, flash attention would split the keys according to the batch, and a row's rounding would depend
# on the other rows.
def pool_flash(self: __torch__.Kernels, query: Tensor, pool: Tensor, bounds: Tensor, queries: int, causal: bool) -> Tensor:
  kv = torch.chunk(pool, 2, 1)
  out, lse, rng, unused, mask, = torch._flash_attention_forward(query, kv[0], kv[1], bounds[0], bounds[1], ops.prim.max(queries, 2), torch.size(pool, 0), 0., causal, False, seqused_k=torch.slice(bounds[2], 0, 0, -1))
  return out

# Returns the attention output [B, H, S, E] for one new position per row (decode), or for several in a single row (prefill).
def attend_pooled(self: __torch__.Kernels, heads_BSHE: Tensor, ends: Tensor, pool: Tensor, bounds: Tensor, dims: List[int]) -> Tensor:
  H = (self).query_heads(dims, )
  K = (self).kv_heads(dims, )
  B = torch.size(heads_BSHE, 0)
  S = torch.size(heads_BSHE, 1)
  query = torch.slice(heads_BSHE, 2, 0, H)
  filled = (self).pool_append(pool, torch.slice(heads_BSHE, 2, H, H + 2 * K), ends, )
  if S == 1:
    # Treat the query heads of each key/value head as query positions, so that each key is read once.
    G = H // K
    grouped = torch.reshape(torch.transpose(torch.reshape(query, [B, K, G, -1]), 1, 2), [B * G, K, -1])
    out = (self).pool_flash(grouped, filled, bounds, G, False, )
    attended = torch.reshape(torch.transpose(torch.reshape(out, [B, G, K, -1]), 1, 2), [B, H, 1, -1])
  else:
    # Flash attention aligns the causal mask with the last key.
    attended = (self).heads_first((self).pool_flash(query[0], filled, bounds, S, True, ), S, )
  return attended
