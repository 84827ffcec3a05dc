# Muon, as in torch.optim.Muon. Shapes: N matrices of R rows and C columns, and S = min(R, C).

# Updates the momentum of a flat range, and returns the direction to orthogonalize.
# settings = [momentum, 1 for Nesterov, clip coefficient]. The reduced gradient is not modified.
def muon_direction(self: __torch__.Kernels, gradient: Tensor, momentum: Tensor, settings: Tensor) -> Tensor:
  mu = float(settings[0])
  g = torch.mul(gradient, float(settings[2]))
  m = torch.lerp_(momentum, g, 1. - mu)
  if float(settings[1]) == 1.:
    direction = torch.lerp_(g, m, mu)
  else:
    direction = torch.copy_(g, m)
  return direction

# Returns the smaller of X X^T and X^T X.
def muon_gram(self: __torch__.Kernels, x_NRC: Tensor) -> Tensor:
  if torch.size(x_NRC, 1) > torch.size(x_NRC, 2):
    gram_NSS = torch.bmm(torch.transpose(x_NRC, 1, 2), x_NRC)
  else:
    gram_NSS = torch.bmm(x_NRC, torch.transpose(x_NRC, 1, 2))
  return gram_NSS

# One Newton-Schulz iteration: X = a X + (b A + c A A) X, where A is the Gram matrix.
def muon_iteration(self: __torch__.Kernels, x_NRC: Tensor) -> Tensor:
  gram_NSS = (self).muon_gram(x_NRC, )
  terms_NSS = torch.baddbmm(gram_NSS, gram_NSS, gram_NSS, beta=-4.775, alpha=2.0315)
  if torch.size(x_NRC, 1) > torch.size(x_NRC, 2):
    y_NRC = torch.baddbmm(x_NRC, x_NRC, terms_NSS, beta=3.4445, alpha=1.)
  else:
    y_NRC = torch.baddbmm(x_NRC, terms_NSS, x_NRC, beta=3.4445, alpha=1.)
  return y_NRC

# Returns P = a I + b A + c A A, by which an iteration multiplies X.
def muon_factor(self: __torch__.Kernels, gram_NSS: Tensor) -> Tensor:
  factor_NSS = torch.baddbmm(gram_NSS, gram_NSS, gram_NSS, beta=-4.775, alpha=2.0315)
  torch.add_(torch.diagonal(factor_NSS, 0, 1, 2), 3.4445)
  return factor_NSS

# Several iterations with only two products of the size of X. The Gram matrix of P X is P A P.
def muon_gram_iterations(self: __torch__.Kernels, x_NRC: Tensor, count: int) -> Tensor:
  gram_NSS = (self).muon_gram(x_NRC, )
  factor_NSS = (self).muon_factor(gram_NSS, )
  product_NSS = factor_NSS
  for i in range(count - 1):
    gram_NSS = torch.bmm(torch.bmm(factor_NSS, gram_NSS), factor_NSS)
    factor_NSS = (self).muon_factor(gram_NSS, )
    product_NSS = torch.bmm(factor_NSS, product_NSS)
  if torch.size(x_NRC, 1) > torch.size(x_NRC, 2):
    y_NRC = torch.bmm(x_NRC, torch.transpose(product_NSS, 1, 2))
  else:
    y_NRC = torch.bmm(product_NSS, x_NRC)
  return y_NRC

# Orthogonalizes each matrix of the concatenated pieces, which it may overwrite, on the device of `like`.
# Returns a flat fp32 tensor on the device of the pieces. settings = [R, C, iterations, 1 for bf16].
def muon_orthogonalize(self: __torch__.Kernels, like: Tensor, settings: Tensor, pieces: List[Tensor]) -> Tensor:
  rows = int(settings[0])
  columns = int(settings[1])
  remaining = int(settings[2])
  flat = pieces[0]
  if torch.len(pieces) > 1:
    flat = torch.cat(pieces)
  x_NRC = torch.view(torch.to(flat, ops.prim.device(like), 6), [-1, rows, columns])
  x_NRC = torch.div_(x_NRC, torch.clamp_min(torch.linalg_vector_norm(x_NRC, 2, [1, 2], True), 1e-07))
  if int(settings[3]) == 1:
    x_NRC = torch.to(x_NRC, 15)
  # Gram iterations need fewer operations if one side is over 1.5 times the other. Each one magnifies the rounding
  # error of the Gram matrix up to 12 times, so a CPU's fp32 products allow five in a row.
  if not ops.prim.is_cuda(like) and (2 * rows > 3 * columns or 2 * columns > 3 * rows):
    count = ops.prim.min(remaining, 5)
    x_NRC = (self).muon_gram_iterations(x_NRC, count, )
    remaining = remaining - count
  for i in range(remaining):
    x_NRC = (self).muon_iteration(x_NRC, )
  return torch.to(torch.reshape(x_NRC, [-1]), ops.prim.device(flat), 6)

# Decays a flat range of weights and subtracts its part of the update.
# settings = [decay factor, adjusted learning rate, index of the range's first element in the update].
def muon_update(self: __torch__.Kernels, weight: Tensor, update: Tensor, settings: Tensor) -> Tensor:
  part = torch.narrow(update, 0, int(settings[2]), torch.numel(weight))
  return torch.sub_(torch.mul_(weight, float(settings[0])), part, alpha=float(settings[1]))
