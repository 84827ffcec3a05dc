package org.steelworks.ops.node.status;

import java.text.MessageFormat;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import org.steelworks.core.io.Resources;

/** The texts of an {@link Alert} in one language: a description and advice. */
public final class AlertMessages {
    /** The language of the API and the command line. */
    public static final AlertMessages ENGLISH = new AlertMessages("en");

    private static final String ADVICE_SUFFIX = ".do";

    private final Properties templates;

    /** @param tag the tag of a supported language, such as {@code zh} */
    public AlertMessages(String tag) {
        this.templates = Resources.properties(AlertMessages.class, "attention_" + tag + ".properties");
    }

    /** Describes the problem. */
    public String description(Alert alert) {
        return format("", alert);
    }

    /** Describes how to fix the problem. */
    public String advice(Alert alert) {
        return format(ADVICE_SUFFIX, alert);
    }

    private String format(String suffix, Alert alert) {
        String kind = alert.kind().key();
        String template = templates.getProperty(
                kind + "." + alert.variant().key() + suffix, templates.getProperty(kind + suffix));
        return new MessageFormat(template, Locale.ROOT).format(alert.arguments().toArray());
    }

    Set<String> keys() {
        return templates.stringPropertyNames();
    }
}
