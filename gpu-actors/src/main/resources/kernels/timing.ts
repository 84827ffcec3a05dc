# Parts of a layer on their own, which steel doctor --gpu times. No result of a run depends on these kernels.
# Names and shapes are those of layer.ts. timing_products has N rows, K input and O output features.


# Returns random values on the device of `like`. A GPU computes faster on zeros, because they take less power.
def timing_operand(self, shape: Tensor, is_bf16: Tensor, like: Tensor) -> Tensor:
    dtype = torch.bfloat16 if int(is_bf16) == 1 else torch.float32
    return torch.randn(self.to_ints(shape), dtype=dtype, device=like.device)


# The three products of a linear layer: its output, and the gradients of its input and weight.
# Both operands may have one leading dimension.
def timing_products(self, x_NK: Tensor, w_OK: Tensor) -> List[Tensor]:
    y_NO = x_NK @ w_OK.transpose(-1, -2)
    return [y_NO, y_NO @ w_OK, y_NO.transpose(-1, -2) @ x_NK]


# Causal attention as attention_forward calls it, for a model with K = H. Returns its output and lse.
def timing_attention(self, heads_BSHE: Tensor) -> List[Tensor]:
    B, S = heads_BSHE.size(0), heads_BSHE.size(1)
    if self.uses_flash(heads_BSHE):
        bounds = self.even_bounds(B, S, heads_BSHE)
        attn, lse = self.flash(heads_BSHE.flatten(0, 1).chunk(3, dim=1), bounds, bounds, S, causal=True)
    else:
        query, key, value = heads_BSHE.transpose(1, 2).chunk(3, dim=1)
        attn, lse = self.sdpa(query, key, value, causal=True)
    return [attn, lse]


# Backward pass of timing_attention. The output also serves as its own gradient.
def timing_attention_backward(self, heads_BSHE: Tensor, attn: Tensor, lse: Tensor) -> List[Tensor]:
    B, S = heads_BSHE.size(0), heads_BSHE.size(1)
    if self.uses_flash(heads_BSHE):
        bounds = self.even_bounds(B, S, heads_BSHE)
        qkv = heads_BSHE.flatten(0, 1).chunk(3, dim=1)
        return self.flash_backward(attn, qkv, attn, lse, bounds, bounds, S, causal=True)
    return self.sdpa_backward(attn, heads_BSHE.transpose(1, 2).chunk(3, dim=1), attn, lse, causal=True)
