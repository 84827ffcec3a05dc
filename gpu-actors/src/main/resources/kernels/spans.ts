# Runs a core over all spans of a pass, with launches that do not depend on their number. cores.ts describes spans.
#
# Spans of similar length form a group, and are padded to the rows of one call. Only splits and concatenations move
# the tokens. Their backward passes add nothing, so they are deterministic.
# Padding is zeros. It follows a span, where no token of a causal core sees it. But the convolution and the delta rule
# pad a new sequence at its start. Zeros leave their empty state as it is, so each row ends with the state of its span.

# A group's padding is at most an eighth of its tokens. A GPU allows this many more, which take about as long as the
# launches of another group. The padding never exceeds the tokens. BlockActivations.java relies on these limits.
GPU_PADDING = 256
# The most tokens of several spans in a CPU's group, so that a core's tensors stay in the cache.
CPU_GROUP_TOKENS = 256


# Divides the spans `members` into groups. Each group begins with its longest span.
def length_groups(self, members: List[int], lengths: List[int], pads: bool, on_gpu: bool) -> List[List[int]]:
    count = len(lengths)
    groups: List[List[int]] = []
    tokens = 0
    for key in sorted([i - lengths[i] * count for i in members]):
        i = key % count
        tokens += lengths[i]
        joins = False
        if len(groups) != 0:
            padded = (len(groups[-1]) + 1) * lengths[groups[-1][0]]
            allowed = min(tokens, tokens // 8 + (GPU_PADDING if on_gpu else 0)) if pads else 0
            joins = padded - tokens <= allowed and (on_gpu or padded <= CPU_GROUP_TOKENS)
        if joins:
            groups[-1].append(i)
        else:
            groups.append([i])
            tokens = lengths[i]
    return groups


# Groups the spans that are not idle. A group that continues spans follows the one group that has all of them.
def span_groups(self, lengths: List[int], sources: List[int], is_attention: bool, on_gpu: bool) -> List[List[int]]:
    followers: List[List[int]] = []
    groups: List[List[int]] = []
    for i in range(len(sources)):
        own_followers: List[int] = []
        followers.append(own_followers)
        if sources[i] >= FIRST_SPAN:
            followers[sources[i] - FIRST_SPAN].append(i)
        elif sources[i] == GIVEN_STATE:
            groups.append([i])
    padded: List[int] = []
    exact: List[int] = []
    for i in range(len(sources)):
        if sources[i] == NEW_SEQUENCE:
            # Padding would enter the state of attention.
            (exact if is_attention and len(followers[i]) != 0 else padded).append(i)
    for group in self.length_groups(exact, lengths, False, on_gpu) + self.length_groups(padded, lengths, True, on_gpu):
        following: List[int] = []
        for i in group:
            following.extend(followers[i])
        groups.append(group)
        groups.extend(self.length_groups(following, lengths, True, on_gpu))
    return groups


# Lists the pieces of a group's rows. A span is its index, and padding is the negative of its length.
def group_pieces(self, group: List[int], lengths: List[int], pads_start: bool) -> List[int]:
    pieces: List[int] = []
    for i in group:
        padding = lengths[i] - lengths[group[0]]
        pieces.extend([i] if padding == 0 else ([padding, i] if pads_start else [i, padding]))
    return pieces


# Concatenates the pieces of the tokens x [N, ..], and cuts the result into parts of the given sizes.
def rearranged(self, x: Tensor, lengths: List[int], pieces: List[int], sizes: List[int]) -> List[Tensor]:
    if pieces != [i for i in range(len(lengths))]:
        spans, zeros = x.split_with_sizes(lengths), x.new_zeros([max(0, -min(pieces))] + x.size()[1:])
        x = torch.cat([(spans[piece] if piece >= 0 else zeros.narrow(0, 0, -piece)) for piece in pieces])
    return [x] if len(sizes) == 1 else x.split_with_sizes(sizes)


# Returns some rows of a state. The backward pass adds repeated rows in a fixed order in libtorch's deterministic mode.
def state_rows(self, state: List[Tensor], rows: List[int]) -> List[Tensor]:
    index = self.device_ints(rows, state[0])
    return [(x.index_select(0, index) if x.numel() != 0 else x) for x in state]


# Runs a core on rows [R, S, ..]. Returns its result and the final state, which may be empty unless it `continues`.
def core_of_rows(
    self, rows: List[Tensor], own: Tensor, state: List[Tensor], continues: bool, plan: List[int], factors: Tensor
) -> List[Tensor]:
    if plan[CORE_KIND] == ATTENTION:
        return self.attention_span(rows, state, plan[WINDOW], float(factors[ATTENTION_SCALE]))
    if plan[CORE_KIND] == CONVOLUTION:
        return self.convolution_span(rows[0], own, state, plan)
    return self.delta_span(rows[0], own, state, plan, factors, continues)


# Runs a core on the groups of its inputs [N, ..]. Returns the results [N, ..], and the states that replace `states`.
def over_groups(
    self,
    inputs: List[Tensor],
    own: Tensor,
    lengths: List[int],
    sources: List[int],
    states: List[Tensor],
    plan: List[int],
    factors: Tensor,
) -> Tuple[Tensor, List[Tensor]]:
    is_attention = plan[CORE_KIND] == ATTENTION
    groups = self.span_groups(lengths, sources, is_attention, own.is_cuda)
    layouts = [self.group_pieces(g, lengths, not is_attention and sources[g[0]] == NEW_SEQUENCE) for g in groups]
    sizes = [len(g) * lengths[g[0]] for g in groups]
    idle: List[int] = []
    pieces: List[int] = []
    for layout in layouts:
        pieces.extend(layout)
    for i in range(len(sources)):
        if sources[i] == IDLE_SPAN:
            idle.append(i)
    idle_lengths = [lengths[i] for i in idle]
    if len(idle) != 0:
        sizes.append(sum(idle_lengths))
    parts = [self.rearranged(x, lengths, pieces + idle, sizes) for x in inputs]

    nothing = torch.empty([0], device=own.device)
    outs = [nothing for _ in lengths]
    padding: List[Tensor] = []
    finals: List[Tensor] = []
    # The latest group that continues no other, and its final state
    first_group: List[int] = []
    first_state = [nothing, nothing]
    for n in range(len(groups)):
        group = groups[n]
        source = sources[group[0]]
        state = [nothing, nothing]
        if source == GIVEN_STATE:
            state = states[2 * group[0] : 2 * group[0] + 2]
        elif source >= FIRST_SPAN:
            state = self.state_rows(first_state, [first_group.index(sources[i] - FIRST_SPAN) for i in group])
        is_followed = source == NEW_SEQUENCE and n + 1 < len(groups) and sources[groups[n + 1][0]] >= FIRST_SPAN
        rows = [part[n].unflatten(0, [len(group), -1]) for part in parts]
        results = self.core_of_rows(rows, own, state, is_followed or source == GIVEN_STATE, plan, factors)
        if source == GIVEN_STATE:
            finals.extend(results[1:])
        elif source == NEW_SEQUENCE:
            first_group, first_state = group, results[1:]
        tokens = results[0].flatten(0, 1)
        if len(groups) == 1 and pieces == [i for i in range(len(lengths))]:
            return tokens, finals
        widths = [(lengths[piece] if piece >= 0 else -piece) for piece in layouts[n]]
        for piece, out in zip(layouts[n], tokens.split_with_sizes(widths)):
            if piece >= 0:
                outs[piece] = out
            else:
                padding.append(out)
    if len(idle) != 0:
        # The first span is never idle.
        zeros = outs[0].new_zeros([sum(idle_lengths)] + outs[0].size()[1:])
        for i, out in zip(idle, zeros.split_with_sizes(idle_lengths)):
            outs[i] = out
    # The padding stays until the end, because the backward pass would launch a kernel for each piece that is dropped.
    joined = torch.cat(outs + padding)
    return (joined if len(padding) == 0 else joined.narrow(0, 0, sum(lengths))), finals


# Runs a core over all spans of its inputs, which are [B, S, ..]. Returns the results [B * S, ..] and the final states.
def over_spans(
    self,
    inputs: List[Tensor],
    own: Tensor,
    spans: List[int],
    states: List[Tensor],
    plan: List[int],
    factors: Tensor,
) -> Tuple[Tensor, List[Tensor]]:
    if len(spans) == 0:
        spans = [inputs[0].size(1), NEW_SEQUENCE] * inputs[0].size(0)
    lengths, sources = spans[0::2], spans[1::2]
    tokens = [x.flatten(0, 1) for x in inputs]
    if plan[CORE_KIND] == ATTENTION and len(states) == 0 and self.has_flash_for_spans(tokens[0]):
        return self.flash_spans(tokens, lengths, sources, plan[WINDOW], float(factors[ATTENTION_SCALE])), states
    return self.over_groups(tokens, own, lengths, sources, states, plan, factors)
