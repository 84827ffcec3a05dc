package org.steelworks.ops.remote.webhook;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.core.spec.Keyed;

/**
 * One event for webhooks.
 *
 * @param timeMs when it happened, in epoch milliseconds
 * @param text its description, unescaped
 * @param subject the alert or job, with the API's field names
 */
public record Notification(Type type, long timeMs, String text, JsonNode subject) {
    /** The kinds of events. */
    public enum Type implements Keyed {
        ALERT_RAISED,
        ALERT_CLEARED,
        ALERT_ACKNOWLEDGED,
        JOB_ENDED
    }
}
