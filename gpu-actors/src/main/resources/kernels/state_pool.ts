# Decoding with the general block on a GPU, with launches that do not depend on the rows. See StatePool.java.
# The keys and values of a layer are in a pool [T, 2 K, E], as in kv_pool.ts. The other states are those of cores.ts,
# stacked along their first dimension. R rows, H query heads, K key/value heads, G = H / K, E head size.


# Returns the views of a pool that have some positions of one sequence, in their order.
# `place` is [start, size, first, end]: the positions are [first, end), and position p is at start + p % size.
def pool_pieces(self, pool: Tensor, place: Tensor) -> List[Tensor]:
    start, size, first, end = self.to_ints(place)
    before_wrap = min(end - first, size - first % size)
    pieces = [pool.narrow(0, start + first % size, before_wrap)]
    if before_wrap < end - first:
        pieces.append(pool.narrow(0, start, end - first - before_wrap))
    return pieces


# Returns these positions as a state of attention. It shares the pool's memory unless `copies` is 1.
def pool_read_state(self, pool: Tensor, place: Tensor, copies: Tensor) -> List[Tensor]:
    pieces = self.pool_pieces(pool, place)
    held = torch.cat(pieces) if int(copies) == 1 else pieces[0]
    return held.transpose(0, 1).unsqueeze(0).chunk(2, dim=1)


# Writes the last positions of a state of attention to these positions.
def pool_write_state(self, pool: Tensor, place: Tensor, keys: Tensor, values: Tensor) -> Tensor:
    at = keys.size(2) - int(place[3] - place[2])
    for piece in self.pool_pieces(pool, place):
        targets = piece.chunk(2, dim=1)
        targets[0].copy_(keys[0].narrow(1, at, piece.size(0)).transpose(0, 1))
        targets[1].copy_(values[0].narrow(1, at, piece.size(0)).transpose(0, 1))
        at += piece.size(0)
    return pool


# Builds a stack of `rows` states. Returns it, and then a copy of each row of the old stack that `leaving` names.
# `runs` has two integers for each part of the new stack: its first row in the old stack, and its length. A part that
# starts at -1 is the next state of `joining`. The remaining rows are zeros, which an empty state stands for too.
def restack(
    self, stack: Tensor, runs: Tensor, leaving: Tensor, rows: Tensor, joining: Optional[List[Tensor]] = None
) -> List[Tensor]:
    given: List[Tensor] = []
    if joining is not None:
        given = joining
    left: List[Tensor] = []
    for row in self.to_ints(leaving):
        left.append(stack.narrow(0, row, 1) if stack.numel() != 0 else stack.detach())
    if len(left) != 0 and stack.numel() != 0:
        # This copies with few launches.
        left = torch._foreach_mul(left, 1.0)
    like = stack
    for state in given:
        like = state if like.numel() == 0 else like
    if like.numel() == 0 or int(rows) == 0:
        return [stack.new_empty([0])] + left
    values = self.to_ints(runs)
    parts: List[Tensor] = []
    joined = 0
    for i in range(0, len(values), 2):
        source = stack if values[i] >= 0 else given[joined]
        joined += int(values[i] < 0)
        if source.numel() == 0:
            parts.append(like.new_zeros([values[i + 1]] + like.size()[1:]))
        else:
            parts.append(source.narrow(0, max(values[i], 0), values[i + 1]))
    parts.append(like.new_zeros([int(rows) - sum(values[1::2])] + like.size()[1:]))
    return [torch.cat(parts)] + left


# Attention of the queries [R * G, K, E] over all keys of their rows. See pool_flash for `bounds` and max_q.
def attention_over_pool(self, queries: Tensor, pool: Tensor, bounds: Tensor, G: int, scale: float) -> Tensor:
    keys, values = pool.chunk(2, dim=1)
    query_bounds, starts, lengths = bounds[0], bounds[1], bounds[2][0:-1]
    T = pool.size(0)
    if pool.dtype == torch.bfloat16 and pool.size(2) <= 256:
        out, _, _, _, _ = torch._flash_attention_forward(
            queries, keys, values, query_bounds, starts, max(G, 2), T, 0.0, False, False, scale=scale, seqused_k=lengths
        )
    else:
        q, k, v = queries.unsqueeze(0), keys.unsqueeze(0), values.unsqueeze(0)
        out, _, _, _, _, _ = torch._efficient_attention_forward(
            q, k, v, None, query_bounds, starts, G, T, 0.0, 0, scale=scale, seqlen_k=lengths
        )
    return out


# Writes the first rows of `new_RKE` to the positions `ends` [n, 1, 1], which differ and are on the device.
# The maximum of one value is that value. Unlike an indexed copy, it sorts no indices in deterministic mode.
def pool_scatter(self, pool: Tensor, new_RKE: Tensor, ends: Tensor) -> Tensor:
    index = ends.expand(-1, pool.size(1), pool.size(2))
    return pool.scatter_reduce_(0, index, new_RKE, "amax", include_self=False)


# Adds each row's key and value to the pool, and attends. `states` is the pool, its bounds, and where each row writes.
# A window needs no mask, because its range of the pool has exactly the keys that the query sees.
def attention_step(self, inputs: List[Tensor], states: List[Tensor], scale: float) -> Tensor:
    q, k, v, gate = inputs
    pool, bounds, ends = states
    R, K, E = k.size(0), k.size(2), k.size(3)
    G = q.size(2) // K
    filled = self.pool_scatter(pool, torch.cat([k, v], dim=2).view(R, 2 * K, E), ends)
    # Treat the query heads of each key/value head as query positions, so that each key is read once.
    grouped = q.reshape(R, K, G, E).transpose(1, 2).reshape(R * G, K, E)
    out = self.attention_over_pool(grouped, filled, bounds, G, scale)
    u = out.reshape(R, G, K, E).transpose(1, 2).reshape(q.size())
    return u * torch.sigmoid(gate) if gate.numel() != 0 else u


# Returns the transpose of the matrix of block_part that has K columns, with one operator instead of three.
def transposed_part(self, flat: Tensor, plan: List[int], at: int, K: int) -> Tensor:
    return flat.as_strided([K, plan[at + 1] // K], [1, K], flat.storage_offset() + plan[at])


# Returns the result of block_project for a joined adapter. Each operator, even a view, adds to the time of a step.
def step_project(
    self,
    x_RK: Tensor,
    weights: Tensor,
    adapter: Tensor,
    plan: List[int],
    is_out: bool,
    factors: Tensor,
    dims: List[int],
) -> Tensor:
    if plan[(OUT_BIAS if is_out else IN_BIAS) + 1] != 0:
        return self.block_project(x_RK, weights, adapter, plan, is_out, factors, dims)[0]
    K, a_at = x_RK.size(1), OUT_A if is_out else IN_A
    y = torch.mm(x_RK, self.transposed_part(weights, plan, OUT_WEIGHT if is_out else IN_WEIGHT, K))
    if adapter.numel() != 0 and plan[a_at + 1] != 0:
        low = torch.mm(x_RK, self.transposed_part(adapter, plan, a_at, K))
        b = self.transposed_part(adapter, plan, LINEARS + 3 if is_out else LINEARS, low.size(1))
        y.addmm_(low, b, alpha=float(factors[ADAPTER_SCALE]))
    return y


# Runs a block on one token of each row. See block_forward for the arguments. Only a mixer has states.
# `adapter` and the plan are those of joined_adapter, unless the adapter is empty.
# Returns the block's output, and then the stacks that replace `states`. Attention has none.
# A layer that reads keys gets the pool of their source, and writes the same values to the same place again.
def block_step(
    self,
    h_R1D: Tensor,
    weights: Tensor,
    small: Tensor,
    adapter: Tensor,
    block_plan: Tensor,
    factors: Tensor,
    layout: Tensor,
    cos: Tensor,
    sin: Tensor,
    query_scale: Tensor,
    carried: Tensor,
    states: Optional[List[Tensor]] = None,
) -> List[Tensor]:
    dims, plan = self.to_ints(layout), self.to_ints(block_plan)
    R = h_R1D.size(0)
    x_RD = self.block_norm(h_R1D, self.block_part(small, plan, PRE_NORM), factors).view(R, -1).to(weights.dtype)
    z = self.step_project(x_RD, weights, adapter, plan, False, factors, dims).view(R, 1, -1)
    z = self.with_carried(z, carried)
    own = self.block_part(small, plan, CORE_PARAMETERS)
    if states is None:
        results = [self.gated_mlp_core(z, plan)]
    elif plan[CORE_KIND] == ATTENTION:
        inputs = self.attention_inputs(z, own, [cos, sin, query_scale], plan, factors, dims)
        results = [self.attention_step(inputs, states, float(factors[ATTENTION_SCALE]))]
    elif plan[CORE_KIND] == CONVOLUTION:
        results = self.convolution_span(z, own, states, plan)
    else:
        results = self.delta_span(z, own, states, plan, factors)
    y = self.step_project(results[0].reshape(R, -1), weights, adapter, plan, True, factors, dims)
    branch = self.block_norm(y, self.block_part(small, plan, POST_NORM), factors).view(R, 1, -1)
    out = torch.add(h_R1D, branch, alpha=float(factors[RESIDUAL_MULTIPLIER]))
    return [out] + results[1:] + self.handed_on(z, own, [cos, sin, query_scale], plan, factors, dims)


# Returns an adapter and a plan that give a block the same result with one B for each projection. See block.ts.
def joined_adapter(self, adapter: Tensor, block_plan: Tensor) -> List[Tensor]:
    plan = self.to_ints(block_plan)
    parts: List[Tensor] = []
    a_ranges: List[int] = []
    linears: List[int] = []
    at = 0
    for is_out in [False, True]:
        lora, widths = self.block_adapter(adapter, plan, is_out), self.block_widths(plan, is_out)
        blocks: List[Tensor] = []
        for i in range(len(widths)):
            blocks.append(lora[i + 1].view(widths[i], lora[i + 1].numel() // widths[i]))
        a, b = lora[0], torch.block_diag(blocks).flatten()
        parts.extend([a, b])
        a_ranges.extend([at, a.numel()])
        linears.extend([at + a.numel(), b.numel(), sum(widths)])
        at += a.numel() + b.numel()
    return [torch.cat(parts), torch.tensor(plan[0:IN_A] + a_ranges + linears, dtype=torch.int64)]
