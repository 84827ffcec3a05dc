package org.steelworks.core.job.journal;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.RandomDeviceEvents;
import org.steelworks.core.device.Trust;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobRecord;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.reason.Reason;

/** Draws a journal's events one after another, a tenth of a second apart, and applies them to its table. */
@NullUnmarked
final class JobHistory {
    final JobTable table = new JobTable();
    final List<JobEvent> events = new ArrayList<>();

    private final Random random;
    private long nowMs = 1_000_000;

    JobHistory(Random random, int length) {
        this.random = random;
        add(startScheduler());
        while (events.size() < length) {
            nowMs += 100;
            draw().forEach(this::add);
        }
    }

    long nowMs() {
        return nowMs;
    }

    private void add(JobEvent event) {
        events.add(event);
        table.apply(event);
    }

    private JobEvent startScheduler() {
        return new JobEvent.SchedulerStarted(table.fence() + 1, nowMs, "address", true, "node-" + random.nextInt(3));
    }

    private List<JobEvent> draw() {
        List<Job> jobs = List.copyOf(table.all());
        int choice = random.nextInt(30);
        if (choice == 0) {
            return List.of(random.nextBoolean() ? startScheduler() : new JobEvent.Alive(table.fence(), nowMs));
        } else if (choice < 4 || jobs.isEmpty()) {
            return List.of(submit());
        } else if (choice < 9) {
            List<String> ids = jobs.stream().map(job -> job.id().value()).toList();
            return RandomDeviceEvents.next(table.devices(), ids, nowMs, random).stream()
                    .<JobEvent>map(change -> new JobEvent.DevicesChanged(table.fence(), nowMs, change))
                    .toList();
        }
        if (choice == 9) {
            JobRecord moved = pick(table.records());
            return List.of(new JobEvent.Moved(table.fence(), nowMs, moved.id(), "/at/" + nowMs, null, null, null));
        }
        return List.of(pick(changesOf(pick(jobs))));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private JobEvent submit() {
        String kind = pick(List.of("sft", "pretrain", "prepare"));
        String id = table.nextId(kind, taken -> random.nextInt(5) == 0).value();
        return new TestJob(id)
                .key(random.nextBoolean() ? "key-" + id : null)
                .owner(new JobOwner(pick(List.of("ada", "bob")), 0, 0))
                .group("g")
                .submitted(table.fence(), nowMs)
                .completed(false, null, kind.equals("prepare") ? null : new SweepPoint("k", 2, 0, 8, 0, 8));
    }

    /** The events that a scheduler may write about a job in its present state. */
    private List<JobEvent> changesOf(Job job) {
        long fence = table.fence();
        String id = job.id().value();
        int small = 1 + random.nextInt(3);
        long step = job.step() + small;
        DeviceKind kind = DeviceKind.ofGpu("GPU " + small, 108);
        Reason reason = Reason.plain("at " + nowMs);
        if (job.state().ended()) {
            return List.of(
                    new JobEvent.Resumed(fence, nowMs, id, random.nextBoolean()),
                    new JobEvent.Deleted(fence, nowMs, id, random.nextBoolean(), List.of("notes-" + small)),
                    new JobEvent.Revised(
                            fence, nowMs, id, "recipe " + small, "/moved/" + id, 1, small, Arithmetic.NEWEST),
                    new JobEvent.Assessed(
                            fence,
                            nowMs,
                            id,
                            new Trust(pick(List.of(Trust.State.values())), reason, step, false, List.of())),
                    new JobEvent.Measured(fence, nowMs, id, new JobView.Results(1.0 / small, null, null)));
        } else if (job.state() == JobState.QUEUED) {
            JobEvent launched = new JobEvent.Launched(fence, nowMs, id, job.attempt() + 1, small);
            return List.of(
                    launched,
                    launched,
                    launched,
                    new JobEvent.Stopped(fence, nowMs, id, job.step()),
                    new JobEvent.TimeLimited(fence, nowMs, id, small),
                    new JobEvent.Scored(fence, nowMs, id, 1.0 / small),
                    new JobEvent.Judged(fence, nowMs, id, small > 1, reason),
                    new JobEvent.Placed(fence, nowMs, id),
                    new JobEvent.KindChosen(fence, nowMs, id, kind),
                    new JobEvent.PriorityChanged(fence, nowMs, id, small),
                    new JobEvent.Scaled(fence, nowMs, id, small));
        }
        List<String> queued = table.inState(JobState.QUEUED).stream()
                .map(other -> other.id().value())
                .toList();
        return List.of(
                new JobEvent.Running(fence, nowMs, id, step, small, 0),
                new JobEvent.Regrouped(fence, nowMs, id, small, small, 0),
                new JobEvent.StartsCounted(fence, nowMs, id, small),
                new JobEvent.KindFound(fence, nowMs, id, kind),
                new JobEvent.Overtook(fence, nowMs, id, queued),
                new JobEvent.Exempted(fence, nowMs, id, random.nextBoolean()),
                new JobEvent.Widened(fence, nowMs, id, 4),
                new JobEvent.Narrowed(fence, nowMs, id, 1),
                new JobEvent.Limited(fence, nowMs, id, small),
                new JobEvent.TimeCounted(fence, nowMs, id),
                new JobEvent.TimeRanOut(fence, nowMs, id, reason),
                new JobEvent.StopAsked(fence, nowMs, id),
                new JobEvent.Paused(fence, nowMs, id, step, reason),
                new JobEvent.Interrupted(fence, nowMs, id),
                new JobEvent.Stopped(fence, nowMs, id, step),
                JobEvent.Failed.of(fence, nowMs, id, step, reason),
                new JobEvent.Succeeded(fence, nowMs, id, step, Reason.NONE),
                new JobEvent.Succeeded(fence, nowMs, id, step, reason));
    }
}
