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
    private static final String PROCESS = "steel.log.";

    private static final String[] SUBJECTS = {"job", "run", "step", "worker", "node", "generation"};
    /** Matches an SLF4J placeholder, and captures the field name before it if there is one. */
    private static final Pattern PLACE =
            Pattern.compile("(?:\\b(" + String.join("|", SUBJECTS) + ") )?\\{}", Pattern.CASE_INSENSITIVE);

    @Override
    public byte[] encode(ILoggingEvent event) {
        byte[] line = super.encode(whole(event));
        Map<String, String> subjects = subjects(event);
        if (subjects.isEmpty()) {
            return line;
        }
        ObjectNode named = JsonNodeFactory.instance.objectNode();
        subjects.forEach((subject, value) -> {
            if (value.matches("\\d{1,18}")) {
                named.put(subject, Long.parseLong(value));
            } else {
                named.put(subject, value);
            }
        });
        String front = named.toString();
        String rest = new String(line, StandardCharsets.UTF_8).substring(1);
        return (front.substring(0, front.length() - 1) + "," + rest).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the event with its arguments substituted into the message. */
    private static ILoggingEvent whole(ILoggingEvent event) {
        if (event.getArgumentArray() == null) {
            return event;
        }
        LoggingEvent whole = new LoggingEvent();
        whole.setMessage(event.getFormattedMessage());
        whole.setLevel(event.getLevel());
        whole.setLoggerName(event.getLoggerName());
        whole.setThreadName(event.getThreadName());
        whole.setInstant(event.getInstant());
        whole.setMDCPropertyMap(event.getMDCPropertyMap());
        if (event.getThrowableProxy() instanceof ch.qos.logback.classic.spi.ThrowableProxy thrown) {
            whole.setThrowableProxy(thrown);
        }
        return whole;
    }

    private static Map<String, String> subjects(ILoggingEvent event) {
        Map<String, String> subjects = new LinkedHashMap<>();
        Object[] arguments = event.getArgumentArray();
        if (arguments != null) {
            Matcher place = PLACE.matcher(event.getMessage());
            for (int i = 0; i < arguments.length && place.find(); i++) {
                if (place.group(1) != null) {
                    subjects.putIfAbsent(place.group(1).toLowerCase(Locale.ROOT), String.valueOf(arguments[i]));
                }
            }
        }
        for (String subject : SUBJECTS) {
            String told = event.getMDCPropertyMap().getOrDefault(subject, System.getProperty(PROCESS + subject));
            if (told != null) {
                subjects.putIfAbsent(subject, told);
            }
        }
        // a run has the id of its job
        if (subjects.containsKey("run")) {
            subjects.putIfAbsent("job", subjects.get("run"));
        }
        return subjects;
    }
}
