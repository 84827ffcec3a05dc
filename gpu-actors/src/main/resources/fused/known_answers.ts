# Calls every operator of kernels.cu on given numbers. libtorch only converts and copies here, so the bits of the results
# are the same on every device that works.


# `numbers` is [5, rows, heads, columns]. Returns the results in the order of KnownAnswers.RESULTS, as fp32.
def known_answers(self, numbers: Tensor, eps: Tensor, is_bf16: Tensor) -> List[Tensor]:
    dtype = torch.bfloat16 if int(is_bf16) == 1 else torch.float32
    h, d_residual, factors = numbers[0], numbers[1], numbers[2]
    x, dy = numbers[3].to(dtype), numbers[4].to(dtype)
    weight = factors[0][0]
    D = h.size(-1)
    results = [self.add_residual(h, x), self.operand_rows(h, dtype)]

    for kind in range(2):
        h1, y, rstd = self.add_and_normalize(h, x, weight, eps, kind == 1, dtype)
        dh, dh_copy, along = torch.empty_like(h), torch.empty_like(x), torch.empty_like(rstd)
        torch.ops.steel.norm_backward(dh, dh_copy, along, dy, h1, rstd, weight, d_residual, kind == 1)
        sums = torch.empty_like(h[: (h.size(0) + 2) // 3])
        torch.ops.steel.norm_weight_sums(sums, dy, h1, rstd, weight, along if kind == 1 else self.absent(h), 3)
        results += [h1, y, rstd, self.normalize_again(h1, rstd, weight, dtype), dh, dh_copy, sums]

    heads = x[:, :, : D // 2 * 2]
    cos, sin = factors.view(-1, D)[:5][:, : heads.size(2)], d_residual.view(-1, D)[:5][:, : heads.size(2)]
    results.append(self.rotate(self.new_like(heads, dtype), heads, cos, sin, -1.0))
    gate_up = torch.cat([x, dy], dim=2).view(-1, 2 * D)
    z = d_residual.to(dtype, non_blocking=False, copy=True).view(-1, D)
    results += [self.swiglu(gate_up), self.swiglu_backward(z, gate_up, z), z]

    logits = x.view(-1, D)
    peak, log_sum, entropy = self.softmax_sums(logits, 0.75)
    targets = (torch.arange(logits.size(0)) * 157 % D).float().unsqueeze(1).to(x.device, torch.float32)
    of_p, of_p_log_p, of_target = factors.view(-1, D)[:, 0:3].chunk(3, dim=1)
    torch.ops.steel.softmax_gradient(logits, logits, peak, log_sum, targets, of_p, of_p_log_p, of_target, 0.75, 0.125)
    results += [peak, log_sum, entropy, logits]
    return [result.float() for result in results]
