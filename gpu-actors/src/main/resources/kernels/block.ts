# The frame of the general block. Each part of a decoder layer computes:
#   h + multiplier * post_norm(out(core(in(pre_norm(h)))))
# The norms, both projections and LoRA have their backward pass here. A core has only a forward pass, in cores.ts, which
# autograd differentiates. The backward pass computes the core again, unless the forward pass has kept its graph.
#
# Names and shapes are those of layer.ts. z is the core's input and u its output. y is the result of `out`.
# `weights` is the layer's vector in the compute dtype, `small` its fp32 vector, and `adapter` its LoRA vector.
# An absent part, or a gradient that is not needed, is an empty tensor.
# carried.ts describes the tensors that a block takes from earlier sections, or hands to later ones.

# Indices into `plan`, which BlockPlan.java writes. cores.ts has the indices below IN_WEIGHT.
# Each of these parts has two integers, its start and its length. The first four are in `weights`.
IN_WEIGHT = 9
IN_BIAS = 11
OUT_WEIGHT = 13
OUT_BIAS = 15
PRE_NORM = 17  # in `small`, like the next two
POST_NORM = 19
CORE_PARAMETERS = 21
IN_A = 23  # in `adapter`, like the next one
OUT_A = 25
# Each linear module follows with three integers: the start and the length of its B, and its width. `out` is the last.
LINEARS = 27

# Indices into `factors`.
RESIDUAL_MULTIPLIER = 0
GAIN_OFFSET = 1
NORM_EPS = 2
ATTENTION_SCALE = 3
ADAPTER_SCALE = 4

# Values of `gradients`: what a backward pass will need of the core.
NO_GRADIENTS = 0
INPUT_GRADIENT = 1
ALL_GRADIENTS = 2


def block_part(self, flat: Tensor, plan: List[int], at: int) -> Tensor:
    return flat.narrow(0, plan[at], plan[at + 1]) if flat.numel() != 0 else flat


# Returns the indices into `plan` of the linear modules of `in` or of `out`.
def block_linears(self, plan: List[int], is_out: bool) -> List[int]:
    last = len(plan) - 3
    indices: List[int] = []
    for at in range(last if is_out else LINEARS, len(plan) if is_out else last, 3):
        indices.append(at)
    return indices


# Returns the adapter of `in` or of `out`: A, followed by each B.
def block_adapter(self, adapter: Tensor, plan: List[int], is_out: bool) -> List[Tensor]:
    matrices = [self.block_part(adapter, plan, OUT_A if is_out else IN_A)]
    for at in self.block_linears(plan, is_out):
        matrices.append(self.block_part(adapter, plan, at))
    return matrices


def block_widths(self, plan: List[int], is_out: bool) -> List[int]:
    widths: List[int] = []
    for at in self.block_linears(plan, is_out):
        widths.append(plan[at + 2])
    return widths


# Applies a norm whose parameter is w. Returns x itself if w is empty.
def block_norm(self, x: Tensor, w: Tensor, factors: Tensor) -> Tensor:
    if w.numel() != 0:
        x = x.float()
        x = self.rms_norm(x, self.rms_rstd(x, factors[NORM_EPS]), w + float(factors[GAIN_OFFSET]))
    return x


# Backward pass of block_norm. Overwrites the fp32 dy with the gradient of x plus `bypass`, and returns it.
def block_norm_backward(
    self, dy: Tensor, x: Tensor, w: Tensor, w_grad: Tensor, bypass: Tensor, accumulate: Tensor, factors: Tensor
) -> Tensor:
    if w.numel() != 0:
        x = x.float()
        rstd = self.rms_rstd(x, factors[NORM_EPS])
        return self.rms_norm_backward(dy, x, rstd, w + float(factors[GAIN_OFFSET]), w_grad, bypass, accumulate)
    return dy.add_(bypass)


# Applies `in` or `out` with its adapter. Returns the result [N, O], and the `low` of lora.ts.
def block_project(
    self,
    x_NK: Tensor,
    weights: Tensor,
    adapter: Tensor,
    plan: List[int],
    is_out: bool,
    factors: Tensor,
    dims: List[int],
) -> Tuple[Tensor, Tensor]:
    w_OK = self.block_part(weights, plan, OUT_WEIGHT if is_out else IN_WEIGHT).view(-1, x_NK.size(1))
    bias = self.block_part(weights, plan, OUT_BIAS if is_out else IN_BIAS)
    if bias.numel() != 0 and bias.numel() != w_OK.size(0):
        bias = F.pad(bias, [0, w_OK.size(0) - bias.numel()])  # the last module has no bias
    y = self.linear(x_NK, w_OK, self.or_none(bias), dims)
    lora = self.block_adapter(adapter, plan, is_out)
    low = self.add_lora(y, x_NK, lora[0], lora[1:], self.block_widths(plan, is_out), float(factors[ADAPTER_SCALE]), dims)
    return y, low


# Stores the gradients of the parameters of block_project, and returns the gradient of x.
def block_project_backward(
    self,
    dy_NO: Tensor,
    x_NK: Tensor,
    low: Tensor,
    weights: Tensor,
    adapter: Tensor,
    weight_grads: Tensor,
    adapter_grads: Tensor,
    plan: List[int],
    is_out: bool,
    accumulate: Tensor,
    factors: Tensor,
    dims: List[int],
) -> Tensor:
    at = OUT_WEIGHT if is_out else IN_WEIGHT
    if weight_grads.numel() != 0:
        w_grad = self.block_part(weight_grads, plan, at).view(-1, x_NK.size(1))
        self.store_weight_grad(w_grad, dy_NO, x_NK, accumulate, dims)
        bias_grad = self.block_part(weight_grads, plan, OUT_BIAS if is_out else IN_BIAS)
        self.store_bias_grad(bias_grad, dy_NO[:, : bias_grad.numel()], accumulate)
    lora, lora_grads = self.block_adapter(adapter, plan, is_out), self.block_adapter(adapter_grads, plan, is_out)
    w, widths = self.block_part(weights, plan, at), self.block_widths(plan, is_out)
    scale = float(factors[ADAPTER_SCALE])
    return self.lora_linear_backward(dy_NO, x_NK, w, low, lora, lora_grads, widths, scale, accumulate, dims)


# Runs the core with autograd. Returns its result, z as a leaf, and `own`, which is a leaf if it is trained.
def core_with_graph(
    self,
    z_BSW: Tensor,
    own: Tensor,
    trains_own: bool,
    positions: List[Tensor],
    spans: Tensor,
    plan: List[int],
    factors: Tensor,
    dims: List[int],
) -> List[Tensor]:
    z, parameters = self.leaf(z_BSW), self.leaf(own) if trains_own else own.detach()
    return [self.core(z, parameters, positions, spans, None, plan, factors, dims)[0], z, parameters]


# Runs a block, for training and for generation. cores.ts describes cos, sin, query_scale, spans and states.
# Returns the block's output, then the six tensors that block_backward takes as `saved`, and then the new states.
# If the block shares its keys and values, they are the last result.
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
    carried: Tensor,
    states: Optional[List[Tensor]] = None,
) -> List[Tensor]:
    dims, plan = self.to_ints(layout), self.to_ints(block_plan)
    B, S, D = h_BSD.size()
    adapter = flat_adapter.to(weights.dtype)
    x_ND = self.block_norm(h_BSD, self.block_part(small, plan, PRE_NORM), factors).view(-1, D).to(weights.dtype)
    z, in_low = self.block_project(x_ND, weights, adapter, plan, False, factors, dims)
    own = self.block_part(small, plan, CORE_PARAMETERS)
    positions, nothing = [cos, sin, query_scale], torch.empty([0], device=z.device)
    z = self.with_carried(z.view(B, S, -1), carried)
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
    return [out, saved_y, in_low, out_low] + graph + new_states + self.handed_on(z, own, positions, plan, factors, dims)


# Given the gradient of the block's output, stores the gradients of its parameters and returns the gradient of h.
# Adds the gradient of `carried` to the fp32 carried_grad. handed_grad is the gradient of the shared keys and values.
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
    carried_grad: Tensor,
    handed_grad: Tensor,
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
    outputs = [u] + self.handed_on(z, own, [cos, sin, query_scale], plan, factors, dims)
    if len(outputs) == 2:
        du.append(handed_grad.to(z.dtype))
    core_grads = torch.autograd.grad(outputs, [z, own] if trains_own else [z], du)
    dz = core_grads[0]
    assert dz is not None
    dz = self.without_carried(dz, carried_grad, sum(self.block_widths(plan, False)))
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


# Returns (w + offset) * factor, for the two numbers in offset_and_factor.
def final_gain(self, w: Tensor, offset_and_factor: Tensor) -> Tensor:
    return (w + float(offset_and_factor[0])) * float(offset_and_factor[1])


# Overwrites the gradient of the embedded tokens with zeros where the token is the padding row.
def mask_padding_row(self, dh_BSD: Tensor, ids_BS: Tensor, row: Tensor) -> Tensor:
    return dh_BSD.masked_fill_((ids_BS == int(row)).unsqueeze(2), 0.0)


# Returns a state that shares the memory of another one. With an `end` above 0, the state must be the keys or values
# of full attention, and the result has only their first positions.
def shared_state(self, state: Tensor, end: Tensor) -> Tensor:
    return state.narrow(2, 0, int(end)) if int(end) > 0 else state.detach()
