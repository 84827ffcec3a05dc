# The results of known_answers.ts, from libtorch's CPU operators and autograd in fp64.


def gradient_of(self, total: Tensor, x: Tensor) -> Tensor:
    found = torch.autograd.grad([total], [x], None, True)[0]
    assert found is not None
    return found


def rounded(self, x: Tensor, is_bf16: Tensor) -> Tensor:
    return (x.to(torch.bfloat16) if int(is_bf16) == 1 else x).to(torch.float64)


def known_answers(self, numbers: Tensor, eps: Tensor, is_bf16: Tensor) -> List[Tensor]:
    h, d_residual, factors, _, _ = numbers.to(torch.float64).unbind(0)
    x, dy = self.rounded(numbers[3], is_bf16), self.rounded(numbers[4], is_bf16)
    rows, heads, D = h.size()
    results = [h + x, h]

    for kind in range(2):
        h1 = self.leaf((h + x).float().to(torch.float64))
        # Each row has its own copy of the weight, so that autograd gives each row's share of the gradient.
        weight = self.leaf(factors[0][0].repeat(rows, heads, 1))
        y = torch.rms_norm(h1, [D], None, float(eps)) * weight
        rstd = torch.rsqrt(h1.square().mean(-1, keepdim=True) + float(eps))
        if kind == 1:
            length = torch.linalg.vector_norm(y, 2, dim=[-1], keepdim=True).clamp_min(1e-12)
            y, rstd = y / length, rstd / length
        dh = self.gradient_of((y * dy).sum(), h1) + d_residual
        sums = torch.stack([part.sum(0) for part in self.gradient_of((y * dy).sum(), weight).split(3)])
        results += [h1, y, rstd, y, dh, dh, sums]

    # The rotation of transformers, by the negative angle. The tables have five positions.
    half = D // 2
    first, second = x[:, :, :half], x[:, :, half : 2 * half]
    cos, sin = factors.view(-1, 1, D)[:5][:, :, :half], -d_residual.view(-1, 1, D)[:5][:, :, :half]
    positions = torch.arange(rows) % cos.size(0)
    cos, sin = cos.index_select(0, positions), sin.index_select(0, positions)
    results.append(torch.cat([first * cos - second * sin, second * cos + first * sin], dim=2))

    gate_up = self.leaf(torch.cat([x, dy], dim=2))
    z = F.silu(gate_up[:, :, :D]) * gate_up[:, :, D:]
    results += [z, self.gradient_of((z * self.rounded(numbers[1], is_bf16)).sum(), gate_up), z]

    scaled = self.leaf(x.view(-1, D) * 0.75)
    log_p = scaled.log_softmax(-1)
    peak = scaled.amax(-1, keepdim=True)
    entropy = -(log_p.exp() * log_p).sum(-1, keepdim=True)
    # These weights of the cross-entropy, the entropy and the log-sum-exp give the kernel's three factors.
    of_p, of_p_log_p, of_target = factors.view(-1, D)[:, 0:3].chunk(3, dim=1)
    targets = torch.arange(scaled.size(0)) * 157 % D
    cross_entropy = torch.cross_entropy_loss(scaled, targets, None, 0, -100, 0.125).unsqueeze(1)
    of_lse = (of_p - of_target - of_p_log_p * entropy).detach()
    lse = scaled.logsumexp([-1], keepdim=True)
    dx = self.gradient_of((of_target * cross_entropy - of_p_log_p * entropy + of_lse * lse).sum(), scaled)
    results += [peak, lse - peak, entropy, dx]
    return [result.detach().float() for result in results]
