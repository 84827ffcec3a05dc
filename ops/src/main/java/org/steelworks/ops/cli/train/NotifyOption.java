package org.steelworks.ops.cli.train;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.cli.console.FailureMessage;
import org.steelworks.ops.node.notify.Notifications;
import org.steelworks.ops.remote.webhook.Webhook;
import org.steelworks.ops.remote.webhook.Webhooks;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** {@code --notify}: sends a command's alerts, and one event at its end, however many jobs it has run. */
public final class NotifyOption {
    private static final String INTERRUPTED = "the command was interrupted; continue with --resume";

    // These are strings, because picocli quotes a value that it cannot convert.
    @Option(
            names = "--notify",
            paramLabel = "URL",
            description = "Send alerts and the command's result to a webhook: Slack, Feishu or plain JSON. @FILE reads"
                    + " the URL from a file; may be repeated.")
    private List<String> urls = new ArrayList<>();

    public boolean isGiven() {
        return !urls.isEmpty();
    }

    /** Runs the command's work, which trains with {@code training} in {@code folder}, and returns its exit code. */
    public int around(CommandSpec command, Path folder, LocalTraining training, Callable<Integer> work)
            throws Exception {
        if (!isGiven()) {
            return work.call();
        }
        Path absolute = folder.toAbsolutePath().normalize();
        Webhooks webhooks = Webhooks.start(
                urls.stream()
                        .map(url -> Webhook.parse(url, "the value of --notify"))
                        .toList(),
                String.valueOf(absolute.getFileName()),
                warning -> command.commandLine().getErr().println("warning: " + warning));
        training.sendAlertsTo(webhooks);
        Report report = new Report(command.qualifiedName(), absolute, training, webhooks);
        // SIGHUP, and any signal outside training, ends the JVM without a return from the work.
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> report.sendOnce(JobState.STOPPED, INTERRUPTED), "notify"));
        try {
            int exitCode = work.call();
            if (exitCode == 0) {
                report.sendOnce(training.lastJob().map(JobView::state).orElse(JobState.SUCCEEDED), "");
            } else {
                report.sendOnce(JobState.STOPPED, INTERRUPTED);
            }
            return exitCode;
        } catch (Exception | Error failure) {
            report.sendOnce(JobState.FAILED, FailureMessage.of(failure).text());
            throw failure;
        }
    }

    private static final class Report {
        private final String command;
        private final Path folder;
        private final LocalTraining training;
        private final Webhooks webhooks;
        private boolean sent;

        Report(String command, Path folder, LocalTraining training, Webhooks webhooks) {
            this.command = command;
            this.folder = folder;
            this.training = training;
            this.webhooks = webhooks;
        }

        synchronized void sendOnce(JobState state, String reason) {
            if (!sent) {
                sent = true;
                webhooks.send(Notifications.commandEnded(
                        command, folder, state, reason, training.lastJob(), System.currentTimeMillis()));
                webhooks.close();
            }
        }
    }
}
