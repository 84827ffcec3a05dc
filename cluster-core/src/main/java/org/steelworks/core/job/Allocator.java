package org.steelworks.core.job;

import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.steelworks.core.id.JobId;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.schedule.Capacity;
import org.steelworks.core.schedule.Demand;
import org.steelworks.core.schedule.DeviceRule;
import org.steelworks.core.schedule.Grants;
import org.steelworks.core.schedule.Policy;
import org.steelworks.core.spec.TrainSpec;

/** Applies the {@link Policy} to the jobs, and tells the runs their grants. Runs in the scheduler's actor. */
final class Allocator {
    /** Nodes return one by one after a restart or a partition. No run gives way for missing workers until then. */
    private static final long SETTLING_MS = 10_000;

    /** What a recipe's text says about the job's workers. */
    private record Needs(String recipe, int usableWorkers, boolean gpu) {}

    private final JobSettings settings;
    private final ActiveRuns runs;
    private final JobWatch watch;
    private final Clock clock;
    private final Map<JobId, Needs> needs = new HashMap<>();
    private Capacity capacity;
    private long countedMs;
    private boolean waitsForTime;

    Allocator(JobSettings settings, ActiveRuns runs, JobWatch watch, Clock clock) {
        this.settings = settings;
        this.runs = runs;
        this.watch = watch;
        this.clock = clock;
        this.capacity = new Capacity(0, 0, settings.maxRunning());
        this.countedMs = clock.millis();
    }

    void onCounted(JobScheduler.WorkersCounted counted) {
        Capacity next = new Capacity(counted.workers(), counted.gpus(), settings.maxRunning());
        if (!next.equals(capacity)) {
            capacity = next;
            countedMs = clock.millis();
        }
    }

    /** Whether a later decision may differ although nothing else changes. */
    boolean waitsForTime() {
        return waitsForTime;
    }

    /**
     * Tells the runs their journalled grants, and returns the events of the next changes. Call it again once those are
     * journalled. A request to pause is not journalled, because the next scheduler comes to the same decision.
     */
    List<JobEvent> decide(JobTable table) {
        needs.keySet()
                .removeIf(id -> table.find(id) == null || table.find(id).state().ended());
        List<Demand> jobs = table.all().stream()
                .filter(job -> !job.state().ended())
                .map(job -> demand(table, job))
                .toList();
        List<Demand> running = jobs.stream().filter(job -> job.run() != null).toList();
        announceGrants(running);
        Grants grants = settings.policy().decide(jobs, capacity);
        boolean settling = Math.abs(clock.millis() - countedMs) < SETTLING_MS
                && running.stream().mapToInt(job -> job.run().granted()).sum() > capacity.workers();
        if (settling) {
            grants.resized().clear();
            grants.paused().clear();
            running.forEach(job -> grants.reasons().remove(job.job()));
        }
        waitsForTime =
                settling || !grants.deferred().isEmpty() || !grants.paused().isEmpty();
        watch.waitReasons(grants.reasons());
        running.forEach(job -> prepareChange(job, grants));
        return events(table, grants);
    }

    private void announceGrants(List<Demand> running) {
        Map<JobId, Integer> gpus = DeviceRule.gpusOfCpuJobs(running, capacity);
        for (Demand job : running) {
            RunSlot slot = runs.find(job.job());
            int workers = job.run().granted();
            if (slot != null && job.size().gpu()) {
                slot.scale(new RunCommand.Scale(workers, workers));
            } else if (slot != null && workers > 0) {
                slot.scale(new RunCommand.Scale(workers, gpus.getOrDefault(job.job(), RunCommand.Scale.ANY)));
            }
        }
    }

    private void prepareChange(Demand job, Grants grants) {
        RunSlot slot = runs.find(job.job());
        if (slot == null || !slot.isAlive()) {
            return;
        }
        slot.hold().onWanted(grants.deferred().contains(job.job()), clock.millis());
        if (grants.paused().contains(job.job())) {
            slot.pause(grants.reasons().get(job.job()));
        } else if (grants.resized().containsKey(job.job())) {
            slot.hold().onResized(job.run().granted(), grants.resized().get(job.job()));
        }
    }

    private List<JobEvent> events(JobTable table, Grants grants) {
        long fence = table.fence();
        long now = clock.millis();
        List<JobEvent> events = new ArrayList<>();
        for (Grants.Start start : grants.starts()) {
            String id = start.job().value();
            events.add(new JobEvent.Launched(
                    fence, now, id, table.find(start.job()).attempt() + 1, start.workers()));
            if (!start.overtaken().isEmpty()) {
                events.add(new JobEvent.Overtook(
                        fence,
                        now,
                        id,
                        start.overtaken().stream().map(JobId::value).sorted().toList()));
            }
        }
        grants.resized()
                .forEach((job, workers) -> events.add(
                        workers > table.find(job).workers()
                                ? new JobEvent.Widened(fence, now, job.value(), workers)
                                : new JobEvent.Narrowed(fence, now, job.value(), workers)));
        grants.first().forEach(job -> events.add(new JobEvent.Placed(fence, now, job.value())));
        return events;
    }

    private Demand demand(JobTable table, Job job) {
        RunSlot slot = runs.find(job.id());
        Demand.Owner owner = new Demand.Owner(
                job.ownerName(), job.owner() == null ? 0 : job.owner().workers());
        if (slot != null && slot.hasReleasedWorkers()) {
            Demand.Run leaving = new Demand.Run(0, 0, Demand.Phase.LEAVING, job.overtaken());
            Demand.Size nothing = new Demand.Size(0, 0, false, false);
            return new Demand(
                    job.id(), owner, job.priority(), job.order(), nothing, job.exempt(), job.place(), leaving);
        }
        Demand.Run run = job.state().active()
                ? new Demand.Run(
                        job.workers(),
                        Math.max(job.workers(), members(table, job, slot)),
                        phase(job, slot),
                        job.overtaken())
                : null;
        return new Demand(
                job.id(), owner, job.priority(), job.order(), size(job, slot), job.exempt(), job.place(), run);
    }

    /** Until a run has found its workers again after a failover, the journal says how many it has. */
    private int members(JobTable table, Job job, RunSlot slot) {
        JobEvent.Regrouped journalled = table.latestGeneration(job.id());
        if (settings.policy() == Policy.QUEUE) {
            return 0;
        } else if (slot != null && slot.group() != null) {
            return slot.group().members().size();
        }
        return job.state() == JobState.RUNNING && journalled != null ? journalled.workers() : 0;
    }

    private Demand.Phase phase(Job job, RunSlot slot) {
        if (slot != null && !slot.limits().canSave()) {
            return Demand.Phase.PINNED;
        } else if (job.state() == JobState.STOPPING || (slot != null && slot.isPausing())) {
            return Demand.Phase.LEAVING;
        }
        return slot != null && slot.hold().holds(clock.millis()) ? Demand.Phase.HOLDING : Demand.Phase.ELASTIC;
    }

    private Demand.Size size(Job job, RunSlot slot) {
        if (settings.policy() == Policy.QUEUE) {
            return new Demand.Size(job.minWorkers(), job.maxWorkers(), false, job.countsAsRun());
        }
        Needs need = needs.compute(
                job.id(), (id, known) -> known != null && known.recipe().equals(job.recipe()) ? known : needs(job));
        int max = job.isTraining() ? Math.min(need.usableWorkers(), job.maxWorkers()) : need.usableWorkers();
        int usable = Math.min(max, slot == null ? max : slot.limits().usableWorkers());
        // An idle evaluation must not keep out the paused run that it follows.
        boolean idle = slot != null && slot.limits().usableWorkers() == 0;
        return new Demand.Size(
                Math.min(usable, Math.max(1, job.minWorkers())), usable, need.gpu(), job.countsAsRun() && !idle);
    }

    private static Needs needs(Job job) {
        try {
            Map<String, String> values =
                    RecipeReader.yamlValuesByKey(job.recipe(), ActiveRuns.RECIPE_FILE, Path.of(job.dir()));
            ToIntFunction<String> number = key -> Integer.parseInt(values.get(key));
            boolean gpu = values.getOrDefault(job.isTraining() ? "train.device" : "eval.device", "")
                    .contains(TrainSpec.Device.CUDA.key());
            if (job.isTraining()) {
                int leafSequences = number.applyAsInt("train.micro_batch") * number.applyAsInt("train.accumulate");
                return new Needs(job.recipe(), number.applyAsInt("train.global_batch") / leafSequences, gpu);
            }
            return new Needs(job.recipe(), gpu ? number.applyAsInt("cluster.workers.max") : 0, gpu);
        } catch (RecipeException | NumberFormatException e) {
            // The job reports the invalid recipe when it starts.
            return new Needs(job.recipe(), job.maxWorkers(), false);
        }
    }
}
