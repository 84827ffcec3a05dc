# Runs every fused kernel on whole tensors, and reads and writes only their last 64 rows.


def allocate(self, shape: Tensor, like: Tensor) -> List[Tensor]:
    rows, columns = int(shape[0]), int(shape[1])
    matrices = [torch.empty([rows, columns], dtype=torch.bfloat16, device=like.device) for i in range(3)]
    wide = torch.empty([rows, columns], dtype=torch.float32, device=like.device)
    row_values = [torch.empty([rows, 1], dtype=torch.float32, device=like.device) for i in range(2)]
    return matrices + [wide] + row_values


def last(self, x: Tensor) -> Tensor:
    return x[-64:].to(torch.float32, non_blocking=False, copy=True)


def last_results(
    self, a: Tensor, b: Tensor, out: Tensor, wide: Tensor, first: Tensor, second: Tensor, numbers: Tensor
) -> List[Tensor]:
    columns = a.size(1)
    values = numbers.view(-1, 64, columns).to(a.device, torch.float32)
    a[-64:].copy_(values[0])
    b[-64:].copy_(values[1])
    none, weight = self.absent(a), values[2][0]
    results: List[Tensor] = []
    torch.ops.steel.add(wide, a, b)
    results.append(self.last(wide))
    torch.ops.steel.norm_forward(out, wide, first, a, b, weight, 1e-6, False)
    results.append(self.last(out))
    torch.ops.steel.norm_output(out, a, first, weight)
    results.append(self.last(out))
    torch.ops.steel.norm_backward(out, none, second, a, wide, first, weight, b, True)
    results.append(self.last(out))
    sums = wide[: a.size(0) // 2]
    torch.ops.steel.norm_weight_sums(sums, a, b, first, weight, second, 2)
    results.append(self.last(sums[-32:]))
    self.rotate(out.unsqueeze(1), a.unsqueeze(1), values[3], values[4], 1.0)
    results.append(self.last(out))
    torch.ops.steel.swiglu(out, a, b)
    results.append(self.last(out))
    torch.ops.steel.swiglu_backward(out, wide, none, a, b, a)
    results.append(self.last(out))
    torch.ops.steel.softmax_sums(a, first, second, none, 1.0)
    results.append(self.last(second))
    torch.ops.steel.softmax_gradient(out, a, first, second, none, first, none, second, 1.0, 0.1)
    results.append(self.last(out))
    return results
