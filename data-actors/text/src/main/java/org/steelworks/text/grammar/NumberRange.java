package org.steelworks.text.grammar;

import static org.steelworks.text.grammar.Grammar.EMPTY;
import static org.steelworks.text.grammar.Grammar.choice;
import static org.steelworks.text.grammar.Grammar.literal;
import static org.steelworks.text.grammar.Grammar.optional;
import static org.steelworks.text.grammar.Grammar.range;
import static org.steelworks.text.grammar.Grammar.repeat;
import static org.steelworks.text.grammar.Grammar.sequence;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The grammar of the decimal numbers between two bounds, without an exponent. The bounds are fixed-point integers, in
 * units of the last decimal place.
 */
final class NumberRange {
    /** The maximum number of digits before the point, so that every integer fits in 64 bits. */
    static final int MAX_DIGITS = 18;

    static final int MAX_DECIMALS = 15;

    /** Distinct numbers with at most this many digits remain distinct when parsed as doubles. */
    private static final int EXACT_DIGITS = 15;

    private static final Grammar DIGIT = range('0', '9');

    private final int decimals;
    private BigInteger min;
    private BigInteger max;
    /** Null unless the numbers are {@link Multiples}. */
    private BigInteger step;

    /** All integers, or all numbers, within the limits of digits. */
    private NumberRange(boolean integers) {
        decimals = integers ? 0 : MAX_DECIMALS;
        max = BigInteger.TEN.pow(MAX_DIGITS + decimals).subtract(BigInteger.ONE);
        min = max.negate();
    }

    /**
     * Compiles a schema's numeric constraints.
     *
     * @param exact whether distinct numbers must remain distinct as doubles
     */
    static Grammar compile(JsonNode schema, boolean integers, boolean exact, String path) {
        NumberRange range = new NumberRange(integers);
        range.step = exact && !integers ? BigInteger.ONE : null;
        for (String keyword : Keywords.NUMBER_KEYWORDS) {
            JsonNode bound = schema.get(keyword);
            if (bound == null) {
                continue;
            }
            if (!bound.isNumber()) {
                throw RefusedSchema.invalid(path + "/" + keyword, "a number");
            }
            if (keyword.equals("multipleOf")) {
                range.multipleOf(value(bound), path);
            } else if (keyword.endsWith("inimum")) {
                range.atLeast(bound, keyword.startsWith("exclusive"));
            } else {
                range.atMost(bound, keyword.startsWith("exclusive"));
            }
        }

        String kind = integers
                ? "integer of at most " + MAX_DIGITS + " digits"
                : "number of at most "
                        + (range.step == null
                                ? MAX_DIGITS + " digits and " + MAX_DECIMALS + " decimals"
                                : EXACT_DIGITS + " digits");
        return range.grammar()
                .orElseThrow(() -> RefusedSchema.unsatisfiable(
                        path,
                        "no " + kind + " lies between its minimum and maximum"
                                + (schema.has("multipleOf") ? " and meets multipleOf" : "")));
    }

    private void multipleOf(BigDecimal factor, String path) {
        if (factor.doubleValue() <= 0) {
            throw RefusedSchema.invalid(path + "/multipleOf", "greater than 0");
        }
        // The step is the smallest fixed-point integer that is a multiple of the factor.
        BigDecimal units = factor.movePointRight(decimals);
        units = units.setScale(Math.max(0, units.scale()));
        step = units.unscaledValue().divide(units.unscaledValue().gcd(BigInteger.TEN.pow(units.scale())));
    }

    private void atLeast(JsonNode bound, boolean exclusive) {
        min = min.max(units(value(bound), exclusive));
    }

    private void atMost(JsonNode bound, boolean exclusive) {
        max = max.min(units(value(bound).negate(), exclusive).negate());
    }

    private static BigDecimal value(JsonNode bound) {
        double limit = 1e30;
        return Math.abs(bound.doubleValue()) > limit
                ? BigDecimal.valueOf(Math.copySign(limit, bound.doubleValue()))
                : bound.decimalValue();
    }

    /** The smallest fixed-point value that satisfies a lower bound. */
    private BigInteger units(BigDecimal bound, boolean exclusive) {
        if (exclusive && decimals == 0) {
            return bound.setScale(0, RoundingMode.FLOOR).toBigInteger().add(BigInteger.ONE);
        }
        // clients read numbers as doubles, so the number must still differ from an exclusive bound after rounding
        BigDecimal first = exclusive ? new BigDecimal(Math.nextUp(bound.doubleValue())) : bound;
        return first.setScale(decimals, RoundingMode.CEILING).unscaledValue();
    }

    /** Empty if no number lies between the bounds. */
    private Optional<Grammar> grammar() {
        if (min.compareTo(max) > 0) {
            return Optional.empty();
        }
        List<Grammar> signs = new ArrayList<>();
        if (max.signum() >= 0) {
            unsigned(min.max(BigInteger.ZERO), max).ifPresent(signs::add);
        }
        if (min.signum() < 0) {
            unsigned(max.negate().max(BigInteger.ONE), min.negate())
                    .ifPresent(digits -> signs.add(sequence(literal("-"), digits)));
        }
        return signs.isEmpty() ? Optional.empty() : Optional.of(choice(signs));
    }

    private Optional<Grammar> unsigned(BigInteger from, BigInteger to) {
        if (step != null) {
            return new Multiples(from, to, step, decimals, decimals == 0 ? MAX_DIGITS : EXACT_DIGITS).grammar();
        }
        String low = padded(from);
        String high = padded(to);
        List<Grammar> lengths = new ArrayList<>();
        for (int length = low.length(); length <= high.length(); length++) {
            lengths.add(digits(
                    length == low.length() ? low : "1" + "0".repeat(length - 1),
                    length == high.length() ? high : "9".repeat(length)));
        }
        return Optional.of(choice(lengths));
    }

    private String padded(BigInteger units) {
        String text = units.toString();
        return "0".repeat(Math.max(0, decimals + 1 - text.length())) + text;
    }

    /** Matches the digit strings between two bounds of equal length. Trailing zeros after the point may be omitted. */
    private Grammar digits(String low, String high) {
        int remaining = low.length();
        if (remaining == 0) {
            return EMPTY;
        }
        String zeros = "0".repeat(remaining - 1);
        String nines = "9".repeat(remaining - 1);
        boolean fromZero = low.equals(zeros + "0");
        if (fromZero && high.equals(nines + "9")) {
            return anyDigits(remaining);
        }
        char first = low.charAt(0);
        char last = high.charAt(0);
        List<Grammar> options = new ArrayList<>();
        options.add(sequence(range(first, first), digits(low.substring(1), first == last ? high.substring(1) : nines)));
        if (last > first + 1) {
            options.add(sequence(range(first + 1, last - 1), anyDigits(remaining - 1)));
        }
        if (last > first) {
            options.add(sequence(range(last, last), digits(zeros, high.substring(1))));
        }
        Grammar suffix = remaining == decimals ? sequence(literal("."), choice(options)) : choice(options);
        return remaining <= decimals && fromZero ? optional(suffix) : suffix;
    }

    private Grammar anyDigits(int remaining) {
        if (remaining < decimals) {
            return repeat(DIGIT, 0, remaining);
        }
        Grammar whole = repeat(DIGIT, remaining - decimals, remaining - decimals);
        return decimals == 0 ? whole : sequence(whole, optional(sequence(literal("."), repeat(DIGIT, 1, decimals))));
    }
}
