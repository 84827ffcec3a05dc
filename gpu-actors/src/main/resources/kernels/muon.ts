# Muon, as in torch.optim.Muon. Shapes: N matrices of R rows and C columns, and S = min(R, C).


# Updates the momentum of a flat range, and returns the direction to orthogonalize.
# settings = [momentum, 1 for Nesterov, clip coefficient]. The reduced gradient is not modified.
def muon_direction(self, grad: Tensor, momentum: Tensor, settings: Tensor) -> Tensor:
    mu = float(settings[0])
    clipped = grad * float(settings[2])
    momentum.lerp_(clipped, 1.0 - mu)
    if float(settings[1]) == 1.0:
        return clipped.lerp_(momentum, mu)
    return clipped.copy_(momentum)


# Returns the smaller of X X^T and X^T X.
def muon_gram(self, x_NRC: Tensor) -> Tensor:
    if x_NRC.size(1) > x_NRC.size(2):
        return torch.bmm(x_NRC.transpose(1, 2), x_NRC)
    return torch.bmm(x_NRC, x_NRC.transpose(1, 2))


# One Newton-Schulz iteration: X = a X + (b A + c A A) X, where A is the Gram matrix.
def muon_iteration(self, x_NRC: Tensor) -> Tensor:
    gram_NSS = self.muon_gram(x_NRC)
    terms_NSS = torch.baddbmm(gram_NSS, gram_NSS, gram_NSS, beta=-4.775, alpha=2.0315)
    if x_NRC.size(1) > x_NRC.size(2):
        return torch.baddbmm(x_NRC, x_NRC, terms_NSS, beta=3.4445, alpha=1.0)
    return torch.baddbmm(x_NRC, terms_NSS, x_NRC, beta=3.4445, alpha=1.0)


# Returns P = a I + b A + c A A, by which an iteration multiplies X.
def muon_factor(self, gram_NSS: Tensor) -> Tensor:
    factor_NSS = torch.baddbmm(gram_NSS, gram_NSS, gram_NSS, beta=-4.775, alpha=2.0315)
    factor_NSS.diagonal(dim1=1, dim2=2).add_(3.4445)
    return factor_NSS


# Several iterations with only two products of the size of X. The Gram matrix of P X is P A P.
def muon_gram_iterations(self, x_NRC: Tensor, count: int) -> Tensor:
    gram_NSS = self.muon_gram(x_NRC)
    factor_NSS = self.muon_factor(gram_NSS)
    product_NSS = factor_NSS
    for _ in range(count - 1):
        gram_NSS = torch.bmm(torch.bmm(factor_NSS, gram_NSS), factor_NSS)
        factor_NSS = self.muon_factor(gram_NSS)
        product_NSS = torch.bmm(factor_NSS, product_NSS)
    if x_NRC.size(1) > x_NRC.size(2):
        return torch.bmm(x_NRC, product_NSS.transpose(1, 2))
    return torch.bmm(product_NSS, x_NRC)


# Orthogonalizes each matrix of the concatenated pieces, which it may overwrite, on the device of `like`.
# Returns a flat fp32 tensor on the device of the pieces. settings = [R, C, iterations, 1 for bf16].
def muon_orthogonalize(self, like: Tensor, settings: Tensor, pieces: List[Tensor]) -> Tensor:
    R, C, remaining = int(settings[0]), int(settings[1]), int(settings[2])
    flat = pieces[0]
    if len(pieces) > 1:
        flat = torch.cat(pieces)
    x_NRC = flat.to(like.device, torch.float32).view(-1, R, C)
    x_NRC = x_NRC.div_(torch.linalg.vector_norm(x_NRC, 2, dim=[1, 2], keepdim=True).clamp_min(1e-07))
    if int(settings[3]) == 1:
        x_NRC = x_NRC.to(torch.bfloat16)
    # Gram iterations need fewer operations if one side is over 1.5 times the other. Each one magnifies the rounding
    # error of the Gram matrix up to 12 times, so a CPU's fp32 products allow five in a row.
    if not like.is_cuda and (2 * R > 3 * C or 2 * C > 3 * R):
        count = min(remaining, 5)
        x_NRC = self.muon_gram_iterations(x_NRC, count)
        remaining -= count
    for _ in range(remaining):
        x_NRC = self.muon_iteration(x_NRC)
    return x_NRC.reshape(-1).to(flat.device, torch.float32)


# Decays a flat range of weights and subtracts its part of the update.
# settings = [decay factor, adjusted learning rate, index of the range's first element in the update].
def muon_update(self, weight: Tensor, update: Tensor, settings: Tensor) -> Tensor:
    part = update.narrow(0, int(settings[2]), weight.numel())
    return weight.mul_(float(settings[0])).sub_(part, alpha=float(settings[1]))
