package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.cli.console.StatusLine;
import org.steelworks.ops.cli.console.Streams;
import org.steelworks.ops.run.files.ReasonJson;

class ConsoleProgressTest {
    @Test
    void shouldDeferProgressOutputUntilTheTotalStepCountIsKnown() {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        AtomicLong nowNs = new AtomicLong();
        Streams streams = new Streams(InputStream.nullInputStream(), writer, writer, false);
        ConsoleProgress progress = new ConsoleProgress(new StatusLine(streams, false, nowNs::get), "");

        progress.state(job(JobState.STARTING, 0));
        nowNs.set(60_000_000_000L);
        progress.step(JsonNodeFactory.instance.objectNode().put("step", 1).put("loss", 2.5));
        assertThat(output.toString()).isEmpty();

        progress.state(job(JobState.RUNNING, 12));
        assertThat(output.toString()).startsWith("  step 1/12  loss 2.500");

        nowNs.set(120_000_000_000L);
        progress.step(JsonNodeFactory.instance.objectNode().put("step", 2).put("reward_accuracy", 0.75));
        assertThat(output.toString()).contains("  step 2/12  accuracy 0.75");
    }

    @Test
    void shouldShowEpisodesAndNamedRewards() {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        AtomicLong nowNs = new AtomicLong();
        Streams streams = new Streams(InputStream.nullInputStream(), writer, writer, false);
        ConsoleProgress progress = new ConsoleProgress(new StatusLine(streams, false, nowNs::get), "");
        progress.state(job(JobState.RUNNING, 12));
        nowNs.set(60_000_000_000L);

        progress.step(JsonNodeFactory.instance
                .objectNode()
                .put("step", 1)
                .put("reward", 1)
                .put("turns", 2.5)
                .put("tool_calls", 1.5)
                .put("rewards_style", 0.25));

        assertThat(output.toString()).contains("turns 2.5  calls 1.5  style 0.25");
    }

    @Test
    void shouldSayWhyAWorkerWaits() {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        Streams streams = new Streams(InputStream.nullInputStream(), writer, writer, false);
        ConsoleProgress progress = new ConsoleProgress(new StatusLine(streams, false, () -> 0), "");

        progress.event(
                JsonNodeFactory.instance.objectNode().put("type", "waiting").put("reason", "no worker is left"));
        progress.event(JsonNodeFactory.instance
                .objectNode()
                .put("type", "waiting")
                .put("worker", "a/w0")
                .put("reason", "it is full\033[2J"));

        assertThat(output.toString().lines())
                .singleElement()
                .asString()
                .startsWith("  waiting a/w0: it is full")
                .doesNotContain("\033");
    }

    @Test
    void shouldCountOneWorkerInTheSingular() {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        AtomicLong nowNs = new AtomicLong();
        Streams streams = new Streams(InputStream.nullInputStream(), writer, writer, false);
        ConsoleProgress progress = new ConsoleProgress(new StatusLine(streams, false, nowNs::get), "");
        progress.state(job(JobState.RUNNING, 12));

        for (int step = 1; step <= 2; step++) {
            nowNs.addAndGet(60_000_000_000L);
            progress.step(
                    JsonNodeFactory.instance.objectNode().put("step", step).put("workers", step));
        }

        assertThat(output.toString()).contains("  1 worker  ", "  2 workers  ");
    }

    @Test
    void shouldNotRepeatAWarningInALaterJobOfTheRun() {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        Streams streams = new Streams(InputStream.nullInputStream(), writer, writer, false);
        ConsoleProgress progress = new ConsoleProgress(new StatusLine(streams, false, () -> 0), "");

        for (String reward : List.of("0.000", "0.500")) {
            progress.beginJob();
            progress.event(ReasonJson.put(
                    JsonNodeFactory.instance.objectNode().put("type", "warning"),
                    ReasonCode.NO_REWARD_SIGNAL.of(20, reward)));
        }

        assertThat(output.toString()).containsOnlyOnce("warning: there was no reward signal");
    }

    @Test
    void shouldNotRepeatAWarningThatTheCommandHasPrinted() {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        Streams streams = new Streams(InputStream.nullInputStream(), writer, writer, false);
        ConsoleProgress progress = new ConsoleProgress(
                new StatusLine(streams, false, () -> 0), "warning: a.yaml:3: model.config: odd. Fix it [STEEL-1]");

        for (String text : List.of("model.config: odd. Fix it", "a shard is skipped")) {
            progress.event(
                    JsonNodeFactory.instance.objectNode().put("type", "warning").put("reason", text));
        }

        assertThat(output.toString().lines()).containsExactly("warning: a shard is skipped");
    }

    private static JobView job(JobState state, long steps) {
        return new JobView(
                new JobId("sft-0001"),
                "a",
                "sft",
                state,
                Reason.plain(""),
                0,
                0,
                steps,
                null,
                null,
                1,
                1,
                "/a",
                0,
                0,
                null,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
    }
}
