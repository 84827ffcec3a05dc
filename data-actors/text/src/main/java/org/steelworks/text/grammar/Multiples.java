package org.steelworks.text.grammar;

import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The grammar of the multiples of a step between two non-negative bounds, in exact decimal arithmetic. The step and the
 * bounds are fixed-point integers with {@code decimals} decimal places.
 */
final class Multiples {
    private static final List<BigInteger> POWERS_OF_TEN = IntStream.rangeClosed(
                    0, NumberRange.MAX_DIGITS + NumberRange.MAX_DECIMALS)
            .mapToObj(BigInteger.TEN::pow)
            .toList();
    private static final List<Grammar> DIGITS = IntStream.rangeClosed('0', '9')
            .mapToObj(digit -> Grammar.range(digit, digit))
            .toList();
    private static final Grammar POINT = Grammar.literal(".");
    private static final int NO_POINT = -1;

    /** The digits so far as one integer, and how many of them are before and after the point. */
    private record Prefix(Multiples of, BigInteger value, int whole, int fraction) implements DynamicState {
        @Override
        public void expand(Position continuation, Deque<Position> successors) {
            BigInteger units = value.multiply(POWERS_OF_TEN.get(of.decimals - Math.max(0, fraction)));
            if (whole > 0 && fraction != 0 && of.hasMultiple(units, units, of.steps.get(of.decimals))) {
                successors.push(continuation);
            }
            if (whole > 0 && fraction == NO_POINT) {
                new Prefix(of, value, whole, 0).offer(POINT, continuation, successors);
            }
            for (int digit = 0; digit < DIGITS.size() && !isLeadingZero(); digit++) {
                BigInteger extendedValue = value.multiply(BigInteger.TEN).add(BigInteger.valueOf(digit));
                Prefix next = fraction == NO_POINT
                        ? new Prefix(of, extendedValue, whole + 1, NO_POINT)
                        : new Prefix(of, extendedValue, whole, fraction + 1);
                next.offer(DIGITS.get(digit), continuation, successors);
            }
        }

        private boolean isLeadingZero() {
            return whole == 1 && fraction == NO_POINT && value.signum() == 0;
        }

        private void offer(Grammar character, Position continuation, Deque<Position> successors) {
            if (canFinish()) {
                successors.push(new Position(character, 0, new Position(this, continuation)));
            }
        }

        private boolean canFinish() {
            if (fraction != NO_POINT) {
                return Math.max(1, fraction) <= of.decimalsAfter(whole) && canFinish(whole, of.decimals - fraction);
            }
            return IntStream.rangeClosed(whole, isLeadingZero() ? 1 : of.maxDigits)
                    .anyMatch(length -> canFinish(length, of.decimals + length - whole));
        }

        /**
         * Whether a valid multiple exists with {@code length} digits before the point, if its last {@code freeDigits} digits
         * can be chosen freely.
         */
        private boolean canFinish(int length, int freeDigits) {
            BigInteger width = POWERS_OF_TEN.get(freeDigits);
            BigInteger low = value.multiply(width);
            return of.hasMultiple(low, low.add(width).subtract(BigInteger.ONE), of.steps.get(of.decimalsAfter(length)));
        }
    }

    private final BigInteger min;
    private final BigInteger max;
    private final int decimals;
    private final int maxDigits;
    /** For each number of decimal places, the smallest multiple of the step that can be written with that many. */
    private final List<BigInteger> steps;

    /** @param maxDigits the maximum number of digits, before and after the point together */
    Multiples(BigInteger min, BigInteger max, BigInteger step, int decimals, int maxDigits) {
        this.min = min;
        this.max = max;
        this.decimals = decimals;
        this.maxDigits = maxDigits;
        this.steps = IntStream.rangeClosed(0, decimals)
                .mapToObj(decimalPlaces -> POWERS_OF_TEN.get(decimals - decimalPlaces))
                .map(finest -> step.divide(step.gcd(finest)).multiply(finest))
                .toList();
    }

    /** Builds the grammar, or returns empty if no multiple is in range. */
    Optional<Grammar> grammar() {
        Prefix empty = new Prefix(this, BigInteger.ZERO, 0, NO_POINT);
        Deque<Position> first = new ArrayDeque<>();
        empty.expand(Position.END, first);
        return first.isEmpty() ? Optional.empty() : Optional.of(Grammar.computed(empty, 1));
    }

    private int decimalsAfter(int integerDigits) {
        return Math.min(decimals, maxDigits - integerDigits);
    }

    private boolean hasMultiple(BigInteger from, BigInteger to, BigInteger factor) {
        BigInteger last = to.min(max);
        return last.subtract(last.mod(factor)).compareTo(from.max(min)) >= 0;
    }
}
