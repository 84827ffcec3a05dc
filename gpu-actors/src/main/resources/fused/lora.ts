# A decoder layer with a LoRA adapter and fused kernels. It saves the same tensors as the stock lora.ts.


# Returns a frozen projection of x plus its LoRA update, and `low`. `b` and `widths` are those of add_lora.
def adapted_linear(
    self,
    x: Tensor,
    w: Tensor,
    bias: Tensor,
    a: Tensor,
    b: List[Tensor],
    widths: List[int],
    scale: float,
    dims: List[int],
) -> Tuple[Tensor, Tensor]:
    y = F.linear(x, w.view(-1, x.size(-1)), self.or_none(bias))
    return y, self.add_lora(y, x, a, b, widths, scale, dims)


def fused_lora_forward(
    self,
    h_BSD: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    adapter: Tensor,
    adapter_lengths: Tensor,
    lora_scale: Tensor,
    cos: Tensor,
    sin: Tensor,
    layout: Tensor,
    eps: Tensor,
    segments: Optional[Tensor] = None,
) -> List[Tensor]:
    dims = self.to_ints(layout)
    D, I = dims[HIDDEN_SIZE], dims[INTERMEDIATE_SIZE]
    dtype, scale = flat_weights.dtype, float(lora_scale)
    weights, norms = self.split_weights(flat_weights, dims), self.split_norms(flat_norms, dims)
    ffn = weights[FIRST_FFN_PART:]
    lora = self.split_adapter(adapter, adapter_lengths, dtype)

    x, input_rstd = self.normalize(h_BSD, norms[INPUT_NORM], eps, dtype)
    qkv, qkv_low = self.adapted_linear(
        x, weights[QKV_WEIGHT], weights[QKV_BIAS], lora[QKV_A], lora[Q_B:O_B], self.qkv_widths(dims), scale, dims
    )
    rstd, heads = self.fused_prepare_heads(input_rstd, qkv, norms, cos, sin, dims, eps)
    attn, lse = self.attend(heads, segments, dims)
    branch, o_low = self.adapted_linear(
        self.attention_rows(attn, dtype), weights[O_WEIGHT], weights[O_BIAS], lora[O_A], [lora[O_B]], [D], scale, dims
    )
    h1, y, rstd1 = self.add_and_normalize(
        h_BSD, branch, norms[POST_ATTENTION_NORM], eps, self.takes_unit_tokens(dims), dtype
    )
    if self.is_swiglu(dims):
        gate_up_b = lora[GATE_B:DOWN_B]
        gate_up, gate_up_low = self.adapted_linear(
            y.view(-1, D), ffn[GATE_UP_WEIGHT], ffn[GATE_UP_BIAS], lora[GATE_UP_A], gate_up_b, [I, I], scale, dims
        )
        branch, down_low = self.adapted_linear(
            self.swiglu(gate_up), ffn[DOWN_WEIGHT], ffn[DOWN_BIAS], lora[DOWN_A], [lora[DOWN_B]], [D], scale, dims
        )
        ffn_results = [self.add_residual(h1, branch), gate_up, gate_up_low, down_low]
    elif self.takes_unit_tokens(dims):
        y = self.leaf(y)
        branch = self.fused_mixture_forward(y, self.mixture_matrices(flat_weights, layout), flat_norms, layout)
        ffn_results = [self.add_residual(h1, branch.detach()), branch, y, self.absent(y)]
    else:
        ffn_results = self.lora_ffn(y, h1, ffn, norms, lora, scale, dims)
    return [ffn_results[0], rstd, heads, qkv_low, attn, lse, h1, rstd1, o_low] + ffn_results[1:]


def fused_lora_backward(
    self,
    dout_BSD: Tensor,
    h_BSD: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    adapter: Tensor,
    adapter_lengths: Tensor,
    lora_scale: Tensor,
    cos: Tensor,
    sin: Tensor,
    adapter_grad: Tensor,
    accumulate: Tensor,
    layout: Tensor,
    saved: List[Tensor],
) -> Tensor:
    dims = self.to_ints(layout)
    D, I = dims[HIDDEN_SIZE], dims[INTERMEDIATE_SIZE]
    dtype, scale = flat_weights.dtype, float(lora_scale)
    weights, norms = self.split_weights(flat_weights, dims), self.split_norms(flat_norms, dims)
    ffn, norm_weight = weights[FIRST_FFN_PART:], norms[POST_ATTENTION_NORM]
    lora = self.split_adapter(adapter, adapter_lengths, dtype)
    grads = self.split_adapter(adapter_grad, adapter_lengths, torch.float32)
    none = self.absent(h_BSD)
    rstd, heads, qkv_low, attn = saved[0], saved[1], saved[2], saved[3]
    lse, h1, rstd1, o_low = saved[4], saved[5], saved[6], saved[7]
    segments = saved[11] if len(saved) > 11 else None

    if self.is_swiglu(dims):
        gate_up, gate_up_low, down_low = saved[8], saved[9], saved[10]
        dout_ND = self.operand_rows(dout_BSD, dtype)
        down, down_grads = [lora[DOWN_A], lora[DOWN_B]], [grads[DOWN_A], grads[DOWN_B]]
        dz = self.lora_linear_backward(
            dout_ND, self.swiglu(gate_up), ffn[DOWN_WEIGHT], down_low, down, down_grads, [D], scale, accumulate, dims
        )
        dgate_up = self.swiglu_backward(dz, gate_up, none)
        y_ND = self.normalize_again(h1, rstd1, norm_weight, dtype)
        first, first_grads = [lora[GATE_UP_A]] + lora[GATE_B:DOWN_B], [grads[GATE_UP_A]] + grads[GATE_B:DOWN_B]
        dy = self.lora_linear_backward(
            dgate_up, y_ND, ffn[GATE_UP_WEIGHT], gate_up_low, first, first_grads, [I, I], scale, accumulate, dims
        )
    else:
        dy = self.lora_ffn_backward(
            dout_BSD, h1, rstd1, saved[8:11], ffn, norm_weight, lora, grads, scale, accumulate, dims
        )

    dh1_ND = self.new_like(h1.flatten(0, 1), dtype)
    to_unit = self.takes_unit_tokens(dims)
    dh1 = self.normalize_backward(dy, h1, rstd1, norm_weight, none, dout_BSD, dh1_ND, to_unit, accumulate)
    o, o_grads = [lora[O_A], lora[O_B]], [grads[O_A], grads[O_B]]
    dattn_rows = self.lora_linear_backward(
        dh1_ND, self.attention_rows(attn, dtype), weights[O_WEIGHT], o_low, o, o_grads, [D], scale, accumulate, dims
    )
    dqkv = self.attend_backward(dattn_rows, heads, attn, lse, segments, dims)
    dprojected = self.fused_prepare_heads_backward(dqkv, rstd, heads, norms, cos, sin, [none, none], accumulate, dims)
    input_rstd = rstd[:, :, :1]
    x_ND = self.normalize_again(h_BSD, input_rstd, norms[INPUT_NORM], dtype)
    qkv, qkv_grads = [lora[QKV_A]] + lora[Q_B:O_B], [grads[QKV_A]] + grads[Q_B:O_B]
    dx = self.lora_linear_backward(
        dprojected, x_ND, weights[QKV_WEIGHT], qkv_low, qkv, qkv_grads, self.qkv_widths(dims), scale, accumulate, dims
    )
    return self.normalize_backward(dx, h_BSD, input_rstd, norms[INPUT_NORM], none, dh1, none, False, accumulate)
