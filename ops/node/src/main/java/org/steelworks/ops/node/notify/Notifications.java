package org.steelworks.ops.node.notify;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.http.StatusJson;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.AlertMessages;
import org.steelworks.ops.remote.webhook.Notification;
import org.steelworks.ops.remote.webhook.Notification.Type;

/** The texts and fields of the events. */
public final class Notifications {
    private Notifications() {}

    static Notification raised(Alert alert, long nowMs) {
        // The event for the job's end already gives the reason for a failure.
        String reason =
                alert.kind() == Alert.Kind.JOB_FAILED ? "" : alert.detail().english();
        String text = (alert.kind().severity() == Alert.Severity.URGENT ? "Urgent: " : "Warning: ")
                + AlertMessages.ENGLISH.description(alert) + suffix(reason) + ". "
                + AlertMessages.ENGLISH.advice(alert);
        return new Notification(Type.ALERT_RAISED, nowMs, text, StatusJson.alert(alert));
    }

    static Notification cleared(Alert alert, long nowMs) {
        return new Notification(
                Type.ALERT_CLEARED,
                nowMs,
                "Cleared: " + AlertMessages.ENGLISH.description(alert),
                StatusJson.alert(alert));
    }

    static Notification acknowledged(Alert alert, long nowMs) {
        return new Notification(
                Type.ALERT_ACKNOWLEDGED,
                nowMs,
                "Acknowledged by " + alert.acknowledgement().by() + ": " + AlertMessages.ENGLISH.description(alert),
                StatusJson.alert(alert));
    }

    static Notification jobEnded(JobView job) {
        String name = job.name().isEmpty() ? "" : " (" + job.name() + ")";
        String text = "Job " + job.id().value() + name + " " + key(job.state()) + progress(job)
                + (job.reason().isEmpty() ? "" : ". Reason: " + job.reason());
        return new Notification(Type.JOB_ENDED, job.changedMs(), text, StatusJson.job(job));
    }

    /**
     * The end of a command that trains on this machine.
     *
     * @param reason may be empty
     * @param lastJob the command's last job, if that has ended
     */
    public static Notification commandEnded(
            String command, Path folder, JobState state, String reason, Optional<JobView> lastJob, long nowMs) {
        ObjectNode job = JSON.createObjectNode()
                .put("name", String.valueOf(folder.getFileName()))
                .put("state", key(state))
                .put("reason", reason)
                .put("dir", folder.toString());
        lastJob.ifPresent(
                last -> job.put("kind", last.kind()).put("step", last.step()).put("steps", last.steps()));
        String detail = reason.isEmpty() ? lastJob.map(Notifications::progress).orElse("") : suffix(reason);
        return new Notification(Type.JOB_ENDED, nowMs, command + " in " + folder + " " + key(state) + detail, job);
    }

    private static String progress(JobView job) {
        return job.trains() && job.step() > 0 ? " at step " + job.step() + " of " + job.steps() : "";
    }

    private static String suffix(String reason) {
        return reason.isEmpty() ? "" : ": " + reason;
    }

    private static String key(JobState state) {
        return state.name().toLowerCase(Locale.ROOT);
    }
}
