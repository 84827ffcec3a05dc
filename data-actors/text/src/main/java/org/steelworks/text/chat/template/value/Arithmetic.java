package org.steelworks.text.chat.template.value;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;

/** Python's arithmetic operators for numbers, strings and lists. */
public final class Arithmetic {
    private Arithmetic() {}

    public static Object apply(RenderContext context, String operator, Object left, Object right) {
        if (left instanceof Undefined || right instanceof Undefined) {
            throw context.failure(((Undefined) (left instanceof Undefined ? left : right)).reason());
        }
        if (left instanceof BigInteger || right instanceof BigInteger) {
            throw context.failure("it computes with an integer of more than 64 bits");
        }
        if (isNumber(left) && isNumber(right)) {
            return applyNumeric(context, operator, left, right);
        }
        if (operator.equals("+") && left instanceof MarkedText a && right instanceof MarkedText b) {
            return new TextBuilder(context).add(a).add(b).build();
        }
        if (operator.equals("+") && left instanceof List<?> a && right instanceof List<?> b) {
            context.charge(a.size() + (long) b.size());
            List<Object> concatenated = new ArrayList<>(a);
            concatenated.addAll(b);
            return concatenated;
        }
        if (operator.equals("*") && isInteger(right)) {
            return repeated(context, left, toLong(right));
        }
        if (operator.equals("*") && isInteger(left)) {
            return repeated(context, right, toLong(left));
        }
        if (operator.equals("%") && left instanceof MarkedText) {
            throw context.unsupported("string formatting with %");
        }
        throw context.failure("it computes " + Values.typeName(left) + " " + operator + " " + Values.typeName(right));
    }

    private static Object repeated(RenderContext context, Object value, long times) {
        if (value instanceof MarkedText text) {
            TextBuilder out = new TextBuilder(context);
            for (long i = 0; i < times; i++) {
                context.charge(1);
                out.add(text);
            }
            return out.build();
        }
        if (!(value instanceof List<?> list)) {
            throw context.failure("it multiplies " + Values.typeName(value));
        }
        List<Object> result = new ArrayList<>();
        for (long i = 0; i < times; i++) {
            context.charge(1 + list.size());
            result.addAll(list);
        }
        return result;
    }

    private static Object applyNumeric(RenderContext context, String operator, Object left, Object right) {
        try {
            if (operator.equals("/") || !isInteger(left) || !isInteger(right)) {
                return applyFloat(context, operator, toDouble(left), toDouble(right));
            }
            long a = toLong(left);
            long b = toLong(right);
            return switch (operator) {
                case "+" -> Math.addExact(a, b);
                case "-" -> Math.subtractExact(a, b);
                case "*" -> Math.multiplyExact(a, b);
                case "//" -> Math.floorDiv(a, b);
                case "%" -> Math.floorMod(a, b);
                default -> throw context.unsupported("a power");
            };
        } catch (ArithmeticException e) {
            throw context.failure(
                    "it computes " + left + " " + operator + " " + right + ", which has no result or a very large one");
        }
    }

    private static double applyFloat(RenderContext context, String operator, double a, double b) {
        if (b == 0 && "//%".contains(operator)) {
            throw new ArithmeticException();
        }
        return switch (operator) {
            case "+" -> a + b;
            case "-" -> a - b;
            case "*" -> a * b;
            case "/" -> a / b;
            case "//" -> Math.floor(a / b);
            case "%" -> a - b * Math.floor(a / b);
            default -> throw context.unsupported("a power");
        };
    }

    public static boolean isNumber(Object value) {
        return value instanceof Number || value instanceof Boolean;
    }

    private static boolean isInteger(Object value) {
        return value instanceof Long || value instanceof Boolean;
    }

    public static long toLong(Object value) {
        return value instanceof Boolean flag ? flag ? 1 : 0 : (Long) value;
    }

    public static BigInteger integer(Object value) {
        return value instanceof BigInteger large ? large : BigInteger.valueOf(toLong(value));
    }

    public static double toDouble(Object value) {
        return value instanceof Number number ? number.doubleValue() : toLong(value);
    }
}
