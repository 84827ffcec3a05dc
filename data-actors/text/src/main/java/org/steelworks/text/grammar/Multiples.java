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
    private record Prefix(Multiples multiples, BigInteger value, int integerDigits, int fractionDigits)
            implements DynamicState {
        @Override
        public void expand(Position continuation, Deque<Position> successors) {
            BigInteger units = value.multiply(POWERS_OF_TEN.get(multiples.decimals - Math.max(0, fractionDigits)));
            if (integerDigits > 0
                    && fractionDigits != 0
                    && multiples.hasMultiple(units, units, multiples.steps.get(multiples.decimals))) {
                successors.push(continuation);
            }
            if (integerDigits > 0 && fractionDigits == NO_POINT) {
                new Prefix(multiples, value, integerDigits, 0).offer(POINT, continuation, successors);
            }
            for (int digit = 0; digit < DIGITS.size() && !isLeadingZero(); digit++) {
                BigInteger extendedValue = value.multiply(BigInteger.TEN).add(BigInteger.valueOf(digit));
                Prefix next = fractionDigits == NO_POINT
                        ? new Prefix(multiples, extendedValue, integerDigits + 1, NO_POINT)
                        : new Prefix(multiples, extendedValue, integerDigits, fractionDigits + 1);
                next.offer(DIGITS.get(digit), continuation, successors);
            }
        }

        private boolean isLeadingZero() {
            return integerDigits == 1 && fractionDigits == NO_POINT && value.signum() == 0;
        }

        private void offer(Grammar character, Position continuation, Deque<Position> successors) {
            if (canFinish()) {
                successors.push(new Position(character, 0, new Position(this, continuation)));
            }
        }

        private boolean canFinish() {
            if (fractionDigits != NO_POINT) {
                return Math.max(1, fractionDigits) <= multiples.decimalsAfter(integerDigits)
                        && canFinish(integerDigits, multiples.decimals - fractionDigits);
            }
            return IntStream.rangeClosed(integerDigits, isLeadingZero() ? 1 : multiples.maxDigits)
                    .anyMatch(length -> canFinish(length, multiples.decimals + length - integerDigits));
        }

        /**
         * Whether a valid multiple exists with {@code length} digits before the point, if its last {@code freeDigits} digits
         * can be chosen freely.
         */
        private boolean canFinish(int length, int freeDigits) {
            BigInteger width = POWERS_OF_TEN.get(freeDigits);
            BigInteger low = value.multiply(width);
            return multiples.hasMultiple(
                    low, low.add(width).subtract(BigInteger.ONE), multiples.steps.get(multiples.decimalsAfter(length)));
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
