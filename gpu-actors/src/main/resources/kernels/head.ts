# The final norm, the LM head and cross-entropy. For a micro-batch, Java calls head_norm and head_weights, then
# head_chunk for each chunk of rows, and then head_norm_backward. Only one chunk's logits exist at a time, and their
# gradient is computed without autograd.
#
# A name's suffix gives its shape: B sequences, S positions, N = B * S rows, C rows per chunk, D hidden size,
# V vocabulary size. dx is the gradient of x. Targets are already shifted: row i predicts targets[i].
# The LM head's [V, D] matrix is split along V if it exceeds the 2 GiB of a Java buffer. `weight` is the first block,
# and `more` has any further ones. row_blocks in layout.ts collects them.
# `is_bf16` is a tensor with one integer, which is 1 if the model's weights are bf16. head_weights may have upcast them.
# `accumulate` is such a tensor too: 0 overwrites a gradient, and 1 adds to it.

# Indices into the integer tensor `chunk`.
FIRST_ROW = 0
END_ROW = 1
IGNORE_INDEX = 2
ACCUMULATES = 3  # 0 if this chunk is the first to write the gradient

# Indices into the tensor `factors`.
LOSS_GRADIENT = 0  # the gradient of the summed loss, such as 1 / number of targets
LABEL_SMOOTHING = 1
Z_LOSS = 2
LOGIT_SCALE = 3  # multiplies the logits of the loss; generation and scoring do not use it


# Returns the final RMSNorm's output, and the 1 / sqrt(mean(h^2) + eps) that its backward pass needs.
def head_norm(self, h_BSD: Tensor, norm_weight: Tensor, eps: Tensor) -> List[Tensor]:
    rstd = self.rms_rstd(h_BSD, eps)
    return [self.rms_norm(h_BSD, rstd, norm_weight), rstd]


def head_norm_backward(
    self, dx_ND: Tensor, h_BSD: Tensor, rstd: Tensor, norm_weight: Tensor, norm_grad: Tensor, accumulate: Tensor
) -> Tensor:
    no_residual = torch.zeros([], dtype=torch.float32, device=h_BSD.device)
    return self.rms_norm_backward(dx_ND.view_as(h_BSD), h_BSD, rstd, norm_weight, norm_grad, no_residual, accumulate)


# Returns the weights for the matmuls: an fp32 copy on a CPU without bf16 instructions, and otherwise `weight` itself.
def head_weights(self, weight: Tensor, layout: Tensor) -> Tensor:
    return weight.float() if self.needs_upcast(weight, self.to_ints(layout)) else weight


# Casts a matmul's operand to the dtype of weight_VD. In a bf16 model it is rounded to bf16, even if that dtype is fp32.
def cast_for_head(self, x: Tensor, weight_VD: Tensor, is_bf16: Tensor) -> Tensor:
    if int(is_bf16) == 1:
        x = x.to(torch.bfloat16)
    return x.to(weight_VD.dtype)


# Returns the fp32 logits of one block. In a bf16 model, the matmul's result is first rounded to bf16.
def block_logits(self, x_CD: Tensor, weight_VD: Tensor, scale: float, is_bf16: Tensor) -> Tensor:
    x = self.cast_for_head(x_CD, weight_VD, is_bf16)
    if weight_VD.dtype == torch.float32:
        if x.is_cuda:
            logits = F.linear(x, weight_VD)
        else:
            # This is F.linear, computed by oneDNN.
            no_scalars: List[Optional[number]] = []
            logits = torch.ops.mkldnn._linear_pointwise(x, weight_VD, None, "none", no_scalars, "")
        if int(is_bf16) == 1:
            logits = logits.to(torch.bfloat16).float()
    else:
        logits = F.linear(x, weight_VD).float()
    if scale != 1.0:
        logits.mul_(scale)
    return logits


# Returns the logits [C, V].
def chunk_logits(self, x_CD: Tensor, weights: List[Tensor], scale: float, is_bf16: Tensor) -> Tensor:
    blocks: List[Tensor] = []
    for i in range(len(weights)):
        blocks.append(self.block_logits(x_CD, weights[i], scale, is_bf16))
    logits = blocks[0]
    if len(blocks) > 1:
        logits = torch.cat(blocks, dim=1)
    return logits


# grad = accumulate * grad + factor * x, in fp32. CUDA uses one fused pass.
# That rounds differently, so the CPU keeps three separate passes, as stored runs need.
def store_scaled_grad(self, grad: Tensor, x: Tensor, factor: float, accumulate: Tensor) -> Tensor:
    if grad.is_cuda:
        if int(accumulate) == 0:
            grad.zero_()
        return grad.add_(x, alpha=factor)
    return self.store_grad(grad, x.float() * factor, accumulate)


# Backward pass of chunk_logits. Stores factor * dlogits^T x in `grads`, whose tensors are empty if the head is frozen.
# Returns dlogits @ weight, which is the gradient of x without the factor. With upcast weights, neither product is
# rounded to bf16.
def chunk_logits_backward(
    self,
    dlogits_CV: Tensor,
    x_CD: Tensor,
    weights: List[Tensor],
    grads: List[Tensor],
    factor: float,
    accumulate: Tensor,
    is_bf16: Tensor,
) -> Tensor:
    x = self.cast_for_head(x_CD, weights[0], is_bf16)
    dlogits = self.cast_for_head(dlogits_CV, weights[0], is_bf16)
    dx = x  # only declares the variable
    start = 0
    for i in range(len(weights)):
        end = start + weights[i].size(0)
        dblock = dlogits[:, start:end]
        if i == 0:
            dx = torch.mm(dblock, weights[i])
        else:
            dx = dx.float() + torch.mm(dblock, weights[i])
        if grads[i].numel() != 0:
            if x.dtype == torch.float32:
                grads[i].addmm_(dblock.t(), x, beta=int(accumulate), alpha=factor)
            else:
                self.store_scaled_grad(grads[i], torch.mm(dblock.t(), x), factor, accumulate)
        start = end
    return dx


# Returns each row's loss and log-sum-exp. The loss is (1 - e) nll + e mean(-log p), with the label smoothing e.
# Overwrites the logits with their softmax p, because they are the largest tensor. The log-sum-exp is recovered from the
# largest probability, which equals 1 / sum(exp(logit - max)).
def cross_entropy_(self, logits_CV: Tensor, targets_C1: Tensor, smoothing: float) -> Tuple[Tensor, Tensor]:
    max_logit = logits_CV.amax(-1, keepdim=True)
    target_logit = logits_CV.gather(1, targets_C1)
    mean_logit = target_logit  # unused without smoothing
    if smoothing != 0.0:
        mean_logit = logits_CV.mean(-1, keepdim=True)
    probs_CV = torch._softmax(logits_CV, -1, half_to_float=False, out=logits_CV)
    lse_C1 = max_logit - probs_CV.amax(-1, keepdim=True).log()
    loss_C1 = lse_C1 - target_logit
    if smoothing != 0.0:
        uniform_loss = lse_C1 - mean_logit
        loss_C1 = loss_C1 * (1.0 - smoothing) + uniform_loss * smoothing
    return loss_C1, lse_C1


# Forward and backward pass of one chunk. Adds its summed loss to loss_sum (fp64), writes its rows of dx, and stores the
# gradient of the weights. `more` has the further blocks of the weights, and then those of their gradient.
# With the label smoothing e and the z-loss z, a row's loss is (1 - e) nll + e mean(-log p) + z lse^2.
# The gradient of its logits is p (1 + 2 z lse) - (1 - e) onehot - e / V.
# Rows whose target is the ignore index have no loss and no gradient.
def head_chunk(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    dx_ND: Tensor,
    weight_grad: Tensor,
    loss_sum: Tensor,
    chunk: Tensor,
    factors: Tensor,
    is_bf16: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    D = x_BSD.size(-1)
    first, end = int(chunk[FIRST_ROW]), int(chunk[END_ROW])
    smoothing, z = float(factors[LABEL_SMOOTHING]), float(factors[Z_LOSS])
    weights = self.row_blocks(weight, more, matrix=0, matrices=2, D=D)
    grads = self.row_blocks(weight_grad, more, matrix=1, matrices=2, D=D)
    x_CD = x_BSD.view(-1, D)[first:end]
    targets = targets_BS.view(-1)[first:end]
    ignored = targets == int(chunk[IGNORE_INDEX])
    targets_C1 = targets.masked_fill(ignored, 0).unsqueeze(1)
    ignored_C1 = ignored.unsqueeze(1)

    logits = self.chunk_logits(x_CD, weights, float(factors[LOGIT_SCALE]), is_bf16)
    loss_C1, lse_C1 = self.cross_entropy_(logits, targets_C1, smoothing)
    dlogits = logits  # now holds p, and becomes the gradient in place
    if z != 0.0:
        loss_C1 = loss_C1 + lse_C1 * lse_C1 * z
        dlogits.mul_(lse_C1 * (2.0 * z) + 1.0)
    loss_sum.add_(loss_C1.masked_fill(ignored_C1, 0.0).to(torch.float64).sum())
    if smoothing != 0.0:
        dlogits.sub_(smoothing / dlogits.size(1))
    # This updates one element per row, so no additions collide and the result is deterministic on any device.
    at_targets = torch.full([end - first, 1], smoothing - 1.0, dtype=torch.float32, device=dlogits.device)
    dlogits.scatter_add_(1, targets_C1, at_targets)

    # The mask and the factor are applied to the small [C, D] tensors, instead of the large [C, V] gradient.
    factor = float(factors[LOSS_GRADIENT]) * float(factors[LOGIT_SCALE])
    mask_C1 = (~ignored_C1).float()
    dx = self.chunk_logits_backward(dlogits, x_CD * mask_C1, weights, grads, factor, chunk[ACCUMULATES], is_bf16)
    dx_ND[first:end].copy_(dx).mul_(mask_C1 * factor)
    return loss_sum


# Allocates the dx_ND of head_chunk.
def head_gradient_rows(self, x_BSD: Tensor) -> Tensor:
    return torch.empty_like(x_BSD.view(-1, x_BSD.size(-1)))


# Allocates a loss_sum on the device of x.
def zero_sum(self, x: Tensor) -> Tensor:
    return torch.zeros([], dtype=torch.float64, device=x.device)


# Validation: adds one chunk's negative log-likelihood to loss_sum, without smoothing, z-loss or gradients.
def head_loss(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    loss_sum: Tensor,
    chunk: Tensor,
    factors: Tensor,
    is_bf16: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    D = x_BSD.size(-1)
    x_CD = x_BSD.view(-1, D)[int(chunk[FIRST_ROW]) : int(chunk[END_ROW])]
    targets = targets_BS.view(-1)[int(chunk[FIRST_ROW]) : int(chunk[END_ROW])]
    ignored = targets == int(chunk[IGNORE_INDEX])
    targets_C1 = targets.masked_fill(ignored, 0).unsqueeze(1)
    weights = self.row_blocks(weight, more, matrix=0, matrices=1, D=D)
    logits = self.chunk_logits(x_CD, weights, float(factors[LOGIT_SCALE]), is_bf16)
    nll, _ = self.cross_entropy_(logits, targets_C1, smoothing=0.0)
    return loss_sum.add_(nll.masked_fill(ignored.unsqueeze(1), 0.0).to(torch.float64).sum())


# Writes one chunk's rows of logits_NV.
def head_logits(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    logits_NV: Tensor,
    chunk: Tensor,
    is_bf16: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    D = x_BSD.size(-1)
    first, end = int(chunk[FIRST_ROW]), int(chunk[END_ROW])
    x_CD = x_BSD.view(-1, D)[first:end]
    weights = self.row_blocks(weight, more, matrix=0, matrices=1, D=D)
    logits = self.chunk_logits(x_CD, weights, 1.0, is_bf16)
    return logits_NV[first:end].copy_(logits)


# Writes the log-probabilities of one chunk's targets into log_probs_N. All targets must be token ids.
def head_log_probs(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    log_probs_N: Tensor,
    chunk: Tensor,
    is_bf16: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    D = x_BSD.size(-1)
    first, end = int(chunk[FIRST_ROW]), int(chunk[END_ROW])
    x_CD = x_BSD.view(-1, D)[first:end]
    targets_C1 = targets_BS.view(-1)[first:end].unsqueeze(1)
    weights = self.row_blocks(weight, more, matrix=0, matrices=1, D=D)
    nll, _ = self.cross_entropy_(self.chunk_logits(x_CD, weights, 1.0, is_bf16), targets_C1, smoothing=0.0)
    return log_probs_N[first:end].copy_(-nll.squeeze(1))


# Returns the log-probabilities of S tokens with their top A alternatives. previous_11D is the hidden state of the
# preceding token, and h_1SD has those of the S tokens, of which the last is unused. Both are before the final norm.
# The result is [S, 1 + 2 A]: each token's log-probability, the top A log-probabilities, and the top A token ids.
def head_alternatives(
    self,
    previous_11D: Tensor,
    h_1SD: Tensor,
    norm_weight: Tensor,
    weight: Tensor,
    targets_1S: Tensor,
    num_alternatives: Tensor,
    is_bf16: Tensor,
    eps: Tensor,
    more: Optional[List[Tensor]] = None,
) -> Tensor:
    S, D = h_1SD.size(1), h_1SD.size(-1)
    h = torch.cat([previous_11D, h_1SD[:, : S - 1]], dim=1)
    x = self.rms_norm(h, self.rms_rstd(h, eps), norm_weight)
    # A GPU prefills long chunks, so the rows of logits are limited. DecodingPlan.java counts memory for these.
    C = 256 if x.is_cuda else S
    chunks = x.view(-1, D).split(C)
    targets = targets_1S.view(-1, 1).split(C)
    results: List[Tensor] = []
    for i in range(len(chunks)):
        logits = self.chunk_logits(chunks[i], self.row_blocks(weight, more, matrix=0, matrices=1, D=D), 1.0, is_bf16)
        top_logits, top_ids = logits.topk(int(num_alternatives[0]))
        nll, lse = self.cross_entropy_(logits, targets[i], smoothing=0.0)
        results.append(torch.cat([-nll, top_logits - lse, top_ids.float()], dim=1))
    return torch.cat(results)


# Returns the last position of each sequence: [B, S, D] -> [B, 1, D].
def last_rows(self, h_BSD: Tensor) -> Tensor:
    S = h_BSD.size(1)
    return h_BSD[:, S - 1 : S].clone(memory_format=torch.contiguous_format)


# Gathers K of the N rows into one sequence: [B, S, D] -> [1, K, D]. Fine-tuning computes logits only for those rows.
def take_rows(self, h_BSD: Tensor, index_K: Tensor) -> Tensor:
    return h_BSD.view(-1, h_BSD.size(-1)).index_select(0, index_K).unsqueeze(0)


# Backward pass of take_rows. Unselected rows get a zero gradient. The indices must be unique.
def take_rows_backward(self, drows_1KD: Tensor, index_K: Tensor, h_BSD: Tensor) -> Tensor:
    D = h_BSD.size(-1)
    dh_BSD = torch.zeros_like(h_BSD, dtype=drows_1KD.dtype)
    dh_BSD.view(-1, D).index_copy_(0, index_K, drows_1KD.view(-1, D))
    return dh_BSD
