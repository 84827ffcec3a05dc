# The attention half of a decoder layer, and the whole layer for generation. A layer computes:
#   h1 = h + o_proj(attention(rope(qkv_proj(rms_norm(h)))))
#   y = rms_norm(h1)
#   output = h1 + feed_forward(y)
# For training, Java calls attention_forward here, and then a kernel of feed_forward.ts. The backward pass is written by
# hand, and runs in the opposite order. h, h1 and y are fp32. Matmuls use the dtype of the weights.
#
# A name's suffix gives its shape: B sequences, S positions, N = B * S, D hidden size, H query heads, K key/value heads,
# E head size. dx is the gradient of x. `heads` has the query, key and value heads side by side in its third dimension.
# `weights` and `norms` are the layer's parameters, as 1-D views that are empty if the model lacks one. `grads` and
# `norm_grads` are their fp32 gradients. lora.ts has the layer with frozen weights.
# `accumulate` is a tensor with one integer: 0 overwrites those gradients, and 1 adds to them.
# `rstd` is an RMSNorm's 1 / sqrt(mean(x^2) + eps), and `lse` is each query's log-sum-exp, [B, H, S] on a CPU.
# layout.ts defines `dims` and the upper-case indices. arithmetic.ts has the linear layers and RMSNorm, and attention.ts
# has the attention itself.


# Applies RoPE in place: (x1, x2) -> (x1 cos - sign x2 sin, x2 cos + sign x1 sin), with x1 and x2 the halves of a head.
# sign = -1 inverts the rotation, which is the backward pass. Callers ignore the result.
# cos and sin are [S, E] with two equal halves, or [B, S, E] if each row has its own positions.
def apply_rope(self, x_BSHE: Tensor, cos_SE: Tensor, sin_SE: Tensor, sign: float) -> Tensor:
    dtype = x_BSHE.dtype
    x1, x2 = x_BSHE.chunk(2, dim=-1)
    cos = cos_SE.unsqueeze(-2).to(dtype).chunk(2, dim=-1)[0]
    sin = sin_SE.unsqueeze(-2).to(dtype).chunk(2, dim=-1)[0]
    rotated_x1 = (x1 * cos).addcmul_(x2, sin, value=-sign)
    x2.mul_(cos).addcmul_(x1, sin, value=sign)
    return x1.copy_(rotated_x1)


# Applies QK-norm, an RMSNorm on each query and key head. What its backward pass needs is appended to both inputs:
# rstd becomes [B, S, 1 + H + K]: that of the input norm, followed by that of each query and key head.
# heads becomes [B, S, H + 2 K + H + K, E]: normalized query and key, value, and query and key before the norm.
def qk_norm(
    self, rstd_BS1: Tensor, heads_BSHE: Tensor, norms: List[Tensor], dims: List[int], eps: Tensor
) -> Tuple[Tensor, Tensor]:
    H, K = dims[NUM_HEADS], dims[NUM_KV_HEADS]
    qk = heads_BSHE[:, :, : H + K]
    qk_fp32 = qk.float()
    head_rstd_BSH1 = self.rms_rstd(qk_fp32, eps)
    normed = qk_fp32 * head_rstd_BSH1
    normed[:, :, :H].mul_(norms[Q_NORM])
    normed[:, :, H:].mul_(norms[K_NORM])
    heads = torch.cat([normed.to(heads_BSHE.dtype), heads_BSHE[:, :, H + K :], qk], dim=2)
    return torch.cat([rstd_BS1, head_rstd_BSH1.squeeze(3)], dim=2), heads


# QK-norm backward for the heads [first, end), given the results of qk_norm. Updates dheads in place.
def qk_norm_backward(
    self,
    dheads: Tensor,
    heads_BSHE: Tensor,
    rstd: Tensor,
    first: int,
    end: int,
    weight: Tensor,
    weight_grad: Tensor,
    accumulate: Tensor,
) -> Tensor:
    saved_from = dheads.size(2)
    dy = dheads[:, :, first:end]
    x = heads_BSHE[:, :, saved_from + first : saved_from + end].float().contiguous()
    head_rstd = rstd[:, :, 1 + first : 1 + end].contiguous().unsqueeze(3)
    no_residual = torch.zeros([], dtype=torch.float32, device=dheads.device)
    dx = self.rms_norm_backward(dy.float().contiguous(), x, head_rstd, weight, weight_grad, no_residual, accumulate)
    return dy.copy_(dx)


# Splits the output of the QKV projection into heads, and applies QK-norm (if the model has it) and RoPE.
# Returns rstd, and the query, key and value heads as [B, S, H + 2 K, E]. qk_norm extends both.
def prepare_heads(
    self, rstd_BS1: Tensor, qkv: Tensor, norms: List[Tensor], cos: Tensor, sin: Tensor, dims: List[int], eps: Tensor
) -> Tuple[Tensor, Tensor]:
    H, K = dims[NUM_HEADS], dims[NUM_KV_HEADS]
    rstd = rstd_BS1
    heads_BSHE = qkv.view(qkv.size(0), qkv.size(1), H + 2 * K, dims[HEAD_SIZE])
    if self.has_qk_norm(dims):
        rstd, heads_BSHE = self.qk_norm(rstd_BS1, heads_BSHE, norms, dims, eps)
    self.apply_rope(heads_BSHE[:, :, : H + K], cos, sin, 1.0)
    return rstd, heads_BSHE


# Everything before the attention: the input norm, the QKV projection and prepare_heads, whose results it returns.
def project_qkv(
    self,
    h_BSD: Tensor,
    weights: List[Tensor],
    norms: List[Tensor],
    cos: Tensor,
    sin: Tensor,
    dims: List[int],
    eps: Tensor,
) -> Tuple[Tensor, Tensor]:
    rstd = self.rms_rstd(h_BSD, eps)
    x = self.rms_norm(h_BSD, rstd, norms[INPUT_NORM]).to(weights[QKV_WEIGHT].dtype)
    qkv = self.linear(x, weights[QKV_WEIGHT].view(-1, dims[HIDDEN_SIZE]), self.or_none(weights[QKV_BIAS]), dims)
    return self.prepare_heads(rstd, qkv, norms, cos, sin, dims, eps)


# Everything after the attention: the output projection, the residual and the second norm. Returns h1, its rstd, and y.
def project_output(
    self, h_BSD: Tensor, attn_BHSE: Tensor, weights: List[Tensor], norms: List[Tensor], dims: List[int], eps: Tensor
) -> Tuple[Tensor, Tensor, Tensor]:
    attn = attn_BHSE.transpose(1, 2).reshape(h_BSD.size(0), h_BSD.size(1), -1).to(weights[O_WEIGHT].dtype)
    o_weight = weights[O_WEIGHT].view(dims[HIDDEN_SIZE], -1)
    h1 = self.add_linear(h_BSD, attn, o_weight, self.or_none(weights[O_BIAS]), dims)
    rstd1 = self.rms_rstd(h1, eps)
    return h1, rstd1, self.rms_norm(h1, rstd1, norms[POST_ATTENTION_NORM])


# The forward pass with causal attention over whole rows. Returns h1 and y, followed by what the backward pass needs
# besides h.
def attention_forward(
    self, h_BSD: Tensor, flat_weights: Tensor, flat_norms: Tensor, cos: Tensor, sin: Tensor, layout: Tensor, eps: Tensor
) -> List[Tensor]:
    dims = self.to_ints(layout)
    weights = self.split_weights(flat_weights, dims)
    norms = self.split_norms(flat_norms, dims)
    rstd, heads = self.project_qkv(h_BSD, weights, norms, cos, sin, dims, eps)
    if self.uses_flash(heads):
        attn, lse = self.flash_attention(heads, None, dims)
    else:
        query, key, value = self.split_qkv(heads, dims)
        attn, lse = self.sdpa(query, key, value, causal=True)
    h1, rstd1, y = self.project_output(h_BSD, attn, weights, norms, dims, eps)
    return [h1, y, rstd, heads, attn, lse, rstd1]


# Like attention_forward, for rows with packed examples or padding. `segments` says which queries attend to which keys,
# in the format that attention.ts describes.
def apart_forward(
    self,
    h_BSD: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    cos: Tensor,
    sin: Tensor,
    layout: Tensor,
    eps: Tensor,
    segments: Tensor,
) -> List[Tensor]:
    dims = self.to_ints(layout)
    weights = self.split_weights(flat_weights, dims)
    norms = self.split_norms(flat_norms, dims)
    rstd, heads = self.project_qkv(h_BSD, weights, norms, cos, sin, dims, eps)
    if self.uses_flash(heads):
        attn, lse = self.flash_attention(heads, segments, dims)
    else:
        attn, lse = self.segmented_attention(self.split_qkv(heads, dims), segments)
    h1, rstd1, y = self.project_output(h_BSD, attn, weights, norms, dims, eps)
    return [h1, y, rstd, heads, attn, lse, rstd1]


# Backward pass of project_output. h1 has two uses: dout arrives through the residual, and dy through the feed-forward
# block. Returns the gradients of h1 [B, S, D] and of the attention output [B, H, S, E].
def project_output_backward(
    self,
    dout_BSD: Tensor,
    dy_BSD: Tensor,
    h1_BSD: Tensor,
    attn_BHSE: Tensor,
    rstd1: Tensor,
    weights: List[Tensor],
    norms: List[Tensor],
    grads: List[Tensor],
    norm_grads: List[Tensor],
    accumulate: Tensor,
    dims: List[int],
) -> Tuple[Tensor, Tensor]:
    D = dims[HIDDEN_SIZE]
    dtype = weights[QKV_WEIGHT].dtype
    dh1 = self.rms_norm_backward(
        dy_BSD, h1_BSD, rstd1, norms[POST_ATTENTION_NORM], norm_grads[POST_ATTENTION_NORM], dout_BSD, accumulate
    )
    dh1_ND = dh1.view(-1, D).to(dtype)
    attn_rows = attn_BHSE.transpose(1, 2).reshape(dh1_ND.size(0), -1).to(dtype)
    self.store_weight_grad(grads[O_WEIGHT].view(D, -1), dh1_ND, attn_rows, accumulate, dims)
    self.store_bias_grad(grads[O_BIAS], dh1_ND, accumulate)
    dattn_rows = self.linear_input_grad(dh1_ND, weights[O_WEIGHT].view(D, -1), dims).to(attn_BHSE.dtype)
    return dh1, dattn_rows.view(attn_BHSE.transpose(1, 2).size()).transpose(1, 2)


# Backward pass of prepare_heads. dqkv has the gradients of query, key and value. The last two have H heads, or K after
# flash attention.
# Returns the gradient of the QKV projection's output, [N, (H + 2 K) E].
def prepare_heads_backward(
    self,
    dqkv: List[Tensor],
    rstd: Tensor,
    heads_BSHE: Tensor,
    norms: List[Tensor],
    cos: Tensor,
    sin: Tensor,
    q_norm_grad: Tensor,
    k_norm_grad: Tensor,
    accumulate: Tensor,
    dims: List[int],
) -> Tensor:
    H, K = dims[NUM_HEADS], dims[NUM_KV_HEADS]
    dquery, dkey, dvalue = dqkv
    dheads = torch.empty_like(heads_BSHE[:, :, : H + 2 * K], memory_format=torch.contiguous_format)
    dheads[:, :, :H].copy_(dquery.transpose(1, 2))
    dheads[:, :, H : H + K].copy_(self.repeat_kv_backward(dkey.transpose(1, 2), K))
    dheads[:, :, H + K : H + 2 * K].copy_(self.repeat_kv_backward(dvalue.transpose(1, 2), K))
    self.apply_rope(dheads[:, :, : H + K], cos, sin, -1.0)
    if self.has_qk_norm(dims):
        self.qk_norm_backward(dheads, heads_BSHE, rstd, 0, H, norms[Q_NORM], q_norm_grad, accumulate)
        self.qk_norm_backward(dheads, heads_BSHE, rstd, H, H + K, norms[K_NORM], k_norm_grad, accumulate)
    return dheads.view(dheads.size(0) * dheads.size(1), -1)


# Backward pass of project_qkv. Returns the gradient of h, which includes dh1 through the residual.
# The input norm's output was not saved, and is computed again.
def project_qkv_backward(
    self,
    dh1: Tensor,
    dqkv: List[Tensor],
    h_BSD: Tensor,
    rstd: Tensor,
    heads_BSHE: Tensor,
    weights: List[Tensor],
    norms: List[Tensor],
    cos: Tensor,
    sin: Tensor,
    grads: List[Tensor],
    norm_grads: List[Tensor],
    accumulate: Tensor,
    dims: List[int],
) -> Tensor:
    D = dims[HIDDEN_SIZE]
    input_rstd = rstd[:, :, :1].contiguous()
    dprojected = self.prepare_heads_backward(
        dqkv, rstd, heads_BSHE, norms, cos, sin, norm_grads[Q_NORM], norm_grads[K_NORM], accumulate, dims
    )
    x_ND = self.rms_norm(h_BSD, input_rstd, norms[INPUT_NORM]).view(-1, D).to(weights[QKV_WEIGHT].dtype)
    self.store_bias_grad(grads[QKV_BIAS], dprojected, accumulate)
    self.store_weight_grad(grads[QKV_WEIGHT].view(-1, D), dprojected, x_ND, accumulate, dims)
    dx = self.linear_input_grad(dprojected, weights[QKV_WEIGHT].view(-1, D), dims).float().view_as(h_BSD)
    return self.rms_norm_backward(dx, h_BSD, input_rstd, norms[INPUT_NORM], norm_grads[INPUT_NORM], dh1, accumulate)


# Backward pass of attention_forward, given the gradients of the layer's output and of y.
# Stores the parameters' gradients and returns the gradient of h.
def attention_backward(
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
) -> Tensor:
    dims = self.to_ints(layout)
    weights, grads = self.split_weights(flat_weights, dims), self.split_weights(flat_grads, dims)
    norms, norm_grads = self.split_norms(flat_norms, dims), self.split_norms(flat_norm_grads, dims)
    dh1, dattn = self.project_output_backward(
        dout_BSD, dy_BSD, h1_BSD, attn, rstd1, weights, norms, grads, norm_grads, accumulate, dims
    )
    if self.uses_flash(heads):
        dqkv = self.flash_attention_backward(dattn, heads, attn, lse, None, dims)
    else:
        dqkv = self.sdpa_backward(dattn, self.split_qkv(heads, dims), attn, lse, causal=True)
    return self.project_qkv_backward(
        dh1, dqkv, h_BSD, rstd, heads, weights, norms, cos, sin, grads, norm_grads, accumulate, dims
    )


# Backward pass of apart_forward.
def apart_backward(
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
    segments: Tensor,
) -> Tensor:
    dims = self.to_ints(layout)
    weights, grads = self.split_weights(flat_weights, dims), self.split_weights(flat_grads, dims)
    norms, norm_grads = self.split_norms(flat_norms, dims), self.split_norms(flat_norm_grads, dims)
    dh1, dattn = self.project_output_backward(
        dout_BSD, dy_BSD, h1_BSD, attn, rstd1, weights, norms, grads, norm_grads, accumulate, dims
    )
    if self.uses_flash(heads):
        dqkv = self.flash_attention_backward(dattn, heads, attn, lse, segments, dims)
    else:
        dqkv = self.segmented_attention_backward(dattn, self.split_qkv(heads, dims), attn, lse, segments)
    return self.project_qkv_backward(
        dh1, dqkv, h_BSD, rstd, heads, weights, norms, cos, sin, grads, norm_grads, accumulate, dims
    )


# Generation: runs the whole layer on the new positions of several sequences. h may have further sequences, which are
# padding. past_lengths has the number of cached positions of each sequence.
# `caches` has each sequence's keys, then each sequence's values, and receives those of the new positions.
# With a KV pool, caches = [pool, bounds], and past_lengths has the sequences' ends in the pool. See kv_pool.ts.
# A sequence's attention depends only on that sequence. The rounding of all other operations depends on B.
def layer_cached(
    self,
    h_BSD: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    cos: Tensor,
    sin: Tensor,
    past_lengths: Tensor,
    layout: Tensor,
    eps: Tensor,
    caches: List[Tensor],
) -> Tensor:
    dims = self.to_ints(layout)
    weights = self.split_weights(flat_weights, dims)
    norms = self.split_norms(flat_norms, dims)
    _, heads = self.project_qkv(h_BSD, weights, norms, cos, sin, dims, eps)
    attn = self.cached_attention_batch(heads, past_lengths, caches, dims)
    h1, _, y = self.project_output(h_BSD, attn, weights, norms, dims, eps)
    ffn = weights[FIRST_FFN_PART:]  # softmoe_v3 also has two fp32 parameters, which are norms[PHI:]
    if self.has_dense_ffn(dims):
        return self.dense_ffn(y, h1, ffn, dims)[0]  # includes the residual
    if dims[MOE_KIND] < SOFTMOE_V2:
        return h1 + self.mixture_ffn(y, ffn, norms[PHI:], dims)
    # softmoe_v2 and v3 use batched matmuls, whose rounding depends on the index in the batch, so each runs alone.
    for b in range(past_lengths.size(0)):
        out = self.mixture_ffn(y[b : b + 1], ffn, norms[PHI:], dims)
        h1[b : b + 1].add_(out)
    return h1
