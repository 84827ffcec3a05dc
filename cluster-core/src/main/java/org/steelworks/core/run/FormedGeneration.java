package org.steelworks.core.run;

import java.util.List;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;

/**
 * What a run's device history needs of a generation's plan.
 *
 * @param decidedIn the generation that decided the base step, or 0 if the workers load it from a file
 */
record FormedGeneration(long number, List<WorkerId> workers, long baseStep, long decidedIn) {
    static FormedGeneration of(GenerationPlan plan) {
        return new FormedGeneration(
                plan.generation().number(),
                plan.generation().members().stream().map(Member::worker).toList(),
                plan.base().step(),
                plan.base().source() == Base.Source.MEMBERS ? plan.decidedIn() : 0);
    }

    DeviceHistory addTo(DeviceHistory history, WorkerDevices devices, long ledgerStep, long nowMs) {
        return history.onGeneration(number, devices.participants(workers), baseStep, decidedIn, ledgerStep, nowMs);
    }
}
