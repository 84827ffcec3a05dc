# Carried tensors, which one section of a pass computes and later layers read. CarriedTensors.java owns them.
# A reader's core gets the tensor behind the results of its own projections. Each reader adds its gradient to one fp32
# sum, which the producer's backward pass takes as the gradient of a second output.
# L layers, P the width of a layer's own input. The other letters are those of block.ts.


def with_carried(self, z_BSW: Tensor, carried: Tensor) -> Tensor:
    return torch.cat([z_BSW, carried.to(z_BSW.dtype)], dim=2) if carried.numel() != 0 else z_BSW


# Backward pass of with_carried, whose z has the given width. carried_grad is empty if nothing needs it.
def without_carried(self, dz_BSW: Tensor, carried_grad: Tensor, width: int) -> Tensor:
    if carried_grad.numel() != 0:
        carried_grad.add_(dz_BSW[:, :, width:])
    return dz_BSW[:, :, 0:width].contiguous() if dz_BSW.size(2) != width else dz_BSW


# Returns what a block hands to later layers: nothing, or its keys and values [B, S, 2 K E]. Differentiable.
def handed_on(
    self, z: Tensor, own: Tensor, positions: List[Tensor], plan: List[int], factors: Tensor, dims: List[int]
) -> List[Tensor]:
    handed: List[Tensor] = []
    if plan[CORE_KIND] == ATTENTION and dims[KEY_ROLE] == SHARES_KEYS:
        keys_and_values = self.attention_inputs(z, own, positions, plan, factors, dims)[1:3]
        handed.append(torch.cat(keys_and_values, dim=2).flatten(2).to(z.dtype))
    return handed


def zero_gradient(self, x: Tensor) -> Tensor:
    return torch.zeros(x.size(), device=x.device)


# Returns the projection of the embedded tokens in fp32, [B, S, L, P].
def context_projection(self, e_BSD: Tensor, weight: Tensor, P: int, dims: List[int]) -> Tensor:
    D = e_BSD.size(2)
    y = self.linear(e_BSD.to(weight.dtype), weight.view(-1, D), None, dims)
    return (y.float() * float(D) ** -0.5).unflatten(2, [-1, P])


# Returns the context [B, S, L, P], which section 0 carries to all layers. See BlockSpec.LayerInputs.
def context_forward(self, e_BSD: Tensor, weight: Tensor, gain: Tensor, factors: Tensor, layout: Tensor) -> Tensor:
    y = self.context_projection(e_BSD, weight, gain.numel(), self.to_ints(layout))
    return self.rms_norm(y, self.rms_rstd(y, factors[NORM_EPS]), gain + float(factors[GAIN_OFFSET]))


# Stores the gradients of the parameters of context_forward, and adds that of e to de. Overwrites context_grad.
def context_backward(
    self,
    e_BSD: Tensor,
    weight: Tensor,
    gain: Tensor,
    factors: Tensor,
    layout: Tensor,
    context_grad: Tensor,
    de_BSD: Tensor,
    weight_grad: Tensor,
    gain_grad: Tensor,
    accumulate: Tensor,
) -> Tensor:
    dims, D = self.to_ints(layout), e_BSD.size(2)
    y = self.context_projection(e_BSD, weight, gain.numel(), dims)
    rstd, no_bypass = self.rms_rstd(y, factors[NORM_EPS]), torch.zeros([], device=y.device)
    full_gain = gain + float(factors[GAIN_OFFSET])
    dy = self.rms_norm_backward(context_grad, y, rstd, full_gain, gain_grad, no_bypass, accumulate)
    dy_NO = (dy * float(D) ** -0.5).flatten(2).flatten(0, 1).to(weight.dtype)
    self.store_weight_grad(weight_grad.view(-1, D), dy_NO, e_BSD.view(-1, D).to(weight.dtype), accumulate, dims)
    return de_BSD.add_(self.linear_input_grad(dy_NO, weight.view(-1, D), dims).view_as(de_BSD))


# Returns the tokens' rows [B, S, L, P] of embeddings that are in the host's memory, with one copy to the device.
def rows_from_host(self, context: Tensor, ids_BS: Tensor, embeddings: List[Tensor]) -> Tensor:
    ids = ids_BS.cpu()
    rows = [torch.embedding(embedding.view(-1, context.size(3)), ids) for embedding in embeddings]
    return torch.stack(rows, dim=2).to(context.device)

# Returns a layer's own input [B, S, P], from its slice of the context and the tokens' rows of its embedding.
# `embedding` is the layer's flat vector, or the rows of all layers as rows_from_host returns them.
def layer_input(self, context: Tensor, ids_BS: Tensor, embedding: Tensor, layout: Tensor) -> Tensor:
    P, layer = context.size(3), int(layout[LAYER])
    rows = torch.embedding(embedding.view(-1, P), ids_BS) if embedding.dim() == 1 else embedding.select(2, layer)
    return torch.add(context.select(2, layer), rows.float(), alpha=float(P) ** 0.5).mul_(0.5**0.5)


# Backward pass of layer_input. Overwrites its gradient d.
def layer_input_backward(
    self, d_BSP: Tensor, ids_BS: Tensor, context_grad: Tensor, embedding_grad: Tensor, layout: Tensor, accumulate: Tensor
) -> Tensor:
    P = d_BSP.size(2)
    context_grad.select(2, int(layout[LAYER])).add_(d_BSP.mul_(0.5**0.5))
    rows_grad = self.mask_padding_row(d_BSP.mul_(float(P) ** 0.5), ids_BS, layout[PADDING_ROW])
    return self.add_rows(embedding_grad.view(-1, P), ids_BS.view(-1), rows_grad.view(-1, P), accumulate)


# Multiplies a layer's output, or its gradient, by the layer's scalar. That is the last element of `small`.
# The scalar is never trained, so its own gradient is zero. small_grads is empty if the layer is frozen.
def times_layer_scalar(self, x: Tensor, small: Tensor, small_grads: Tensor) -> Tensor:
    small_grads[-1:].zero_()
    return x * small[-1:]
