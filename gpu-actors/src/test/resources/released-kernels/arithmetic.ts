# Matmuls in the dtype of the weights, and RMSNorm. N rows, O output features, K input features, D hidden size.
# Dtypes are ScalarType codes: 3 int32, 4 int64, 6 fp32, 7 fp64, 11 bool, 15 bf16.
# A CPU without bf16 instructions is several times faster if it upcasts bf16 operands to fp32 and rounds the result. That is
# equivalent to a bf16 matmul with fp32 accumulation.

def widened(self: __torch__.Kernels, x: Tensor, dims: List[int]) -> bool:
  return ops.prim.dtype(x) == 15 and (self).widens(dims, )

# Returns x w^T + bias. x may have any number of leading dimensions. Differentiable.
def linear(self: __torch__.Kernels, x: Tensor, w_OK: Tensor, bias: Optional[Tensor], dims: List[int]) -> Tensor:
  if (self).widened(x, dims, ):
    b = bias
    if bias is not None:
      b = torch.to(bias, 6)
    r = torch.to(torch.linear(torch.to(x, 6), torch.to(w_OK, 6), b), 15)
  else:
    r = torch.linear(x, w_OK, bias)
  return r

# Returns a @ b, with batched or broadcast leading dimensions. Differentiable.
def matmul(self: __torch__.Kernels, a: Tensor, b: Tensor, dims: List[int]) -> Tensor:
  if (self).widened(a, dims, ):
    r = torch.to(torch.matmul(torch.to(a, 6), torch.to(b, 6)), 15)
  else:
    r = torch.matmul(a, b)
  return r

# Returns h + x w^T + bias. The residual h is fp32.
def add_linear(self: __torch__.Kernels, h_BSD: Tensor, x: Tensor, w_DK: Tensor, bias: Optional[Tensor], dims: List[int]) -> Tensor:
  D = torch.size(w_DK, 0)
  if ops.prim.dtype(x) == 6:
    K = torch.size(w_DK, 1)
    r = torch.view_as(torch.addmm(torch.view(h_BSD, [-1, D]), torch.view(x, [-1, K]), torch.t(w_DK)), h_BSD)
    if bias is not None:
      torch.add_(r, bias)
  else:
    r = torch.add(h_BSD, torch.view_as((self).linear(x, w_DK, bias, dims, ), h_BSD))
  return r

# Returns g @ w, the input gradient of a linear layer.
def product_back(self: __torch__.Kernels, g_NO: Tensor, w_OK: Tensor, dims: List[int]) -> Tensor:
  if (self).widened(g_NO, dims, ):
    r = torch.to(torch.mm(torch.to(g_NO, 6), torch.to(w_OK, 6)), 15)
  else:
    r = torch.mm(g_NO, w_OK)
  return r

# Accumulates the weight gradient of a linear layer in fp32: sum = mode * sum + g^T x.
def add_product(self: __torch__.Kernels, sum_OK: Tensor, g_NO: Tensor, x_NK: Tensor, mode: Tensor, dims: List[int]) -> Tensor:
  if ops.prim.dtype(g_NO) == 6 or (self).widened(g_NO, dims, ):
    r = torch.addmm_(sum_OK, torch.t(torch.to(g_NO, 6)), torch.to(x_NK, 6), beta=int(mode), alpha=1)
  else:
    r = (self).store(sum_OK, torch.mm(torch.t(g_NO), x_NK), mode, )
  return r

# Accumulates the bias gradient in fp32: sum = mode * sum + g.sum(0). Does nothing if the model has no such bias.
def add_bias_gradient(self: __torch__.Kernels, sum_O: Tensor, g_NO: Tensor, mode: Tensor) -> Tensor:
  if torch.numel(sum_O) != 0:
    stored = (self).store(sum_O, torch.sum(g_NO, [0], False, dtype=6), mode, )
  return sum_O

# Runs one matmul to measure peak FLOP/s. Copying one element to the CPU synchronizes with the GPU.
def square_and_wait(self: __torch__.Kernels, x_NN: Tensor) -> Tensor:
  return torch.cpu(torch.mm(x_NN, x_NN)[0][0])

# Returns 1 / sqrt(mean(h^2) + eps) over the last dimension: [.., D] -> [.., 1].
def reciprocal_rms(self: __torch__.Kernels, h: Tensor, eps: Tensor) -> Tensor:
  n = torch.linalg_vector_norm(h, 2, [-1], True)
  return torch.rsqrt(torch.add(torch.div(torch.mul(n, n), torch.size(h, -1)), float(eps)))

def normed(self: __torch__.Kernels, h: Tensor, r: Tensor, gain: Tensor) -> Tensor:
  return torch.mul_(torch.mul(h, r), gain)

# RMSNorm backward. Returns the gradient of h plus the residual gradient skip:
# gain dx r - h r^3 / D sum(dx h gain) + skip.
# Overwrites dx. Accumulates the gradient of gain in sum_gain, which is empty if gain is frozen.
def norm_backward(self: __torch__.Kernels, dx: Tensor, h: Tensor, r: Tensor, gain: Tensor, sum_gain: Tensor, skip: Tensor, mode: Tensor) -> Tensor:
  D = torch.size(h, -1)
  t_ND = torch.view(torch.mul(dx, h), [-1, D])
  s = torch.view_as(torch.mv(t_ND, gain), r)
  if torch.numel(sum_gain) != 0:
    torch.addmv_(sum_gain, torch.t(t_ND), torch.view(r, [-1]), beta=int(mode), alpha=1)
  k = torch.mul(torch.mul(torch.mul(torch.mul(r, r), r), s), -1. / D)
  torch.mul_(torch.mul_(dx, gain), r)
  return torch.add_(torch.addcmul_(dx, h, k), skip)
