# The loss of distillation, for one chunk of rows. Names and shapes are those of head.ts.
# p is the teacher's softmax and q the student's. If the two heads have different numbers of padding rows, both cover
# only the rows that the heads share.

# Indices into the tensor `settings`, whose first element is LOSS_GRADIENT.
DIVERGENCE_WEIGHT = 1
DIVERGENCE_BETA = 2
INVERSE_TEMPERATURE = 3
TEACHER_BLOCKS = 4
# Only for head_distill_ends: the student's end token, and then the teacher's end tokens that are moved to it.
STUDENT_END = 5

# The temporaries of the divergence exist for one of this many pieces of a chunk. DistillPlan.java counts them.
DIVERGENCE_PIECES = 16


# Returns each row's generalized Jensen-Shannon divergence, and its gradient with respect to the student's logits.
# With m = beta p + (1 - beta) q, it is beta KL(p, m) + (1 - beta) KL(q, m). beta = 0 gives KL(p, q), and 1 KL(q, p).
def divergence(self, student_CV: Tensor, teacher_CV: Tensor, beta: float) -> Tuple[Tensor, Tensor]:
    log_q, log_p = student_CV.log_softmax(-1), teacher_CV.log_softmax(-1)
    q = log_q.exp()
    if beta == 0.0:
        p = log_p.exp()
        return (p * (log_p - log_q)).sum(-1, keepdim=True), q.sub_(p)
    log_m = log_p if beta == 1.0 else torch.logaddexp(log_p + torch.log(beta), log_q + torch.log(1.0 - beta))
    log_ratio = log_q.sub_(log_m)
    student_kl = (q * log_ratio).sum(-1, keepdim=True)
    gradient = log_ratio.sub_(student_kl).mul_(q)
    if beta == 1.0:
        return student_kl, gradient
    teacher_kl = (log_p.exp() * (log_p - log_m)).sum(-1, keepdim=True)
    return teacher_kl * beta + student_kl * (1.0 - beta), gradient.mul_(1.0 - beta)


# Like head_chunk, for the loss (1 - weight) cross-entropy + weight divergence. Adds the chunk's sums of both parts to
# the fp64 scalars cross_entropy_sum and divergence_sum. If dx_ND is empty, it computes no gradient.
# `matrices` has all blocks of the teacher's head, followed by the `more` of head_chunk.
def head_distill(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    dx_ND: Tensor,
    weight_grad: Tensor,
    teacher_x: Tensor,
    cross_entropy_sum: Tensor,
    divergence_sum: Tensor,
    chunk: Tensor,
    settings: Tensor,
    is_bf16: Tensor,
    matrices: List[Tensor],
) -> Tensor:
    D, teacher_D = x_BSD.size(-1), teacher_x.size(-1)
    first, end = int(chunk[FIRST_ROW]), int(chunk[END_ROW])
    share, beta = float(settings[DIVERGENCE_WEIGHT]), float(settings[DIVERGENCE_BETA])
    inverse_t, blocks = float(settings[INVERSE_TEMPERATURE]), int(settings[TEACHER_BLOCKS])
    weights = self.row_blocks(weight, matrices[blocks:], matrix=0, matrices=2, D=D)
    teacher_weights = self.row_blocks(matrices[0], matrices[1:blocks], matrix=0, matrices=1, D=teacher_D)
    x_CD = x_BSD.view(-1, D)[first:end]
    targets_C1 = targets_BS.view(-1, 1)[first:end]
    ignored_C1 = targets_C1 == int(chunk[IGNORE_INDEX])

    logits = self.chunk_logits(x_CD, weights, 1.0, is_bf16)
    teacher_logits = self.chunk_logits(teacher_x.view(-1, teacher_D)[first:end], teacher_weights, 1.0, is_bf16)
    V = min(logits.size(1), teacher_logits.size(1))
    pieces, teacher_pieces = logits.chunk(DIVERGENCE_PIECES), teacher_logits.chunk(DIVERGENCE_PIECES)
    targets = targets_C1.masked_fill(ignored_C1, 0).chunk(DIVERGENCE_PIECES)
    cross_entropies: List[Tensor] = []
    divergences: List[Tensor] = []
    for i in range(len(pieces)):
        piece = pieces[i]
        value, gradient = self.divergence(piece[:, :V] * inverse_t, teacher_pieces[i][:, :V] * inverse_t, beta)
        nll, _ = self.cross_entropy_(piece, targets[i], smoothing=0.0)
        cross_entropies.append(nll)
        divergences.append(value)
        # The piece holds the student's softmax, and becomes the gradient in place.
        piece.scatter_add_(1, targets[i], torch.full_like(nll, -1.0)).mul_(1.0 - share)
        piece[:, :V].add_(gradient, alpha=share * inverse_t)
    cross_entropy_sum.add_(torch.cat(cross_entropies).masked_fill(ignored_C1, 0.0).to(torch.float64).sum())
    divergence_sum.add_(torch.cat(divergences).masked_fill(ignored_C1, 0.0).to(torch.float64).sum())

    if dx_ND.numel() != 0:
        grads = self.row_blocks(weight_grad, matrices[blocks:], matrix=1, matrices=2, D=D)
        factor, mask_C1 = float(settings[LOSS_GRADIENT]), (~ignored_C1).float()
        dx = self.chunk_logits_backward(logits, x_CD * mask_C1, weights, grads, factor, chunk[ACCUMULATES], is_bf16)
        dx_ND[first:end].copy_(dx).mul_(mask_C1 * factor)
    return divergence_sum


# Adds the probability of the teacher's end tokens to that of the student's end token, in place. They keep the lowest
# logit of their row, because the reverse KL of a probability of zero is infinite.
def move_ends_(self, teacher_CV: Tensor, settings: Tensor) -> Tensor:
    lowest_C = teacher_CV.amin(-1)
    end_C = teacher_CV.select(1, int(settings[STUDENT_END]))
    for i in range(STUDENT_END + 1, settings.size(0)):
        moved_C = teacher_CV.select(1, int(settings[i]))
        end_C.copy_(torch.logaddexp(end_C, moved_C))
        moved_C.copy_(lowest_C)
    return teacher_CV


# Returns the log-odds of a token, and sets its logit to -inf.
def take_log_odds_(self, logits_CV: Tensor, token: int) -> Tensor:
    logit_C1 = logits_CV.narrow(1, token, 1).clone()
    logits_CV.narrow(1, token, 1).fill_(-math.inf)
    return logit_C1 - logits_CV.logsumexp([1], keepdim=True)


# The divergence after move_ends_, plus beta times the forward KL of the choice between ending and continuing. Without
# that term, the gradient of the end token is proportional to q if beta > 0, so a student that never ends cannot learn to.
# Overwrites both logits.
def divergence_with_ends_(
    self, student_CV: Tensor, teacher_CV: Tensor, beta: float, settings: Tensor
) -> Tuple[Tensor, Tensor]:
    value, gradient = self.divergence(student_CV, self.move_ends_(teacher_CV, settings), beta)
    if beta == 0.0:
        return value, gradient
    end = int(settings[STUDENT_END])
    student_odds, teacher_odds = self.take_log_odds_(student_CV, end), self.take_log_odds_(teacher_CV, end)
    zeros, p = torch.zeros_like(value), teacher_odds.sigmoid()
    choice = torch.logaddexp(zeros, student_odds) - torch.logaddexp(zeros, teacher_odds)
    choice.add_(p * (teacher_odds - student_odds))
    odds_gradient = (student_odds.sigmoid() - p) * beta
    gradient.sub_(student_CV.softmax(-1).mul_(odds_gradient))
    gradient.narrow(1, end, 1).add_(odds_gradient)
    return value + choice * beta, gradient


# head_distill with divergence_with_ends_. It is a kernel of its own, because the fingerprints of stored runs name the
# text of head_distill.
def head_distill_ends(
    self,
    x_BSD: Tensor,
    weight: Tensor,
    targets_BS: Tensor,
    dx_ND: Tensor,
    weight_grad: Tensor,
    teacher_x: Tensor,
    cross_entropy_sum: Tensor,
    divergence_sum: Tensor,
    chunk: Tensor,
    settings: Tensor,
    is_bf16: Tensor,
    matrices: List[Tensor],
) -> Tensor:
    D, teacher_D = x_BSD.size(-1), teacher_x.size(-1)
    first, end = int(chunk[FIRST_ROW]), int(chunk[END_ROW])
    share, beta = float(settings[DIVERGENCE_WEIGHT]), float(settings[DIVERGENCE_BETA])
    inverse_t, blocks = float(settings[INVERSE_TEMPERATURE]), int(settings[TEACHER_BLOCKS])
    weights = self.row_blocks(weight, matrices[blocks:], matrix=0, matrices=2, D=D)
    teacher_weights = self.row_blocks(matrices[0], matrices[1:blocks], matrix=0, matrices=1, D=teacher_D)
    x_CD = x_BSD.view(-1, D)[first:end]
    targets_C1 = targets_BS.view(-1, 1)[first:end]
    ignored_C1 = targets_C1 == int(chunk[IGNORE_INDEX])

    logits = self.chunk_logits(x_CD, weights, 1.0, is_bf16)
    teacher_logits = self.chunk_logits(teacher_x.view(-1, teacher_D)[first:end], teacher_weights, 1.0, is_bf16)
    V = min(logits.size(1), teacher_logits.size(1))
    pieces, teacher_pieces = logits.chunk(DIVERGENCE_PIECES), teacher_logits.chunk(DIVERGENCE_PIECES)
    targets = targets_C1.masked_fill(ignored_C1, 0).chunk(DIVERGENCE_PIECES)
    cross_entropies: List[Tensor] = []
    divergences: List[Tensor] = []
    for i in range(len(pieces)):
        piece = pieces[i]
        value, gradient = self.divergence_with_ends_(
            piece[:, :V] * inverse_t, teacher_pieces[i][:, :V] * inverse_t, beta, settings
        )
        nll, _ = self.cross_entropy_(piece, targets[i], smoothing=0.0)
        cross_entropies.append(nll)
        divergences.append(value)
        # The piece holds the student's softmax, and becomes the gradient in place.
        piece.scatter_add_(1, targets[i], torch.full_like(nll, -1.0)).mul_(1.0 - share)
        piece[:, :V].add_(gradient, alpha=share * inverse_t)
    cross_entropy_sum.add_(torch.cat(cross_entropies).masked_fill(ignored_C1, 0.0).to(torch.float64).sum())
    divergence_sum.add_(torch.cat(divergences).masked_fill(ignored_C1, 0.0).to(torch.float64).sum())

    if dx_ND.numel() != 0:
        grads = self.row_blocks(weight_grad, matrices[blocks:], matrix=1, matrices=2, D=D)
        factor, mask_C1 = float(settings[LOSS_GRADIENT]), (~ignored_C1).float()
        dx = self.chunk_logits_backward(logits, x_CD * mask_C1, weights, grads, factor, chunk[ACCUMULATES], is_bf16)
        dx_ND[first:end].copy_(dx).mul_(mask_C1 * factor)
    return divergence_sum
