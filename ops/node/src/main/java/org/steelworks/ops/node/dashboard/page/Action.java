package org.steelworks.ops.node.dashboard.page;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.core.schedule.TimeLimitRule;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.status.Alert;

/**
 * A button that calls the API. The result or error is shown next to it.
 *
 * @param method the HTTP method, such as {@code POST}
 * @param path the API path
 * @param body the JSON body, or null. A {@code %} is replaced with the value of the input field.
 * @param label the button's text
 * @param confirmation the confirmation prompt, or null
 * @param field the label of a numeric input field, or null
 * @param value the field's initial value
 */
public record Action(
        String method,
        String path,
        @Nullable String body,
        String label,
        @Nullable String confirmation,
        @Nullable String field,
        long value) {
    /** The style of a card's safe next step. */
    public static final String MAIN = "main";

    /** The style of a step that is right only after a repair or a decision. */
    public static final String MINOR = "minor";

    public static Action post(String path, @Nullable String body, String label, @Nullable String confirmation) {
        return new Action("POST", path, body, label, confirmation, null, 0);
    }

    public void render(Html html, Permissions permissions) {
        render(html, permissions, null);
    }

    /** Renders nothing if the API would refuse the reader's token. */
    public void render(Html html, Permissions permissions, @Nullable String style) {
        if (!permissions.allows(method, path)) {
            return;
        }
        html.open("span", "class", "action");
        if (field != null) {
            html.open("label").text(field + " ");
            html.open("input", "type", "number", "value", Long.toString(value), "min", min(), "max", "1000");
            html.close("label");
        }
        html.element(
                "button",
                label,
                "type",
                "button",
                "class",
                style,
                "data-method",
                method,
                "data-call",
                path,
                "data-body",
                body,
                "data-sure",
                confirmation);
        html.element("span", "", "class", "answer", "role", "status").close("span");
    }

    /** The input field's minimum: worker counts start at 1, and priorities may be negative. */
    private String min() {
        return body != null && body.contains("workers") ? "1" : "-1000";
    }

    /** Returns empty if the API would refuse the reader's token. */
    public Optional<String> toHtml(Permissions permissions) {
        Html html = new Html();
        render(html, permissions);
        return Optional.of(html.toString()).filter(button -> !button.isEmpty());
    }

    /** Whether resuming the job now computes its doubtful steps again. */
    public static boolean canRepair(JobView job) {
        return job.state().ended() && job.isDoubtful() && job.trust().isRepairable();
    }

    /** Whether the job can be resumed only with a higher time limit. */
    public static boolean needsTime(JobView job) {
        return job.time() != null && job.time().hasRunOut();
    }

    public static Action resume(JobView job, Words translations) {
        boolean repairs = canRepair(job);
        String label = translations.translate(repairs ? "action.repair" : "action.resume");
        String body = null;
        if (needsTime(job)) {
            long limit = TimeLimitRule.extension(
                    job.time(), job.owner() == null ? 0 : job.owner().timeLimitSeconds());
            label = translations.translate("action.extend", label, TimeLimitRule.text(limit));
            body = "{\"time_limit_seconds\":" + limit + "}";
        }
        return post(
                "/api/v1/jobs/" + job.id() + "/resume",
                body,
                label,
                repairs
                        ? translations.translate(
                                "action.repair.sure",
                                job.id(),
                                Words.count(job.trust().lastGoodStep()))
                        : null);
    }

    public static Action restart(String worker, Words translations) {
        return post(
                "/api/v1/workers/" + worker.replace("/", "%2F") + "/restart",
                null,
                translations.translate("action.restart"),
                translations.translate("action.restart.sure", worker));
    }

    public static Action drain(String node, boolean drained, Words translations) {
        return post(
                "/api/v1/nodes/" + node + "/drain",
                "{\"drained\":" + drained + "}",
                translations.translate(drained ? "action.drain" : "action.undrain"),
                drained ? translations.translate("action.drain.sure", node) : null);
    }

    public static Action exclude(String worker, boolean excluded, Words translations) {
        return post(
                "/api/v1/workers/" + worker.replace("/", "%2F") + "/drain",
                "{\"drained\":" + excluded + "}",
                translations.translate(excluded ? "action.exclude" : "action.readmit"),
                translations.translate(excluded ? "action.exclude.sure" : "action.readmit.sure", worker));
    }

    public static Action acknowledge(List<Alert> alerts, boolean acknowledged, Words translations) {
        return post(
                "/api/v1/alerts/acknowledge",
                alerts.stream()
                        .map(Alert::id)
                        .collect(Collectors.joining(
                                "\",\"", "{\"ids\":[\"", "\"],\"acknowledged\":" + acknowledged + "}")),
                translations.translate(acknowledged ? "action.acknowledge" : "action.reopen"),
                null);
    }

    public static Action dismiss(String node, Words translations) {
        return post(
                "/api/v1/nodes/" + node + "/dismiss",
                null,
                translations.translate("action.dismiss"),
                translations.translate("action.dismiss.sure", node));
    }
}
