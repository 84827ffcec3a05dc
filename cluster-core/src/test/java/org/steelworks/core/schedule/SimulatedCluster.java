package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;

/** Carries out a policy's decisions in ticks of one step, and checks each decision. Starts, resizes and saves take time. */
final class SimulatedCluster {
    static final int TICK_SECONDS = 10;
    static final int SAVE_SECONDS = 60;
    static final int RESIZE_SECONDS = 20;
    private static final int START_SECONDS = 60;

    final List<SimulatedJob> jobs = new ArrayList<>();
    final Capacity capacity;
    long now;
    long usableIdleSeconds;
    long stalledSeconds;
    int pauses;
    /** When a job was last paused while it was shrinking. */
    long pausedWhileShrinkingAt = -1;

    private final Policy policy;
    private long submitted;
    private long places;
    private boolean changed;

    static final class SimulatedJob {
        final Demand submission;
        long work;
        long waitedSeconds;
        boolean running;
        int granted;
        int held;
        int resizes;
        long place = Demand.NO_PLACE;
        long startedAt;
        long lastPlace;
        Set<JobId> overtaken = new HashSet<>();
        long step;
        private long busyUntil;
        private long releasesAt;
        private boolean pausing;
        private GrantHold hold;

        SimulatedJob(Demand submission, long work) {
            this.submission = submission;
            this.work = work;
        }

        Demand demand(long nowSeconds) {
            Demand.Run run = !running
                    ? null
                    : new Demand.Run(
                            granted,
                            held,
                            pausing
                                    ? Demand.Phase.LEAVING
                                    : hold.holds(1000 * nowSeconds) ? Demand.Phase.HOLDING : Demand.Phase.ELASTIC,
                            overtaken);
            return new Demand(
                    submission.job(),
                    submission.owner(),
                    submission.priority(),
                    submission.order(),
                    submission.size(),
                    submission.exempt(),
                    place,
                    run);
        }
    }

    SimulatedCluster(Policy policy, Capacity capacity) {
        this.policy = policy;
        this.capacity = capacity;
    }

    /** @param gpus how many of the workers have a GPU */
    static Capacity capacity(int workers, int gpus, int maxRunning) {
        return new Capacity(Map.of(DeviceKind.ANY, workers - gpus, DeviceKind.ANY_GPU, gpus), maxRunning);
    }

    SimulatedJob submit(Demand.Owner owner, int priority, Demand.Size size, boolean exempt, long work) {
        submitted++;
        SimulatedJob job = new SimulatedJob(
                new Demand(
                        new JobId("job-" + submitted), owner, priority, submitted, size, exempt, Demand.NO_PLACE, null),
                work);
        jobs.add(job);
        changed = true;
        return job;
    }

    /** Forgets what the journal does not hold. */
    void failOver() {
        jobs.forEach(job -> {
            job.pausing = false;
            job.hold = new GrantHold();
        });
        changed = true;
    }

    void tick() {
        for (int round = 0; changed && decide(); round++) {
            assertThat(round).as("rounds until the grants are stable").isLessThan(10);
        }
        int free = capacity.workers(DeviceKind.ANY)
                - jobs.stream().mapToInt(job -> job.held).sum();
        int wanted = jobs.stream()
                .filter(job -> job.running || job.submission.size().min() <= free)
                .mapToInt(job -> job.submission.size().max() - job.held)
                .sum();
        usableIdleSeconds += (long) TICK_SECONDS * Math.min(free, wanted);
        now += TICK_SECONDS;
        jobs.forEach(this::advance);
        changed |= jobs.removeIf(job -> job.work <= 0);
    }

    private void advance(SimulatedJob job) {
        if (!job.running) {
            job.waitedSeconds += TICK_SECONDS;
        } else if (now <= job.busyUntil) {
            stalledSeconds += (long) TICK_SECONDS * job.held;
        } else {
            job.work -= (long) TICK_SECONDS * Math.max(1, job.granted);
            job.hold.onProgress(++job.step, job.resizes, job.granted, 1000 * now);
        }
        if ((job.pausing || job.held > job.granted) && now >= job.releasesAt) {
            job.running = !job.pausing;
            job.place = job.pausing ? Demand.placeAfterPause(job.submission.order(), job.overtaken) : job.place;
            job.granted = job.pausing ? 0 : job.granted;
            job.held = job.granted;
            job.pausing = false;
            changed = true;
        }
    }

    private boolean decide() {
        Grants grants = policy.decide(jobs.stream().map(job -> job.demand(now)).toList(), capacity);
        for (SimulatedJob job : jobs) {
            JobId id = job.submission.job();
            if (job.running) {
                job.hold.onWanted(grants.deferred().contains(id), 1000 * now);
            }
            if (grants.paused().contains(id)) {
                pause(job);
            } else if (grants.resized().containsKey(id)) {
                resize(job, grants.resized().get(id));
            } else if (grants.first().contains(id)) {
                job.place = ++places;
            }
        }
        grants.starts().forEach(this::start);
        check(grants);
        boolean journalled = !grants.starts().isEmpty()
                || !grants.resized().isEmpty()
                || !grants.first().isEmpty();
        changed = journalled || !grants.deferred().isEmpty();
        return journalled;
    }

    private void pause(SimulatedJob job) {
        assertThat(job.submission.exempt()).as("an exempt job is paused").isFalse();
        assertThat(jobs)
                .as("the job that a pause is for")
                .anyMatch(other -> !other.running
                        && (other.submission.priority() > job.submission.priority()
                                || job.overtaken.contains(other.submission.job())));
        pauses++;
        pausedWhileShrinkingAt = job.held > job.granted ? now : pausedWhileShrinkingAt;
        job.pausing = true;
        job.releasesAt = now + SAVE_SECONDS;
        job.busyUntil = job.releasesAt;
    }

    private void resize(SimulatedJob job, int workers) {
        job.hold.onResized(job.granted, workers);
        job.releasesAt = job.held > job.granted ? job.releasesAt : now + RESIZE_SECONDS;
        job.busyUntil = Math.max(job.busyUntil, now + RESIZE_SECONDS);
        job.granted = workers;
        job.held = Math.max(job.held, workers);
        job.resizes++;
    }

    private void start(Grants.Start start) {
        jobs.forEach(other -> other.overtaken.remove(start.job()));
        SimulatedJob job = jobs.stream()
                .filter(each -> each.submission.job().equals(start.job()))
                .findAny()
                .orElseThrow();
        assertThat(job.submission.exempt() && !start.overtaken().isEmpty())
                .as("an exempt job overtakes")
                .isFalse();
        job.running = true;
        job.granted = start.workers();
        job.held = start.workers();
        job.overtaken = new HashSet<>(start.overtaken());
        job.lastPlace = job.place;
        job.place = Demand.NO_PLACE;
        job.hold = new GrantHold();
        job.startedAt = now;
        job.busyUntil = now + START_SECONDS;
    }

    private void check(Grants grants) {
        assertThat(held(job -> true)).as("workers in use").isLessThanOrEqualTo(capacity.workers(DeviceKind.ANY));
        assertThat(held(job -> job.kind().hasGpu()))
                .as("GPUs in use")
                .isLessThanOrEqualTo(capacity.workers(DeviceKind.ANY_GPU));
        assertThat(jobs.stream().filter(job -> job.running).count()).isLessThanOrEqualTo(capacity.maxRunning());
        for (SimulatedJob job : jobs) {
            Demand asked = job.submission;
            boolean valid = job.running
                    ? job.granted >= asked.size().min()
                            && job.granted <= asked.size().max()
                            && (asked.owner().quota() == 0
                                    || held(asked::hasOwnerOf) <= asked.owner().quota())
                    : grants.reasons().containsKey(asked.job());
            if (!valid) {
                throw new AssertionError(job.demand(now) + " is outside its limits, or waits without a reason");
            }
        }
    }

    private int held(Predicate<Demand> filter) {
        return jobs.stream()
                .filter(job -> filter.test(job.submission))
                .mapToInt(job -> job.held)
                .sum();
    }
}
