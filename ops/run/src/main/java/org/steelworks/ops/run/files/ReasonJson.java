package org.steelworks.ops.run.files;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * The JSON form of a {@link Reason} in event files and the API. {@code reason} is the English text, with the sibling
 * fields {@code reason_code}, {@code reason_arguments} and {@code reason_details}. An argument is a string or an object
 * with {@code code}, {@code arguments} and {@code details}.
 */
public final class ReasonJson {
    private static final String PREFIX = "reason_";

    // Legacy reason texts in event files that have no reason codes.
    private static final String OLD_SUSPENDED = "its node ends; it goes on from here when it is started again";
    private static final String OLD_KILLED = "killed on request";
    private static final String OLD_LEAF_RANGES = "; largest range ";

    private ReasonJson() {}

    /** Adds the fields of a reason to an object. A reason without a code adds only its text. */
    public static ObjectNode put(ObjectNode object, Reason reason) {
        object.put("reason", reason.english());
        return reason.is(ReasonCode.TEXT) ? object : putParts(object, PREFIX, reason);
    }

    private static ObjectNode putParts(ObjectNode object, String prefix, Reason reason) {
        object.put(prefix + "code", reason.code());
        addAll(object.putArray(prefix + "arguments"), reason.arguments());
        if (!reason.details().isEmpty()) {
            addAll(object.putArray(prefix + "details"), reason.details());
        }
        return object;
    }

    private static void addAll(ArrayNode array, List<Reason> reasons) {
        for (Reason reason : reasons) {
            if (reason.is(ReasonCode.TEXT)) {
                array.add(reason.english());
            } else {
                putParts(array.addObject(), "", reason);
            }
        }
    }

    /** Parses the reason of a stored event. Falls back to the stored text if the reason code is unknown. */
    public static Reason read(JsonNode event) {
        return ReasonCode.find(event.path(PREFIX + "code").asText()).isPresent()
                ? readParts(event, PREFIX)
                : fromLegacyText(event.path("reason").asText(""));
    }

    private static Reason readParts(JsonNode object, String prefix) {
        return new Reason(
                object.path(prefix + "code").asText(),
                "",
                readAll(object.path(prefix + "arguments")),
                readAll(object.path(prefix + "details")));
    }

    private static List<Reason> readAll(JsonNode array) {
        List<Reason> reasons = new ArrayList<>();
        array.forEach(
                element -> reasons.add(element.isObject() ? readParts(element, "") : Reason.plain(element.asText())));
        return reasons;
    }

    private static Reason fromLegacyText(String text) {
        if (text.equals(OLD_SUSPENDED)) {
            return ReasonCode.SUSPENDED.of();
        }
        if (text.endsWith(OLD_KILLED)) {
            return ReasonCode.KILLED_ON_REQUEST.of();
        }
        int details = text.indexOf(OLD_LEAF_RANGES);
        return details < 0
                ? Reason.plain(text)
                : Reason.plain(text.substring(0, details)).withDetail(Reason.plain(text.substring(details + 2)));
    }
}
