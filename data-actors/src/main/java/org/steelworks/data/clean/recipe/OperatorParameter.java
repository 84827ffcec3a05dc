package org.steelworks.data.clean.recipe;

/**
 * One parameter of an operator.
 *
 * @param name the name in Data-Juicer
 * @param kind the type of its values
 * @param fallback the default: a Long, Double, Boolean, String or null, depending on {@code kind}
 * @param meaning a one-sentence description with unit and bounds
 */
public record OperatorParameter(String name, ValueKind kind, Object fallback, String meaning) {
    static OperatorParameter whole(String name, long fallback, String meaning) {
        return new OperatorParameter(name, ValueKind.WHOLE, fallback, meaning);
    }

    static OperatorParameter wholeOrNothing(String name, String meaning) {
        return new OperatorParameter(name, ValueKind.WHOLE_OR_NOTHING, null, meaning);
    }

    static OperatorParameter number(String name, double fallback, String meaning) {
        return new OperatorParameter(name, ValueKind.NUMBER, fallback, meaning);
    }

    static OperatorParameter truth(String name, boolean fallback, String meaning) {
        return new OperatorParameter(name, ValueKind.BOOLEAN, fallback, meaning);
    }

    static OperatorParameter texts(String name, String fallback, String meaning) {
        return new OperatorParameter(name, ValueKind.TEXTS, fallback, meaning);
    }

    static OperatorParameter textOrNothing(String name, String meaning) {
        return new OperatorParameter(name, ValueKind.TEXT_OR_NOTHING, null, meaning);
    }

    static OperatorParameter text(String name, String fallback, String meaning) {
        return new OperatorParameter(name, ValueKind.TEXT, fallback, meaning);
    }
}
