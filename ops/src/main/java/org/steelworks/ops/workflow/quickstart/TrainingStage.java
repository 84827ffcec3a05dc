package org.steelworks.ops.workflow.quickstart;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.IntPredicate;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.wiring.JobFollower;
import org.steelworks.ops.run.plan.Eta;
import org.steelworks.ops.workflow.text.FittedLine;

/**
 * Shows the quickstart's training progress, and kills workers according to the plan. A kill waits until the worker has
 * joined the run, so that every kill removes a member.
 */
final class TrainingStage implements JobFollower.Listener {
    private final IntPredicate killWorker;
    private final QuickstartConsole console;
    private final long steps;
    private final Deque<KillPlan.Kill> pendingKills;
    private final Set<Integer> joinedSlots = new HashSet<>();
    private final List<Double> losses = new ArrayList<>();
    private final Eta eta = new Eta();
    private boolean started;

    /**
     * @param steps the run's total steps
     * @param killWorker kills the process of a slot; returns false if there is none
     */
    TrainingStage(IntPredicate killWorker, QuickstartConsole console, long steps, KillPlan plan) {
        this.killWorker = killWorker;
        this.console = console;
        this.steps = steps;
        this.pendingKills = new ArrayDeque<>(plan.kills());
    }

    @Override
    public void replayHistory(JsonNode metrics) {
        losses.add(metrics.path("loss").asDouble());
    }

    @Override
    public void step(JsonNode metrics) {
        started = true;
        long step = metrics.path("step").asLong();
        losses.add(metrics.path("loss").asDouble());
        eta.recordStep(metrics.path("seconds").asDouble());
        console.progress(
                Stage.TRAIN.title(),
                (double) step / steps,
                new FittedLine()
                        .add("step " + step + "/" + steps)
                        .add(String.format(Locale.ROOT, "loss %.2f", losses.get(losses.size() - 1)))
                        .addSparkline(losses, 2)
                        .add(
                                String.format(
                                        Locale.ROOT,
                                        "%,d tok/s",
                                        Math.round(metrics.path("tokens_per_second")
                                                .asDouble())),
                                1)
                        .add("left " + Eta.format(eta.secondsLeft(steps - step))));
        KillPlan.Kill next = pendingKills.peek();
        if (next != null && next.step() <= step && step < steps && joinedSlots.contains(next.slot())) {
            pendingKills.poll();
            if (killWorker.test(next.slot())) {
                joinedSlots.remove(next.slot());
                console.println("  step " + step + ": killed worker w" + next.slot() + " (kill -9), as you asked");
            }
        }
    }

    @Override
    public void event(JsonNode event) {
        String worker = event.path("worker").asText("");
        switch (event.path("type").asText()) {
            case "recovered" ->
                console.println(String.format(
                        Locale.ROOT,
                        "  step %d: recovered in %.2f s; the result is unaffected",
                        event.path("step").asLong(),
                        event.path("recovery_seconds").asDouble()));
            case "joined" -> {
                joinedSlots.add(slot(worker));
                if (started) {
                    console.println("  worker " + worker + " has restarted and rejoins the run");
                }
            }
            case "lost" -> joinedSlots.remove(slot(worker));
            case "expelled", "faulty", "disputed", "overdue", "non_finite", "differs", "failed" -> {
                if (event.path("type").asText().equals("expelled")) {
                    joinedSlots.remove(slot(worker));
                }
                console.println("  " + event.path("type").asText() + " " + worker + ": "
                        + event.path("reason").asText());
            }
            default -> {}
        }
    }

    /** The slot of a worker such as {@code node-1/w2}. */
    private static int slot(String worker) {
        return Integer.parseInt(worker.substring(worker.lastIndexOf('w') + 1));
    }

    @Override
    public void state(JobView job) {}
}
