package org.steelworks.ops.cli.console;

import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Encodes log events as JSON lines with a fully formatted {@code message}. Prepends the fields {@code job},
 * {@code run}, {@code step}, {@code worker}, {@code node} and {@code generation} if the message arguments, the MDC or
 * the system properties supply them.
 */
final class JsonLines extends JsonEncoder {
    /** The prefix of system properties that set a field for the whole process, such as {@code steel.log.node}. */
    private static final String PROPERTY_PREFIX = "steel.log.";

    private static final String[] FIELD_NAMES = {"job", "run", "step", "worker", "node", "generation"};
    /** Matches an SLF4J placeholder, and captures the field name before it if there is one. */
    private static final Pattern PLACEHOLDER =
            Pattern.compile("(?:\\b(" + String.join("|", FIELD_NAMES) + ") )?\\{}", Pattern.CASE_INSENSITIVE);

    @Override
    public byte[] encode(ILoggingEvent event) {
        byte[] line = super.encode(formatted(event));
        Map<String, String> contextFields = contextFields(event);
        if (contextFields.isEmpty()) {
            return line;
        }
        ObjectNode fieldsJson = JsonNodeFactory.instance.objectNode();
        contextFields.forEach((field, value) -> {
            if (value.matches("\\d{1,18}")) {
                fieldsJson.put(field, Long.parseLong(value));
            } else {
                fieldsJson.put(field, value);
            }
        });
        String prefix = fieldsJson.toString();
        String rest = new String(line, StandardCharsets.UTF_8).substring(1);
        return (prefix.substring(0, prefix.length() - 1) + "," + rest).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the event with its arguments substituted into the message. */
    private static ILoggingEvent formatted(ILoggingEvent event) {
        if (event.getArgumentArray() == null) {
            return event;
        }
        LoggingEvent formatted = new LoggingEvent();
        formatted.setMessage(event.getFormattedMessage());
        formatted.setLevel(event.getLevel());
        formatted.setLoggerName(event.getLoggerName());
        formatted.setThreadName(event.getThreadName());
        formatted.setInstant(event.getInstant());
        formatted.setMDCPropertyMap(event.getMDCPropertyMap());
        if (event.getThrowableProxy() instanceof ch.qos.logback.classic.spi.ThrowableProxy thrown) {
            formatted.setThrowableProxy(thrown);
        }
        return formatted;
    }

    private static Map<String, String> contextFields(ILoggingEvent event) {
        Map<String, String> contextFields = new LinkedHashMap<>();
        Object[] arguments = event.getArgumentArray();
        if (arguments != null) {
            Matcher placeholder = PLACEHOLDER.matcher(event.getMessage());
            for (int i = 0; i < arguments.length && placeholder.find(); i++) {
                if (placeholder.group(1) != null) {
                    contextFields.putIfAbsent(
                            placeholder.group(1).toLowerCase(Locale.ROOT), String.valueOf(arguments[i]));
                }
            }
        }
        for (String field : FIELD_NAMES) {
            String value = event.getMDCPropertyMap().getOrDefault(field, System.getProperty(PROPERTY_PREFIX + field));
            if (value != null) {
                contextFields.putIfAbsent(field, value);
            }
        }
        // a run has the id of its job
        if (contextFields.containsKey("run")) {
            contextFields.putIfAbsent("job", contextFields.get("run"));
        }
        return contextFields;
    }
}
