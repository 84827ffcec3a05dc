# A decoder layer with fused kernels. fused_NAME replaces NAME of the stock kernels, and has its arguments and names.
# The differences: y and its gradient have the dtype of the weights, and softmoe_v3 gets a y of unit length.
# Generation uses the stock kernels.


def takes_unit_tokens(self, dims: List[int]) -> bool:
    return dims[MOE_KIND] == SOFTMOE_V3


# Returns the attention output and lse, with the attention that suits the heads and the segments.
def attend(self, heads: Tensor, segments: Optional[Tensor], dims: List[int]) -> Tuple[Tensor, Tensor]:
    if self.uses_flash(heads):
        return self.flash_attention(heads, segments, dims)
    qkv = self.split_qkv(heads, dims)
    if segments is not None:
        return self.segmented_attention(qkv, segments)
    return self.sdpa(qkv[0], qkv[1], qkv[2], causal=True)


# Returns the gradients of query, key and value, given that of the attention output as [N, H * E].
def attend_backward(
    self, dattn_rows: Tensor, heads: Tensor, attn: Tensor, lse: Tensor, segments: Optional[Tensor], dims: List[int]
) -> List[Tensor]:
    dattn = dattn_rows.view(attn.transpose(1, 2).size()).transpose(1, 2)
    if self.uses_flash(heads):
        return self.flash_attention_backward(dattn, heads, attn, lse, segments, dims)
    if segments is not None:
        return self.segmented_attention_backward(dattn, self.split_qkv(heads, dims), attn, lse, segments)
    return self.sdpa_backward(dattn, self.split_qkv(heads, dims), attn, lse, causal=True)


# Returns the first and the end head of the queries (part 0) or the keys (part 1).
def head_range(self, part: int, dims: List[int]) -> Tuple[int, int]:
    return part * dims[NUM_HEADS], dims[NUM_HEADS] + part * dims[NUM_KV_HEADS]


def fused_prepare_heads(
    self, rstd_BS1: Tensor, qkv: Tensor, norms: List[Tensor], cos: Tensor, sin: Tensor, dims: List[int], eps: Tensor
) -> Tuple[Tensor, Tensor]:
    H, K = dims[NUM_HEADS], dims[NUM_KV_HEADS]
    B, S = qkv.size(0), qkv.size(1)
    rstd = rstd_BS1
    projected = qkv.view(B * S, H + 2 * K, dims[HEAD_SIZE])
    heads = projected
    if self.has_qk_norm(dims):
        heads = torch.cat([projected, projected[:, : H + K]], dim=1)
        rstd = rstd_BS1.repeat(1, 1, 1 + H + K)
        none = self.absent(qkv)
        for part in range(2):
            first, end = self.head_range(part, dims)
            y, x = heads[:, first:end], projected[:, first:end]
            head_rstd = rstd.view(B * S, -1, 1)[:, 1 + first : 1 + end]
            torch.ops.steel.norm_forward(y, none, head_rstd, x, none, norms[Q_NORM + part], float(eps), False)
    self.rotate(heads[:, : H + K], heads[:, : H + K], cos, sin, 1.0)
    return rstd, heads.unflatten(0, [B, S])


# norm_grads has the gradients of the query norm and the key norm. They are empty if these are frozen or missing.
def fused_prepare_heads_backward(
    self,
    dqkv: List[Tensor],
    rstd: Tensor,
    heads_BSHE: Tensor,
    norms: List[Tensor],
    cos: Tensor,
    sin: Tensor,
    norm_grads: List[Tensor],
    accumulate: Tensor,
    dims: List[int],
) -> Tensor:
    H, K = dims[NUM_HEADS], dims[NUM_KV_HEADS]
    heads = heads_BSHE.flatten(0, 1)
    dheads = self.new_like(heads[:, : H + 2 * K], heads.dtype)
    none = self.absent(heads)
    for part in range(2):
        first, end = self.head_range(part, dims)
        drotated = self.repeat_kv_backward(dqkv[part].transpose(1, 2), end - first).flatten(0, 1)
        dy = self.rotate(dheads[:, first:end], drotated, cos, sin, -1.0)
        if self.has_qk_norm(dims):
            x, weight = heads[:, H + 2 * K + first : H + 2 * K + end], norms[Q_NORM + part]
            head_rstd = rstd.view(heads.size(0), -1, 1)[:, 1 + first : 1 + end]
            self.store_norm_grad(norm_grads[part], dy, x, head_rstd, weight, none, accumulate)
            torch.ops.steel.norm_backward(dy, none, none, dy, x, head_rstd, weight, none, False)
    dvalue = self.repeat_kv_backward(dqkv[2].transpose(1, 2), K)
    torch.ops.steel.add(dheads[:, H + K :].flatten(1, 2), dvalue.reshape(heads.size(0), -1), none)
    return dheads.flatten(1, 2)


# Also replaces apart_forward.
def fused_attention_forward(
    self,
    h_BSD: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    cos: Tensor,
    sin: Tensor,
    layout: Tensor,
    eps: Tensor,
    segments: Optional[Tensor] = None,
) -> List[Tensor]:
    dims = self.to_ints(layout)
    D, dtype = dims[HIDDEN_SIZE], flat_weights.dtype
    weights, norms = self.split_weights(flat_weights, dims), self.split_norms(flat_norms, dims)
    x, input_rstd = self.normalize(h_BSD, norms[INPUT_NORM], eps, dtype)
    qkv = F.linear(x, weights[QKV_WEIGHT].view(-1, D), self.or_none(weights[QKV_BIAS]))
    rstd, heads = self.fused_prepare_heads(input_rstd, qkv, norms, cos, sin, dims, eps)
    attn, lse = self.attend(heads, segments, dims)
    out = F.linear(self.attention_rows(attn, dtype), weights[O_WEIGHT].view(D, -1), self.or_none(weights[O_BIAS]))
    h1, y, rstd1 = self.add_and_normalize(
        h_BSD, out, norms[POST_ATTENTION_NORM], eps, self.takes_unit_tokens(dims), dtype
    )
    return [h1, y, rstd, heads, attn, lse, rstd1]


# Stores the gradients of a linear layer's weight and bias, and returns the gradient of x.
def linear_backward(
    self, dy_NO: Tensor, x_NK: Tensor, w: Tensor, w_grad: Tensor, bias_grad: Tensor, accumulate: Tensor, dims: List[int]
) -> Tensor:
    self.store_weight_grad(w_grad.view(-1, x_NK.size(1)), dy_NO, x_NK, accumulate, dims)
    self.store_bias_grad(bias_grad, dy_NO, accumulate)
    return torch.mm(dy_NO, w.view(-1, x_NK.size(1)))


# Also replaces apart_backward.
def fused_attention_backward(
    self,
    dout_BSD: Tensor,
    dy_BSD: Tensor,
    h_BSD: Tensor,
    h1_BSD: Tensor,
    rstd: Tensor,
    heads: Tensor,
    attn: Tensor,
    lse: Tensor,
    rstd1: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    cos: Tensor,
    sin: Tensor,
    flat_grads: Tensor,
    flat_norm_grads: Tensor,
    accumulate: Tensor,
    layout: Tensor,
    segments: Optional[Tensor] = None,
) -> Tensor:
    dims = self.to_ints(layout)
    dtype, to_unit = flat_weights.dtype, self.takes_unit_tokens(dims)
    weights, grads = self.split_weights(flat_weights, dims), self.split_weights(flat_grads, dims)
    norms, norm_grads = self.split_norms(flat_norms, dims), self.split_norms(flat_norm_grads, dims)

    dh1_ND = self.new_like(h1_BSD.flatten(0, 1), dtype)
    weight, weight_grad = norms[POST_ATTENTION_NORM], norm_grads[POST_ATTENTION_NORM]
    dh1 = self.normalize_backward(dy_BSD, h1_BSD, rstd1, weight, weight_grad, dout_BSD, dh1_ND, to_unit, accumulate)
    dattn_rows = self.linear_backward(
        dh1_ND, self.attention_rows(attn, dtype), weights[O_WEIGHT], grads[O_WEIGHT], grads[O_BIAS], accumulate, dims
    )
    dqkv = self.attend_backward(dattn_rows, heads, attn, lse, segments, dims)
    dprojected = self.fused_prepare_heads_backward(
        dqkv, rstd, heads, norms, cos, sin, norm_grads[Q_NORM:], accumulate, dims
    )
    input_rstd = rstd[:, :, :1]
    x_ND = self.normalize_again(h_BSD, input_rstd, norms[INPUT_NORM], dtype)
    dx = self.linear_backward(
        dprojected, x_ND, weights[QKV_WEIGHT], grads[QKV_WEIGHT], grads[QKV_BIAS], accumulate, dims
    )
    return self.normalize_backward(
        dx, h_BSD, input_rstd, norms[INPUT_NORM], norm_grads[INPUT_NORM], dh1, self.absent(dx), False, accumulate
    )


# The feed-forward block of softmoe_v1 keeps its stock kernels, here and in the backward pass.
def fused_dense_forward(self, y_BSD: Tensor, h1_BSD: Tensor, flat_weights: Tensor, layout: Tensor) -> List[Tensor]:
    dims = self.to_ints(layout)
    D = dims[HIDDEN_SIZE]
    ffn = self.split_weights(flat_weights, dims)[FIRST_FFN_PART:]
    if not self.is_swiglu(dims):
        return self.dense_ffn(y_BSD, h1_BSD, ffn, dims)
    gate_up = F.linear(y_BSD.view(-1, D), ffn[GATE_UP_WEIGHT].view(-1, D), self.or_none(ffn[GATE_UP_BIAS]))
    out = F.linear(self.swiglu(gate_up), ffn[DOWN_WEIGHT].view(D, -1), self.or_none(ffn[DOWN_BIAS]))
    return [self.add_residual(h1_BSD, out), gate_up, self.absent(out)]


def fused_dense_backward(
    self,
    dout_BSD: Tensor,
    h1_BSD: Tensor,
    rstd1: Tensor,
    gate_up: Tensor,
    routing: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    flat_grads: Tensor,
    accumulate: Tensor,
    layout: Tensor,
) -> Tensor:
    dims = self.to_ints(layout)
    if not self.is_swiglu(dims):
        return self.dense_backward(
            dout_BSD, h1_BSD, rstd1, gate_up, routing, flat_weights, flat_norms, flat_grads, accumulate, layout
        )
    D, dtype = dims[HIDDEN_SIZE], flat_weights.dtype
    ffn = self.split_weights(flat_weights, dims)[FIRST_FFN_PART:]
    grads = self.split_weights(flat_grads, dims)[FIRST_FFN_PART:]
    dout_ND = self.operand_rows(dout_BSD, dtype)
    z = torch.mm(dout_ND, ffn[DOWN_WEIGHT].view(D, -1))  # dz, which the next line replaces with z
    dgate_up = self.swiglu_backward(z, gate_up, z)
    self.store_weight_grad(grads[DOWN_WEIGHT].view(D, -1), dout_ND, z, accumulate, dims)
    self.store_bias_grad(grads[DOWN_BIAS], dout_ND, accumulate)
    y_ND = self.normalize_again(h1_BSD, rstd1, self.split_norms(flat_norms, dims)[POST_ATTENTION_NORM], dtype)
    return self.linear_backward(
        dgate_up, y_ND, ffn[GATE_UP_WEIGHT], grads[GATE_UP_WEIGHT], grads[GATE_UP_BIAS], accumulate, dims
    )


# Autograd cannot pass through our operators, so the mixtures use libtorch's.
def fused_mixture_forward(self, y_BSD: Tensor, flat_ffn: Tensor, flat_norms: Tensor, layout: Tensor) -> Tensor:
    dims = self.to_ints(layout)
    if not self.takes_unit_tokens(dims):
        return self.mixture_forward(y_BSD, flat_ffn, flat_norms, layout)
    ffn = flat_ffn.split_with_sizes(dims[FFN_LENGTHS:FP32_LENGTHS])
    norms = self.split_norms(flat_norms, dims)
    phi_DQ = norms[PHI + 1] * self.l2_normalize(norms[PHI].view(dims[HIDDEN_SIZE], -1), dim=0)
    logits_BSQ = y_BSD @ phi_DQ.to(y_BSD.dtype)
    dispatch = logits_BSQ.softmax(1, dtype=torch.float32).to(y_BSD.dtype)
    combine = logits_BSQ.softmax(-1, dtype=torch.float32).to(y_BSD.dtype)
    return combine @ self.apply_experts(dispatch.transpose(1, 2) @ y_BSD, ffn, dims)
