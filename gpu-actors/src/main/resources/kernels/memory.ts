# Views, accumulation and copies. Copies work between any two devices.


# Returns an autograd leaf that shares the storage of x.
def leaf(self, x: Tensor) -> Tensor:
    return x.detach().requires_grad_(True)


# Reinterprets 16-bit words as bf16 without copying. TorchScript does not resolve view(dtype).
def words_as_bf16(self, x: Tensor) -> Tensor:
    return torch.empty([0], dtype=torch.bfloat16).set_(x)


# Returns a new copy of x on the device of `like`.
def copy_like(self, x: Tensor, like: Tensor) -> Tensor:
    return x.to(like.device, x.dtype, non_blocking=False, copy=True)


def narrow(self, x: Tensor) -> Tensor:
    return x.to(torch.bfloat16)


# Overwrites the destination if `accumulate` is 0, and otherwise adds to it. None counts as zero.
def store_grad(self, destination: Tensor, grad: Optional[Tensor], accumulate: Tensor) -> Tensor:
    if grad is None:
        if int(accumulate) == 0:
            destination.zero_()
    else:
        reshaped = grad.view_as(destination)
        if int(accumulate) == 0:
            destination.copy_(reshaped)
        else:
            destination.add_(reshaped)
    return destination


def added(self, a: Tensor, b: Tensor) -> Tensor:
    return a.detach() + b.detach()


def add_into(self, destination: Tensor, source: Tensor) -> Tensor:
    return destination.add_(source)


# Multiplies in place by a tensor with one number.
def scale_in_place(self, x: Tensor, factor: Tensor) -> Tensor:
    return x.mul_(float(factor))


# Copies elementwise. Conversion to a narrower dtype rounds to nearest, ties to even.
def copy_into(self, destination: Tensor, x: Tensor) -> Tensor:
    return destination.copy_(x)


# Returns the name of the vector instruction set that libtorch uses on this CPU, as character codes.
def cpu_capability(self) -> Tensor:
    name = torch._get_cpu_capability()
    codes: List[int] = []
    for i in range(len(name)):
        codes.append(ord(name[i]))
    return torch.tensor(codes, dtype=torch.int64)
