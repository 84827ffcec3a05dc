package org.steelworks.core.alert;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An operator has seen one occurrence of an alert. The journal stores it, so fields may only be added.
 *
 * @param alert the occurrence's id
 * @param by the name of the operator's token
 */
public record Acknowledgement(String alert, String by, long atMs) {
    /** Bounds the scheduler's notice. Beyond it, the oldest acknowledgement ends, and its alert is shown again. */
    public static final int MAX_KEPT = 2000;

    /** Returns the acknowledgements after a change, oldest first. A new one replaces that of the same alert. */
    public static List<Acknowledgement> change(
            List<Acknowledgement> before, List<Acknowledgement> added, List<Acknowledgement> ended) {
        Map<String, Acknowledgement> byAlert = new LinkedHashMap<>();
        before.forEach(each -> byAlert.put(each.alert, each));
        ended.forEach(each -> byAlert.remove(each.alert, each));
        for (Acknowledgement each : added) {
            byAlert.remove(each.alert);
            byAlert.put(each.alert, each);
        }
        return byAlert.values().stream()
                .skip(Math.max(0, byAlert.size() - MAX_KEPT))
                .toList();
    }
}
