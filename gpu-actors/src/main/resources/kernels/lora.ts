# A decoder layer with frozen weights and a LoRA adapter. Each adapted projection computes x W^T + (scale x A^T) B^T.
# Names and shapes are those of layer.ts. `low` is the low-rank activation scale x A^T.
# While B is zero, the output is bit-identical to the frozen layer's.

# Indices into `lora`, the parts of a layer's adapter. A projection without an adapter has length 0.
# Projections with the same input share one part for their A matrices.
QKV_A = 0
O_A = 1
GATE_UP_A = 2
DOWN_A = 3
Q_B = 4
K_B = 5
V_B = 6
O_B = 7
GATE_B = 8
UP_B = 9
DOWN_B = 10


def split_adapter(self, adapter: Tensor, lengths: Tensor, dtype: torch.dtype) -> List[Tensor]:
    return adapter.to(dtype).split_with_sizes(self.to_ints(lengths))


def qkv_widths(self, dims: List[int]) -> List[int]:
    kv = dims[NUM_KV_HEADS] * dims[HEAD_SIZE]
    return [dims[NUM_HEADS] * dims[HEAD_SIZE], kv, kv]


# Computes y += x @ w. In bf16 the CPU rounds the matmul's result before adding, to stay bit-identical with stored runs.
def add_mm(self, y_NO: Tensor, x_NK: Tensor, w_KO: Tensor, dims: List[int]) -> Tensor:
    if x_NK.dtype == torch.float32 or (x_NK.is_cuda and y_NO.dtype == torch.bfloat16):
        return y_NO.addmm_(x_NK, w_KO)
    return y_NO.add_(self.linear_input_grad(x_NK, w_KO, dims))


# Adds the LoRA updates to y, which concatenates several projections of x with the given widths. Returns `low`.
def add_lora(
    self, y: Tensor, x: Tensor, a: Tensor, b: List[Tensor], widths: List[int], scale: float, dims: List[int]
) -> Tensor:
    K = x.size(-1)
    low = torch.empty([0], device=x.device)
    if a.numel() != 0:
        y_NO = y.view(-1, y.size(-1))
        low = self.linear(x.view(-1, K), a.view(-1, K), None, dims).mul_(scale)
        column = 0
        first = 0
        for i in range(len(b)):
            width = widths[i]
            rank = b[i].numel() // width
            if rank != 0:
                out = y_NO[:, column : column + width]
                self.add_mm(out, low[:, first : first + rank], b[i].view(-1, rank).t(), dims)
            column += width
            first += rank
    return low


# Backward pass of adapted projections with the frozen weights w. Stores the gradients of A and B, and returns dx.
# `matrices` has A followed by each B, and `grads` has their gradients.
def lora_linear_backward(
    self,
    dy_NO: Tensor,
    x_NK: Tensor,
    w: Tensor,
    low: Tensor,
    matrices: List[Tensor],
    grads: List[Tensor],
    widths: List[int],
    scale: float,
    accumulate: Tensor,
    dims: List[int],
) -> Tensor:
    K = x_NK.size(1)
    dx = self.linear_input_grad(dy_NO, w.view(-1, K), dims)
    if matrices[0].numel() != 0:
        dlow_parts: List[Tensor] = []
        column = 0
        first = 0
        for i in range(len(widths)):
            width = widths[i]
            rank = matrices[i + 1].numel() // width
            if rank != 0:
                dy = dy_NO[:, column : column + width]
                self.store_weight_grad(grads[i + 1].view(-1, rank), dy, low[:, first : first + rank], accumulate, dims)
                dlow_parts.append(self.linear_input_grad(dy, matrices[i + 1].view(-1, rank), dims))
            column += width
            first += rank
        dlow = torch.cat(dlow_parts, dim=1).mul_(scale)
        self.store_weight_grad(grads[0].view(-1, K), dlow, x_NK, accumulate, dims)
        self.add_mm(dx, dlow, matrices[0].view(-1, K), dims)
    return dx


# Reshapes the attention output to the input of the output projection, [N, H * E].
def attention_rows(self, attn_BHSE: Tensor, dtype: torch.dtype) -> Tensor:
    B, _, S, _ = attn_BHSE.size()
    return attn_BHSE.transpose(1, 2).reshape(B * S, -1).to(dtype)


# Like project_qkv with an adapter. Also returns `low`.
def lora_project_qkv(
    self,
    h_BSD: Tensor,
    weights: List[Tensor],
    norms: List[Tensor],
    lora: List[Tensor],
    cos: Tensor,
    sin: Tensor,
    scale: float,
    dims: List[int],
    eps: Tensor,
) -> Tuple[Tensor, Tensor, Tensor]:
    input_rstd = self.rms_rstd(h_BSD, eps)
    x = self.rms_norm(h_BSD, input_rstd, norms[INPUT_NORM]).to(weights[QKV_WEIGHT].dtype)
    qkv = self.linear(x, weights[QKV_WEIGHT].view(-1, dims[HIDDEN_SIZE]), self.or_none(weights[QKV_BIAS]), dims)
    low = self.add_lora(qkv, x, lora[QKV_A], lora[Q_B:O_B], self.qkv_widths(dims), scale, dims)
    rstd, heads = self.prepare_heads(input_rstd, qkv, norms, cos, sin, dims, eps)
    return rstd, heads, low


def is_swiglu(self, dims: List[int]) -> bool:
    return dims[MOE_KIND] == SINGLE_MLP and not self.is_senet(dims)


# Returns [h1 + feed_forward(y), three tensors for lora_ffn_backward].
# Steel-LLM's feed-forward variants have no adapter, and use autograd for their gradient.
def lora_ffn(
    self,
    y_BSD: Tensor,
    h1_BSD: Tensor,
    ffn: List[Tensor],
    norms: List[Tensor],
    lora: List[Tensor],
    scale: float,
    dims: List[int],
) -> List[Tensor]:
    D, I = dims[HIDDEN_SIZE], dims[INTERMEDIATE_SIZE]
    if self.is_swiglu(dims):
        y_ND = y_BSD.view(-1, D).to(ffn[GATE_UP_WEIGHT].dtype)
        gate_up = self.linear(y_ND, ffn[GATE_UP_WEIGHT].view(-1, D), self.or_none(ffn[GATE_UP_BIAS]), dims)
        gate_up_low = self.add_lora(gate_up, y_ND, lora[GATE_UP_A], lora[GATE_B:DOWN_B], [I, I], scale, dims)
        gate, up = gate_up.chunk(2, dim=-1)
        z = F.silu(gate).mul_(up)
        out = self.add_linear(h1_BSD, z, ffn[DOWN_WEIGHT].view(D, I), self.or_none(ffn[DOWN_BIAS]), dims)
        down_low = self.add_lora(out, z, lora[DOWN_A], [lora[DOWN_B]], [D], scale, dims)
        return [out, gate_up, gate_up_low, down_low]
    y = self.leaf(y_BSD)
    if self.has_dense_ffn(dims):
        out = self.dense_ffn(y, h1_BSD, ffn, dims)[0]
    else:
        out = h1_BSD + self.mixture_ffn(y, ffn, norms[PHI:], dims)
    return [out.detach(), out, y, torch.empty([0], device=y.device)]


# Stores the gradients of the feed-forward adapter and returns the gradient of y.
def lora_ffn_backward(
    self,
    dout_BSD: Tensor,
    h1_BSD: Tensor,
    rstd1: Tensor,
    saved: List[Tensor],
    ffn: List[Tensor],
    norm_weight: Tensor,
    lora: List[Tensor],
    grads: List[Tensor],
    scale: float,
    accumulate: Tensor,
    dims: List[int],
) -> Tensor:
    D, I = dims[HIDDEN_SIZE], dims[INTERMEDIATE_SIZE]
    dtype = ffn[GATE_UP_WEIGHT].dtype
    if self.is_swiglu(dims):
        gate_up, gate_up_low, down_low = saved
        gate, up = gate_up.chunk(2, dim=-1)
        silu_gate = F.silu(gate)
        dout_ND = dout_BSD.view(-1, D).to(dtype)
        down, down_grads = [lora[DOWN_A], lora[DOWN_B]], [grads[DOWN_A], grads[DOWN_B]]
        dz = self.lora_linear_backward(
            dout_ND, silu_gate * up, ffn[DOWN_WEIGHT], down_low, down, down_grads, [D], scale, accumulate, dims
        )
        dgate_up = torch.empty_like(gate_up)
        dgate, dup = dgate_up.chunk(2, dim=-1)
        torch.mul(dz, silu_gate, out=dup)
        torch.silu_backward(dz.mul_(up), gate, grad_input=dgate)
        y_ND = self.rms_norm(h1_BSD, rstd1, norm_weight).view(-1, D).to(dtype)
        first = [lora[GATE_UP_A], lora[GATE_B], lora[UP_B]]
        first_grads = [grads[GATE_UP_A], grads[GATE_B], grads[UP_B]]
        dy = self.lora_linear_backward(
            dgate_up, y_ND, ffn[GATE_UP_WEIGHT], gate_up_low, first, first_grads, [I, I], scale, accumulate, dims
        )
    else:
        out, y, _ = saved
        grad_outputs: List[Optional[Tensor]] = [dout_BSD]
        y_grad = torch.autograd.grad([out], [y], grad_outputs, allow_unused=True)[0]
        assert y_grad is not None
        dy = y_grad.contiguous()
    return dy.float().view_as(dout_BSD)


# Runs the rest of the layer after the attention.
# Returns [the layer's output, h1, rstd1, the `low` of the output projection, the three tensors of lora_ffn].
def lora_after_attention(
    self,
    h_BSD: Tensor,
    attn: Tensor,
    weights: List[Tensor],
    norms: List[Tensor],
    lora: List[Tensor],
    scale: float,
    dims: List[int],
    eps: Tensor,
) -> List[Tensor]:
    D = dims[HIDDEN_SIZE]
    attn_rows = self.attention_rows(attn, weights[O_WEIGHT].dtype)
    h1 = self.add_linear(h_BSD, attn_rows, weights[O_WEIGHT].view(D, -1), self.or_none(weights[O_BIAS]), dims)
    o_low = self.add_lora(h1, attn_rows, lora[O_A], [lora[O_B]], [D], scale, dims)
    rstd1 = self.rms_rstd(h1, eps)
    y = self.rms_norm(h1, rstd1, norms[POST_ATTENTION_NORM])
    out, ffn0, ffn1, ffn2 = self.lora_ffn(y, h1, weights[FIRST_FFN_PART:], norms, lora, scale, dims)
    return [out, h1, rstd1, o_low, ffn0, ffn1, ffn2]


# Returns the layer's output, followed by the tensors that lora_backward takes as `saved`.
def lora_forward(
    self,
    h_BSD: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    adapter: Tensor,
    adapter_lengths: Tensor,
    scale: Tensor,
    cos: Tensor,
    sin: Tensor,
    layout: Tensor,
    eps: Tensor,
    segments: Optional[Tensor] = None,
) -> List[Tensor]:
    dims = self.to_ints(layout)
    weights = self.split_weights(flat_weights, dims)
    norms = self.split_norms(flat_norms, dims)
    lora = self.split_adapter(adapter, adapter_lengths, flat_weights.dtype)
    rstd, heads, qkv_low = self.lora_project_qkv(h_BSD, weights, norms, lora, cos, sin, float(scale), dims, eps)
    if self.uses_flash(heads):
        attn, lse = self.flash_attention(heads, segments, dims)
    elif segments is not None:
        attn, lse = self.segmented_attention(self.split_qkv(heads, dims), segments)
    else:
        query, key, value = self.split_qkv(heads, dims)
        attn, lse = self.sdpa(query, key, value, causal=True)
    out, h1, rstd1, o_low, ffn0, ffn1, ffn2 = self.lora_after_attention(
        h_BSD, attn, weights, norms, lora, float(scale), dims, eps
    )
    return [out, rstd, heads, qkv_low, attn, lse, h1, rstd1, o_low, ffn0, ffn1, ffn2]


# Given the gradient of the layer's output, stores the adapter's gradient and returns the gradient of h.
# If lora_forward received `segments`, they are appended to `saved`.
def lora_backward(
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
    D = dims[HIDDEN_SIZE]
    dtype = flat_weights.dtype
    scale = float(lora_scale)
    weights = self.split_weights(flat_weights, dims)
    norms = self.split_norms(flat_norms, dims)
    lora = self.split_adapter(adapter, adapter_lengths, dtype)
    grads = self.split_adapter(adapter_grad, adapter_lengths, torch.float32)
    frozen = flat_norms[0:0]  # an empty gradient, which is not computed
    rstd, heads, qkv_low, attn = saved[0], saved[1], saved[2], saved[3]
    lse, h1, rstd1, o_low = saved[4], saved[5], saved[6], saved[7]
    segments = saved[11] if len(saved) > 11 else None

    ffn, norm_weight = weights[FIRST_FFN_PART:], norms[POST_ATTENTION_NORM]
    ffn_saved = saved[8:11]
    dy = self.lora_ffn_backward(dout_BSD, h1, rstd1, ffn_saved, ffn, norm_weight, lora, grads, scale, accumulate, dims)
    dh1 = self.rms_norm_backward(dy, h1, rstd1, norm_weight, frozen, dout_BSD, accumulate)
    dh1_ND = dh1.view(-1, D).to(dtype)
    o, o_grads = [lora[O_A], lora[O_B]], [grads[O_A], grads[O_B]]
    dattn_rows = self.lora_linear_backward(
        dh1_ND, self.attention_rows(attn, dtype), weights[O_WEIGHT], o_low, o, o_grads, [D], scale, accumulate, dims
    )
    dattn = dattn_rows.to(attn.dtype).view(attn.transpose(1, 2).size()).transpose(1, 2)

    if self.uses_flash(heads):
        dqkv = self.flash_attention_backward(dattn, heads, attn, lse, segments, dims)
    elif segments is not None:
        dqkv = self.segmented_attention_backward(dattn, self.split_qkv(heads, dims), attn, lse, segments)
    else:
        dqkv = self.sdpa_backward(dattn, self.split_qkv(heads, dims), attn, lse, causal=True)

    dprojected = self.prepare_heads_backward(dqkv, rstd, heads, norms, cos, sin, frozen, frozen, accumulate, dims)
    input_rstd = rstd[:, :, :1].contiguous()
    x_ND = self.rms_norm(h_BSD, input_rstd, norms[INPUT_NORM]).view(-1, D).to(dtype)
    qkv = [lora[QKV_A], lora[Q_B], lora[K_B], lora[V_B]]
    qkv_grads = [grads[QKV_A], grads[Q_B], grads[K_B], grads[V_B]]
    dx = self.lora_linear_backward(
        dprojected, x_ND, weights[QKV_WEIGHT], qkv_low, qkv, qkv_grads, self.qkv_widths(dims), scale, accumulate, dims
    )
    return self.rms_norm_backward(
        dx.float().view_as(h_BSD), h_BSD, input_rstd, norms[INPUT_NORM], frozen, dh1, accumulate
    )


# Like layer_cached with an adapter. Supports only feed-forward blocks that process each position independently.
def lora_cached(
    self,
    h_BSD: Tensor,
    flat_weights: Tensor,
    flat_norms: Tensor,
    adapter: Tensor,
    adapter_lengths: Tensor,
    scale: Tensor,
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
    lora = self.split_adapter(adapter, adapter_lengths, flat_weights.dtype)
    _, heads, _ = self.lora_project_qkv(h_BSD, weights, norms, lora, cos, sin, float(scale), dims, eps)
    attn = self.cached_attention_batch(heads, past_lengths, caches, dims)
    return self.lora_after_attention(h_BSD, attn, weights, norms, lora, float(scale), dims, eps)[0]
