package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.Trust;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.run.RunEvent;

/**
 * A device that turns wrong for every job, and an operator who repairs it some time after a verdict. After a verdict, every
 * job that the device spoiled must be repaired or marked. No job that it never touched may be marked.
 */
final class SimSharedDevice {
    /** A review that meets a folder in use is repeated after 30 s. */
    private static final long MARK_NS = 45_000 * MS;

    private static final long EXCLUSION_NS = 5_000 * MS;

    /** The wrong device, or -1. */
    int slot = -1;
    /** Whether the settings allow an automatic exclusion. */
    boolean excludesFaulty = true;

    private final SimWorld world;
    private final Map<SimJob, Long> awaitingSinceNs = new HashMap<>();
    private long wrongSinceNs;
    private long excludedNs = -1;
    private boolean found;
    private boolean repaired;

    SimSharedDevice(SimWorld world) {
        this.world = world;
    }

    void turnWrongAt(long atNs) {
        slot = world.random.nextInt(world.slots.size());
        wrongSinceNs = atNs;
        excludesFaulty = world.random.nextInt(5) > 0;
    }

    boolean isWrong(int device) {
        return device == slot && world.now() >= wrongSinceNs && !repaired;
    }

    void onJournalled(String persistenceId, Object event) {
        if (slot < 0) {
            return;
        }
        if (event instanceof RunEvent.GenerationFormed formed && isMemberOf(formed.plan())) {
            world.jobs.stream()
                    .filter(job -> job.id != null && persistenceId.endsWith(job.id.value()))
                    .forEach(job -> onMember(job, formed.plan()));
        } else if (event instanceof JobEvent.DevicesChanged changed) {
            onChange(changed.change());
        }
    }

    private boolean isMemberOf(GenerationPlan plan) {
        return plan != null
                && plan.generation().members().stream()
                        .anyMatch(member -> member.worker().slot() == slot);
    }

    private void onMember(SimJob job, GenerationPlan plan) {
        world.check(
                excludedNs < 0
                        || world.now() - excludedNs < EXCLUSION_NS
                        || job.devices.firstSharedStep < Long.MAX_VALUE,
                "an excluded device joins " + job.id);
        job.devices.firstSharedStep =
                Math.min(job.devices.firstSharedStep, plan.base().step() + 1);
        job.corrupted = true;
    }

    private void onChange(DeviceEvent change) {
        if (change instanceof DeviceEvent.Found verdict) {
            world.check(
                    WorkerId.parse(verdict.finding().worker()).slot() == slot && world.now() >= wrongSinceNs,
                    "a healthy device is found wrong");
            world.note(() -> "the record has " + verdict.finding());
            if (!found) {
                found = true;
                world.schedule((5_000 + world.random.nextInt(40_000)) * MS, this::repair);
            }
        } else if (change instanceof DeviceEvent.Excluded) {
            excludedNs = world.now();
        } else if (change instanceof DeviceEvent.Readmitted) {
            excludedNs = -1;
        }
    }

    private void repair() {
        repaired = true;
        world.user.readmit(world.slots.get(slot));
    }

    /** Checks a job's state, as users see it. */
    void check(SimJob job, JobView view) {
        if (slot < 0) {
            return;
        }
        // A fork may inherit a dispute in which the device is a party, until the verdict reaches it.
        world.check(
                !isMarkedUntouched(job, view)
                        || (view.trust().inherited() && view.trust().devices().isEmpty()),
                job.id + " is marked although the device never touched it");
        world.check(
                view.state() != JobState.SUCCEEDED
                        || view.trust().state() != Trust.State.AUDITED
                        || !job.checks.isSpoiled(),
                job.id + " is audited although it is wrong");
        if (view.state().ended() && awaitsVerdict(job, view) && !world.diskFull) {
            long sinceNs = Math.max(world.disturbedUntilNs(), awaitingSinceNs.computeIfAbsent(job, key -> world.now()));
            world.check(
                    world.now() - sinceNs < MARK_NS,
                    job.id
                            + (job.checks.isSpoiled()
                                    ? " is spoiled, but neither repaired nor marked: "
                                    : " stays marked: ")
                            + view.trust() + " " + job.audits.devices());
        } else {
            awaitingSinceNs.remove(job);
        }
    }

    private static boolean isMarkedUntouched(SimJob job, JobView view) {
        return view.isDoubtful() && job.devices.firstSharedStep == Long.MAX_VALUE;
    }

    /** Whether a verdict has yet to reach a job or its folder. A fork has no folder until its first launch. */
    boolean awaitsVerdict(SimJob job, JobView view) {
        return found
                && job.files != null
                && (isMarkedUntouched(job, view)
                        || (!(view.isDoubtful()
                                        && job.audits.trustAt(Long.MAX_VALUE).isDoubtful())
                                && job.checks.isSpoiled()));
    }
}
