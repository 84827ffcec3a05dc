package org.steelworks.ops.node.dashboard;

import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.machine.GpuHealth;

/** Selects the members, GPUs and workers that need attention, so that long tables can list them first. */
final class NeedsAttention {
    private NeedsAttention() {}

    static boolean member(ClusterView.Member member) {
        return !member.reachable()
                || !(member.status().equals("up") || member.status().equals("away"));
    }

    static boolean gpu(GpuHealth gpu) {
        return gpu.problem() != null || throttled(gpu) || gpu.showsDamage();
    }

    /** Reaching the power cap is normal under full load. */
    static boolean throttled(GpuHealth gpu) {
        return gpu.throttling() != null
                && gpu.throttling().stream().anyMatch(cause -> cause != GpuHealth.Throttle.POWER_CAP);
    }

    static boolean worker(WorkerView worker) {
        return worker.state() == WorkerView.State.LOST
                || worker.state() == WorkerView.State.RESTARTING
                || worker.state() == WorkerView.State.STOPPED
                || worker.exclusion() != null;
    }
}
