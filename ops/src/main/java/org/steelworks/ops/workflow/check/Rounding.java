package org.steelworks.ops.workflow.check;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import org.steelworks.eval.inference.LanguageModel;

/**
 * How much a model's logits move when its weights are rounded. It is the measure for a server's choices, because models
 * differ widely in that. Pure, apart from {@link #measure}.
 *
 * @param shifts for some positions, by how much the margin between the two likeliest tokens has changed; ascending
 * @param meanRegret the mean regret of the model's own choices in the rounded model
 */
record Rounding(List<Double> shifts, double meanRegret) {
    /** No rounding is needed to explain a server that has chosen the model's own tokens. */
    static final Rounding NONE = new Rounding(List.of(0.0), 0);

    private static final int MAX_POSITIONS = 400;

    /** The server's rounding is another draw of the same size, and may include that of activations. */
    private static final double SAFETY_FACTOR = 3;

    /** The measured regret counts all tokens, so it needs a smaller margin than the estimate from two of them. */
    private static final double MEASURED_SAFETY_FACTOR = 2;

    private static final double LARGE_QUANTILE = 0.95;

    /** Orders of summation in fp32 change a logit by far less. */
    static final double NEGLIGIBLE = 0.01;

    /**
     * Returns the bits of the simulated rounding. They are fewer than the server's, because its mean includes scales and
     * tensors that it keeps in a wider type.
     */
    static int simulatedBits(OptionalDouble serverBits) {
        double bits = serverBits.orElse(4.5);
        return bits >= 15 ? 8 : bits >= 8 ? 6 : bits >= 5.9 ? 5 : bits >= 4 ? 4 : 3;
    }

    /** Follows traces through a model with rounded weights. */
    static Rounding measure(LanguageModel rounded, List<Trace> traces) {
        List<Double> shifts = new ArrayList<>(List.of(0.0));
        DoubleSummaryStatistics regrets = new DoubleSummaryStatistics();
        for (Trace trace : traces) {
            Iterator<Trace.Choice> choices = trace.choices().iterator();
            if (choices.hasNext() && shifts.size() < MAX_POSITIONS) {
                int[] prompt =
                        trace.prompt().stream().mapToInt(Integer::intValue).toArray();
                rounded.follow(prompt, trace.choices().size(), logits -> {
                    Trace.Choice choice = choices.next();
                    shifts.add((double) Math.abs(logits[choice.best()] - logits[choice.second()] - choice.margin()));
                    regrets.accept(logits[Tracer.argmax(logits, id -> true)] - logits[choice.best()]);
                    return choices.hasNext() ? OptionalInt.of(choice.token()) : OptionalInt.empty();
                });
            }
        }
        return new Rounding(shifts.stream().sorted().toList(), regrets.getAverage());
    }

    /** The regret that rounding may cause at a single position. */
    double largeShift() {
        return NEGLIGIBLE + 2 * shifts.get((int) (LARGE_QUANTILE * (shifts.size() - 1)));
    }

    /**
     * The total regret that rounding may cause at these positions. The estimate from the two likeliest tokens is steady
     * even if few choices change, but it is too low where many tokens are about equally likely.
     */
    double allowance(List<Trace.Choice> choices) {
        double estimate = choices.stream()
                .mapToDouble(choice -> choice.margin() * flipChance(choice.margin()))
                .sum();
        return largeShift() + Math.max(SAFETY_FACTOR * estimate, MEASURED_SAFETY_FACTOR * meanRegret * choices.size());
    }

    /** Half of the shifts favour the second token. */
    private double flipChance(double margin) {
        return shifts.stream().filter(shift -> shift > margin).count() / (2.0 * shifts.size());
    }
}
