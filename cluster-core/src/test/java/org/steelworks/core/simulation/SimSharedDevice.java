package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.Finding;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobView;
import org.steelworks.core.run.RunEvent;

/** A device that turns wrong for every job, and an operator who repairs it some time after a verdict. */
public final class SimSharedDevice {
    /** The wrong device, or -1. */
    int slot = -1;
    /** Whether the settings allow an automatic exclusion. */
    public boolean excludesFaulty = true;

    private final SimWorld world;
    private long wrongSinceNs;
    private long excludedNs = -1;
    /** The first finding in the journal, or null. */
    private Finding finding;

    private boolean repaired;

    SimSharedDevice(SimWorld world) {
        this.world = world;
    }

    void turnWrongAt(long atNs) {
        slot = world.random.nextInt(world.slots.size());
        wrongSinceNs = atNs;
        excludesFaulty = world.random.nextInt(5) > 0;
    }

    public
    /** Makes a slot's device wrong from now on. */
    void turnWrong(SimSlot wrong) {
        slot = wrong.id.slot();
        wrongSinceNs = world.now();
        world.jobs.stream().filter(job -> isMemberOf(job.plan)).forEach(job -> onMember(job, job.plan));
    }

    boolean exists() {
        return slot >= 0;
    }

    boolean isWrong(int device) {
        return device == slot && world.now() >= wrongSinceNs && !repaired;
    }

    public boolean isRepaired() {
        return repaired;
    }

    Finding finding() {
        return finding;
    }

    public boolean isExcludedFor(long ns) {
        return excludedNs >= 0 && world.now() - excludedNs >= ns;
    }

    /** Whether the finding names this device, after it has turned wrong. */
    public boolean explains(Finding finding) {
        return WorkerId.parse(finding.worker()).slot() == slot && world.now() >= wrongSinceNs;
    }

    public boolean isMemberOf(GenerationPlan plan) {
        return plan != null
                && plan.generation().members().stream()
                        .anyMatch(member -> member.worker().slot() == slot);
    }

    void onRunEvent(SimJob job, RunEvent event) {
        if (event instanceof RunEvent.GenerationFormed formed && isMemberOf(formed.plan())) {
            onMember(job, formed.plan());
        }
    }

    private static void onMember(SimJob job, GenerationPlan plan) {
        job.devices.firstSharedStep =
                Math.min(job.devices.firstSharedStep, plan.base().step() + 1);
        job.corrupted = true;
    }

    void onJobEvent(JobEvent event) {
        if (exists() && event instanceof JobEvent.DevicesChanged changed) {
            onChange(changed.change());
        }
    }

    private void onChange(DeviceEvent change) {
        if (change instanceof DeviceEvent.Found verdict) {
            world.note(() -> "the record has " + verdict.finding());
            if (finding == null) {
                finding = verdict.finding();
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

    public boolean isMarkedUntouched(SimJob job, JobView view) {
        return exists() && view.isDoubtful() && !job.devices.wasTouched();
    }

    /** Whether a verdict has yet to mark a spoiled job or its folder. A fork has no folder until its first launch. */
    public boolean awaitsMark(SimJob job, JobView view) {
        return finding != null
                && job.files != null
                && job.devices.isSpoiled()
                && !(view.isDoubtful() && job.audits.trustAt(Long.MAX_VALUE).isDoubtful());
    }

    /** Whether a verdict has yet to lift the doubt about a job in which the device took no part. */
    public boolean awaitsClearance(SimJob job, JobView view) {
        return finding != null && job.files != null && isMarkedUntouched(job, view);
    }

    boolean awaitsVerdict(SimJob job, JobView view) {
        return awaitsMark(job, view) || awaitsClearance(job, view);
    }
}
