# Applies one AdamW step to a range of a bucket. settings = [lr, beta1, beta2, weight decay, eps, clip coefficient].
# Clipping scales an fp32 copy of the gradient, so the reduced gradient is not modified.
def adamw(
    self, weight: Tensor, grad: Tensor, exp_avg: Tensor, exp_avg_sq: Tensor, step: Tensor, settings: Tensor
) -> Tensor:
    clip = float(settings[5])
    if clip != 1.0:
        grad = grad * clip
    no_maxima: List[Tensor] = []
    # chunk(1) makes a list that aliases the argument. TorchScript removes a call that writes only to list literals.
    torch._fused_adamw_(
        weight.chunk(1),
        grad.chunk(1),
        exp_avg.chunk(1),
        exp_avg_sq.chunk(1),
        no_maxima,
        step.chunk(1),
        lr=float(settings[0]),
        beta1=float(settings[1]),
        beta2=float(settings[2]),
        weight_decay=float(settings[3]),
        eps=float(settings[4]),
        amsgrad=False,
        maximize=False,
    )
    return weight
