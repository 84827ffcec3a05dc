// The fused kernels. Each is an operator of libtorch with the same name and arguments, such as torch.ops.steel.rope.
// operators.ts calls them. device.cu has their types and rules. dx is the gradient of x.
// An output may be the same view as an input, because a thread reads each of its elements before it writes that one.

// sum = a + b. Without b, this converts a to the type of sum.
ROW_KERNEL add(Out sum, In a, In b) {
    const Place first = row_place(sum);
    if (first.outer >= sum.outer) return;
    for (Place at = first; at.column < sum.columns; at.column += WARP_COLUMNS) {
        Quad x = load(a, at);
        const Quad y = load(b, at);
        EACH(k) x.values[k] += y.values[k];
        store(sum, at, x);
    }
}

// ---- Norms. Both kinds compute y = h rstd weight:
//   RMSNorm:      rstd = 1 / sqrt(mean(h^2) + eps)
//   `to_unit`:    rstd = 1 / sqrt(sum((h weight)^2) + eps), so that y has the length 1. This equals an RMSNorm that is
//                 followed by an L2 normalization.

// Computes h = residual + branch and its norm. branch and h may be absent. The second loop finds its row in the cache.
ROW_KERNEL norm_forward(Out y, Out h, RowOut rstd, In residual, In branch, In weight, float eps, bool to_unit) {
    const Place first = row_place(y);
    if (first.outer >= y.outer) return;
    float squares = 0.0f;
    for (Place at = first; at.column < y.columns; at.column += WARP_COLUMNS) {
        const Quad a = load(residual, at), b = load(branch, at), w = load(weight, at);
        EACH(k) {
            const float x = (a.values[k] + b.values[k]) * (to_unit ? w.values[k] : 1.0f);
            squares = fmaf(x, x, squares);
        }
    }
    const float scale = 1.0f / sqrtf(warp_sum(squares) / (to_unit ? 1.0f : (float) y.columns) + eps);
    store_row_value(rstd, first, scale);
    for (Place at = first; at.column < y.columns; at.column += WARP_COLUMNS) {
        const Quad a = load(residual, at), b = load(branch, at), w = load(weight, at);
        Quad sum, normed;
        EACH(k) {
            sum.values[k] = a.values[k] + b.values[k];
            normed.values[k] = sum.values[k] * scale * w.values[k];
        }
        store(h, at, sum);
        store(y, at, normed);
    }
}

// Computes the y of norm_forward again, for a backward pass.
ROW_KERNEL norm_output(Out y, In h, RowIn rstd, In weight) {
    const Place first = row_place(y);
    if (first.outer >= y.outer) return;
    const float scale = load_row_value(rstd, first);
    for (Place at = first; at.column < y.columns; at.column += WARP_COLUMNS) {
        Quad x = load(h, at);
        const Quad w = load(weight, at);
        EACH(k) x.values[k] = x.values[k] * scale * w.values[k];
        store(y, at, x);
    }
}

// Computes dh, plus the gradient that bypasses the norm. `along` is the part of dy that points along y, and that the norm
// therefore removes: sum(dy y), which an RMSNorm also divides by the number of columns.
// dh_copy gets the same values, usually in bf16. dh_copy, along and d_residual may be absent.
ROW_KERNEL norm_backward(
    Out dh, Out dh_copy, RowOut along, In dy, In h, RowIn rstd, In weight, In d_residual, bool to_unit) {
    const Place first = row_place(dh);
    if (first.outer >= dh.outer) return;
    const float scale = load_row_value(rstd, first);
    float dot = 0.0f;
    for (Place at = first; at.column < dh.columns; at.column += WARP_COLUMNS) {
        const Quad d = load(dy, at), x = load(h, at), w = load(weight, at);
        EACH(k) dot = fmaf(d.values[k], x.values[k] * scale * w.values[k], dot);
    }
    dot = warp_sum(dot) / (to_unit ? 1.0f : (float) dh.columns);
    store_row_value(along, first, dot);
    for (Place at = first; at.column < dh.columns; at.column += WARP_COLUMNS) {
        const Quad d = load(dy, at), x = load(h, at), w = load(weight, at);
        Quad sum = load(d_residual, at);
        EACH(k) {
            const float removed = dot * (x.values[k] * scale) * (to_unit ? w.values[k] * w.values[k] : 1.0f);
            sum.values[k] += (d.values[k] * w.values[k] - removed) * scale;
        }
        store(dh, at, sum);
        store(dh_copy, at, sum);
    }
}

// Computes partial sums of the weight's gradient. Row i of `sums` covers `rows` values of the outer dimension of h.
// `along` is that of norm_backward if the norm is `to_unit`, and absent for an RMSNorm.
QUAD_KERNEL norm_weight_sums(Out sums, In dy, In h, RowIn rstd, In weight, RowIn along, long rows) {
    const Place out = quad_place(sums);
    if (out.outer >= sums.outer) return;
    const Quad w = load(weight, out);
    const long end = (out.outer + 1) * rows < h.outer ? (out.outer + 1) * rows : h.outer;
    Quad sum = {};
    for (Place at = {out.outer * rows, out.inner, out.column}; at.outer < end; at.outer++) {
        const Quad d = load(dy, at), x = load(h, at);
        const float scale = load_row_value(rstd, at), dot = load_row_value(along, at);
        EACH(k) {
            const float normed = x.values[k] * scale;
            sum.values[k] = fmaf(d.values[k] - dot * normed * w.values[k], normed, sum.values[k]);
        }
    }
    store(sums, out, sum);
}

// ---- RoPE

// (y1, y2) = (x1 cos - sign x2 sin, x2 cos + sign x1 sin), for the halves of each head: [tokens, heads, head size / 2].
// The sign -1 gives the backward pass. cos and sin have one row for each position, and repeat for each sequence.
QUAD_KERNEL rope(Out y1, Out y2, In x1, In x2, In cos, In sin, float sign) {
    const Place at = quad_place(y1);
    if (at.outer >= y1.outer) return;
    const Place position = {at.outer % cos.outer, 0, at.column};
    const Quad a = load(x1, at), b = load(x2, at), c = load(cos, position), s = load(sin, position);
    Quad first, second;
    EACH(k) {
        first.values[k] = a.values[k] * c.values[k] - sign * b.values[k] * s.values[k];
        second.values[k] = b.values[k] * c.values[k] + sign * a.values[k] * s.values[k];
    }
    store(y1, at, first);
    store(y2, at, second);
}

// ---- SwiGLU: z = silu(gate) up, with silu(gate) = gate sigmoid(gate)

ROW_KERNEL swiglu(Out z, In gate, In up) {
    const Place first = row_place(z);
    if (first.outer >= z.outer) return;
    for (Place at = first; at.column < z.columns; at.column += WARP_COLUMNS) {
        const Quad g = load(gate, at);
        Quad x = load(up, at);
        EACH(k) x.values[k] *= g.values[k] * sigmoid(g.values[k]);
        store(z, at, x);
    }
}

// Also computes z again, which may be absent.
ROW_KERNEL swiglu_backward(Out dgate, Out dup, Out z, In dz, In gate, In up) {
    const Place first = row_place(dgate);
    if (first.outer >= dgate.outer) return;
    for (Place at = first; at.column < dgate.columns; at.column += WARP_COLUMNS) {
        const Quad d = load(dz, at), g = load(gate, at), u = load(up, at);
        Quad of_gate, of_up, product;
        EACH(k) {
            const float s = sigmoid(g.values[k]);
            const float silu = g.values[k] * s;
            of_gate.values[k] = d.values[k] * u.values[k] * (s + silu * (1.0f - s));
            of_up.values[k] = d.values[k] * silu;
            product.values[k] = u.values[k] * silu;
        }
        store(dgate, at, of_gate);
        store(dup, at, of_up);
        store(z, at, product);
    }
}

// ---- Cross-entropy. With x = scale logit, a token's probability is p = exp(x - peak - log_sum).
// A row is too long for the cache, so each of the two kernels reads it once. They load four quads at a time, because a
// chunk of rows has too few warps to keep the memory busy otherwise.

// -2^100, whose exponential is 0 after any subtraction.
const float NO_LOGIT = -1.2676506e30f;

// Running sums over logits: sum = sum(exp(x - peak)) and moment = sum(exp(x - peak) (x - peak)).
struct SoftmaxSums {
    float peak, sum, moment;
};

DEVICE SoftmaxSums with_peak(SoftmaxSums sums, float peak) {
    const float fall = sums.peak - peak;
    const float factor = exponential(fall);
    return {peak, sums.sum * factor, fmaf(sums.sum, fall, sums.moment) * factor};
}

ROW_KERNEL softmax_sums(In logits, RowOut peak, RowOut log_sum, RowOut entropy, float scale) {
    const Place first = row_place(logits);
    if (first.outer >= logits.outer) return;
    SoftmaxSums lane = {NO_LOGIT, 0.0f, 0.0f};
    for (Place at = first; at.column < logits.columns; at.column += 4 * WARP_COLUMNS) {
        Quad x[4];
        EACH(q) x[q] = load(logits, shifted(at, q * WARP_COLUMNS), NO_LOGIT);
        float largest = lane.peak;
        EACH(q) EACH(k) largest = larger(x[q].values[k] * scale, largest);
        lane = with_peak(lane, largest);
        // Short sums first, which keeps the rounding error of a long row small.
        float sum = 0.0f, moment = 0.0f;
        EACH(q) EACH(k) {
            const float below = x[q].values[k] * scale - largest;
            const float e = exponential(below);
            sum += e;
            moment = fmaf(e, below, moment);
        }
        lane.sum += sum;
        lane.moment += moment;
    }
    lane = with_peak(lane, warp_max(lane.peak));
    const float sum = warp_sum(lane.sum), moment = warp_sum(lane.moment);
    store_row_value(peak, first, lane.peak);
    store_row_value(log_sum, first, logarithm(sum));
    store_row_value(entropy, first, logarithm(sum) - moment / sum);
}

// Computes dx = p (of_p + of_p_log_p log p) - of_target q, where q is the target's one-hot row with label smoothing.
// Token ids are fp32 values. of_p_log_p may be absent.
ROW_KERNEL softmax_gradient(
    Out dx, In logits, RowIn peak, RowIn log_sum, RowIn targets, RowIn of_p, RowIn of_p_log_p, RowIn of_target,
    float scale, float smoothing) {
    const Place first = row_place(dx);
    if (first.outer >= dx.outer) return;
    const float largest = load_row_value(peak, first), log_total = load_row_value(log_sum, first);
    const float a = load_row_value(of_p, first), b = load_row_value(of_p_log_p, first);
    const float elsewhere = load_row_value(of_target, first) * (smoothing / (float) dx.columns);
    const float at_target = load_row_value(of_target, first) * (1.0f - smoothing) + elsewhere;
    const int target = (int) load_row_value(targets, first);
    for (Place at = first; at.column < dx.columns; at.column += 4 * WARP_COLUMNS) {
        Quad x[4];
        EACH(q) x[q] = load(logits, shifted(at, q * WARP_COLUMNS));
        EACH(q) {
            const Place here = shifted(at, q * WARP_COLUMNS);
            EACH(k) {
                const float log_p = x[q].values[k] * scale - largest - log_total;
                const float subtracted = here.column + k == target ? at_target : elsewhere;
                x[q].values[k] = fmaf(exponential(log_p), fmaf(b, log_p, a), -subtracted);
            }
            store(dx, here, x[q]);
        }
    }
}
