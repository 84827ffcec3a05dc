package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.device.Trust;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;

/**
 * Sends requests to the scheduler. Like the command line, it repeats a request until it gets an answer.
 * A job has one request at a time, so its acknowledged state is exact.
 */
public final class SimUser {
    private static final long POLL_NS = 500 * MS;
    private static final long REPAIR_NS = 20_000 * MS;

    /** After this time, every kind of device that was away has returned. */
    private static final long PATIENCE_NS = 900_000 * MS;

    /** What the scheduler has acknowledged about a job. */
    public static final class Acknowledged {
        public boolean exists;
        public boolean stopped;
        /** Whether the job has ended, and the user will not resume it. */
        public boolean finished;

        public int priority;
        private final Deque<Runnable> requests = new ArrayDeque<>();
        private boolean asking;
        private int repairs;
        private int maxWorkers;
        private JobView view;
    }

    private final SimWorld world;
    private final Map<SimJob, Acknowledged> jobs = new LinkedHashMap<>();
    private final List<Runnable> unanswered = new ArrayList<>();

    SimUser(SimWorld world) {
        this.world = world;
    }

    boolean isDone() {
        return jobs.size() == world.jobs.size()
                && jobs.values().stream().allMatch(job -> job.finished && !job.asking)
                && jobs.entrySet().stream()
                        .noneMatch(entry -> entry.getValue().view != null
                                && world.sharedDevice.awaitsVerdict(entry.getKey(), entry.getValue().view));
    }

    /** The job's latest view, or null. */
    public JobView view(SimJob job) {
        return jobs.containsKey(job) ? jobs.get(job).view : null;
    }

    boolean isAccepted(SimJob job) {
        return jobs.containsKey(job) && (jobs.get(job).exists || jobs.get(job).finished);
    }

    public int maxWorkers(SimJob job) {
        return jobs.get(job).maxWorkers;
    }

    /** False once the deletion of the job is acknowledged. */
    public boolean mayExist(SimJob job) {
        return jobs.get(job).asking || jobs.get(job).exists;
    }

    // ---- requests

    void submit(SimJob job) {
        Acknowledged known = new Acknowledged();
        known.priority = job.priority;
        known.maxWorkers = job.maxWorkers;
        jobs.put(job, known);
        String name = job.dir.getFileName().toString();
        ask(
                job,
                "submit",
                replyTo -> new JobScheduler.Submit(
                        name,
                        job.recipe(),
                        "recipe.yaml",
                        "/simulated",
                        job.dir.toString(),
                        name,
                        job.priority,
                        null,
                        null,
                        job.point == null ? null : "sweep",
                        0,
                        job.timeLimitSeconds,
                        job.point,
                        replyTo),
                answer -> {
                    world.observe(each -> each.onSubmissionAnswered(job, answer));
                    job.id = ((JobAnswer.Accepted) answer).job().id();
                    known.exists = true;
                });
    }

    /** The job is resumed or deleted some time after it has stopped. */
    void stop(SimJob job) {
        ask(job, "stop", replyTo -> new JobScheduler.Stop(job.id, replyTo), answer -> jobs.get(job).stopped = true);
    }

    private void resume(SimJob job) {
        JobView view = jobs.get(job).view;
        // The limit doubles, so that a job ends even if its start takes longer than its first limit.
        long limit = view == null || view.time() == null ? 0 : 2 * view.time().usedSeconds() + job.timeLimitSeconds;
        ask(
                job,
                "resume",
                replyTo -> new JobScheduler.Resume(job.id, false, null, limit, replyTo),
                answer -> jobs.get(job).stopped = false);
    }

    void setPriority(SimJob job, int priority) {
        ask(
                job,
                "priority " + priority,
                replyTo -> new JobScheduler.SetPriority(job.id, priority, replyTo),
                answer -> jobs.get(job).priority = priority);
    }

    void scale(SimJob job, int workers) {
        ask(job, "scale to " + workers, replyTo -> new JobScheduler.Scale(job.id, workers, null, replyTo), answer -> {
            jobs.get(job).maxWorkers = workers;
            job.minWorkers = Math.min(job.minWorkers, workers);
        });
    }

    void addData(SimJob job) {
        ask(
                job,
                "add data",
                replyTo -> new JobScheduler.AddData(job.id, List.of("/simulated/more"), null, replyTo),
                answer -> {});
    }

    void delete(SimJob job) {
        ask(job, "delete", replyTo -> new JobScheduler.Delete(job.id, false, replyTo), answer -> {
            if (!(answer instanceof JobAnswer.Refused refused) || refused.cause() == JobAnswer.Cause.NOT_FOUND) {
                Acknowledged known = jobs.get(job);
                known.exists = false;
                known.finished = true;
                known.view = null;
                known.requests.clear();
            }
        });
    }

    private void ask(
            SimJob job,
            String name,
            Function<ActorRef<JobAnswer>, JobScheduler.Command> request,
            Consumer<JobAnswer> onAnswer) {
        Acknowledged known = jobs.get(job);
        if (known == null || (known.finished && !known.exists)) {
            return;
        }
        known.requests.add(new Runnable() {
            private int attempt;

            @Override
            public void run() {
                int current = ++attempt;
                unanswered.add(this);
                world.control.tell(request.apply(SimRef.on("user", "answers", answer -> {
                    if (attempt == current && world.control.isHeard() && unanswered.remove(this)) {
                        onAnswer(answer);
                    }
                })));
                if (!world.control.isUp() && unanswered.remove(this)) {
                    world.schedule(POLL_NS, this);
                }
            }

            private void onAnswer(JobAnswer answer) {
                if (answer instanceof JobAnswer.Refused refused && refused.cause() == JobAnswer.Cause.UNAVAILABLE) {
                    world.schedule(POLL_NS, this);
                    return;
                }
                onAnswer.accept(answer);
                world.note(() -> "request for " + job.id + ": " + name
                        + (answer instanceof JobAnswer.Refused refused ? " is refused: " + refused.reason() : ""));
                known.asking = false;
                askNext(known);
            }
        });
        askNext(known);
    }

    private void askNext(Acknowledged known) {
        if (!known.asking && !known.requests.isEmpty()) {
            known.asking = true;
            world.schedule(0, known.requests.poll());
        }
    }

    void onConnectionLost() {
        unanswered.forEach(request -> world.schedule(POLL_NS, request));
        unanswered.clear();
    }

    /** An operator repairs the device, and readmits it. */
    void onExcluded(SimSlot slot) {
        world.note(() -> slot.id + " is excluded");
        world.count(Situation.EXCLUSION);
        if (!world.sharedDevice.exists()) {
            world.schedule(REPAIR_NS, () -> readmit(slot));
        }
    }

    // ---- the list of jobs

    void poll() {
        long process = world.control.process();
        world.control.tell(new JobScheduler.ListJobs(null, 200, SimRef.on("user", "list", answer -> {
            if (answer instanceof JobAnswer.Listed listed && world.control.process() == process) {
                world.control.onServing();
                jobs.forEach((job, known) -> onView(
                        job,
                        known,
                        listed.jobs().stream()
                                .filter(view -> view.dir().equals(job.dir.toString()))
                                .findFirst()
                                .orElse(null)));
            }
        })));
        // Listing the jobs is expensive, so the user of a long schedule looks less often.
        world.schedule(world.now() > 60_000 * MS ? Math.max(4 * POLL_NS, world.now() / 100) : POLL_NS, this::poll);
    }

    private void onView(SimJob job, Acknowledged known, JobView view) {
        JobView before = known.view;
        known.view = view;
        if (known.asking) {
            return;
        }
        world.observe(each -> each.onListed(job, known, view));
        if (view == null) {
            return;
        }
        if (before == null || before.state() != view.state()) {
            world.note(() -> job.id + " is " + view.state() + " " + view.reason());
        }
        world.observe(each -> each.onView(job, view));
        world.kinds.onView(view);
        if (view.state() == JobState.QUEUED
                && world.now() > PATIENCE_NS
                && world.kinds.mayMove(job)
                && view.reason().contains("--new-chapter` moves it")) {
            // A running job can move to a kind with fewer workers than it needs to start again.
            ask(job, "new chapter", replyTo -> new JobScheduler.Resume(job.id, true, null, replyTo), answer -> {});
        }
        if (view.state().ended() && !known.finished) {
            onEnded(job, known, view);
        }
        if (known.finished && view.isDoubtful() && world.sharedDevice.exists()) {
            onMarked(job, known, view.trust());
        } else if (known.finished && view.state() == JobState.SUCCEEDED && job.ownerRepairs && known.repairs == 0) {
            onSucceeded(job, view.trust());
        }
    }

    /** Most owners ask for a repair. A dispute may recur for ever, so its repair is tried only once. */
    private void onMarked(SimJob job, Acknowledged known, Trust trust) {
        world.count(trust.inherited() ? Situation.DOUBTFUL_START : Situation.MARK);
        if (trust.isRepairable()
                && job.ownerRepairs
                && (known.repairs == 0 || !trust.devices().isEmpty())) {
            world.count(Situation.REPAIR);
            repair(job);
        }
    }

    /** Those owners also recompute the steps whose audits a finding about a known device has revoked. */
    private void onSucceeded(SimJob job, Trust trust) {
        if (trust.revokedSteps().isPresent() && !trust.devices().isEmpty()) {
            repair(job);
        }
    }

    void repair(SimJob job) {
        jobs.get(job).repairs++;
        jobs.get(job).finished = false;
        resume(job);
    }

    private void onEnded(SimJob job, Acknowledged known, JobView view) {
        world.observe(each -> each.onEnded(job, view));
        world.countIf(view.cause().is(ReasonCode.HALVING_DROPPED), Situation.POINT_DROPPED);
        world.countIf(view.cause().is(ReasonCode.TIME_LIMIT), Situation.TIME_RAN_OUT);
        boolean failed = view.state() == JobState.FAILED;
        if (view.state() == JobState.SUCCEEDED) {
            known.finished = true;
        } else if (failed && job.failedAtBadData(view)) {
            world.count(Situation.FAILURE_AT_A_NON_FINITE_STEP);
            known.finished = true;
        } else if (failed && job.failedInReplay(view)) {
            job.devices.replayFailed = true;
            known.finished = true;
        } else if (world.random.nextInt(world.faultsEnded() ? 1 : 3) == 0) {
            resume(job);
        }
    }

    void readmit(SimSlot slot) {
        world.note(() -> slot.id + " is repaired");
        world.jobs.forEach(job -> job.devices.repair(slot.id.slot()));
        Runnable request = new Runnable() {
            @Override
            public void run() {
                if (!world.control.isUp()) {
                    world.schedule(POLL_NS, this);
                    return;
                }
                unanswered.add(this);
                world.control.tell(new JobScheduler.Readmit(slot.id.toString(), SimRef.on("user", "answers", answer -> {
                    if (world.control.isHeard()
                            && unanswered.remove(this)
                            && answer instanceof JobAnswer.Refused refused
                            && refused.cause() == JobAnswer.Cause.UNAVAILABLE) {
                        world.schedule(POLL_NS, this);
                    }
                })));
            }
        };
        request.run();
    }
}
