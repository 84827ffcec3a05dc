package org.steelworks.ops.node.dashboard.page;

import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.machine.GpuHealth;

/** Selects the members, GPUs and workers that need attention, so that long tables can list them first. */
public final class NeedsAttention {
    private NeedsAttention() {}

    public static boolean member(ClusterView.Member member) {
        return !member.reachable()
                || !(member.status().equals("up") || member.status().equals("away"));
    }

    public static boolean gpu(GpuHealth gpu) {
        return gpu.problem() != null || throttled(gpu) || gpu.showsDamage();
    }

    /** Reaching the power cap is normal under full load. */
    public static boolean throttled(GpuHealth gpu) {
        return gpu.throttling() != null
                && gpu.throttling().stream().anyMatch(cause -> cause != GpuHealth.Throttle.POWER_CAP);
    }

    public static boolean worker(WorkerView worker) {
        return worker.state() == WorkerView.State.LOST
                || worker.state() == WorkerView.State.RESTARTING
                || worker.state() == WorkerView.State.STOPPED
                || worker.exclusion() != null;
    }
}
