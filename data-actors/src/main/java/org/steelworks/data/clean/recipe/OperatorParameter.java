package org.steelworks.data.clean.recipe;

/**
 * One parameter of an operator.
 *
 * @param name the name in Data-Juicer
 * @param kind the type of its values
 * @param defaultValue the default: a Long, Double, Boolean, String, list of strings or null, depending on {@code kind}
 * @param description a one-sentence description with unit and bounds
 */
public record OperatorParameter(String name, ValueKind kind, Object defaultValue, String description) {
    static OperatorParameter integer(String name, long defaultValue, String description) {
        return new OperatorParameter(name, ValueKind.WHOLE, defaultValue, description);
    }

    static OperatorParameter nullableInteger(String name, String description) {
        return new OperatorParameter(name, ValueKind.WHOLE_OR_NOTHING, null, description);
    }

    static OperatorParameter number(String name, double defaultValue, String description) {
        return new OperatorParameter(name, ValueKind.NUMBER, defaultValue, description);
    }

    static OperatorParameter flag(String name, boolean defaultValue, String description) {
        return new OperatorParameter(name, ValueKind.BOOLEAN, defaultValue, description);
    }

    static OperatorParameter texts(String name, String defaultValue, String description) {
        return new OperatorParameter(name, ValueKind.TEXTS, defaultValue, description);
    }

    static OperatorParameter nullableText(String name, String description) {
        return new OperatorParameter(name, ValueKind.TEXT_OR_NOTHING, null, description);
    }

    static OperatorParameter text(String name, String defaultValue, String description) {
        return new OperatorParameter(name, ValueKind.TEXT, defaultValue, description);
    }
}
