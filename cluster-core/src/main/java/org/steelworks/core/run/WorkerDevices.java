package org.steelworks.core.run;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.device.Participant;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.spec.TrainSpec;

/** Which device each worker of a run has. A run that trains on the CPU names all devices by their workers. */
final class WorkerDevices {
    private final boolean trainsOnGpus;
    private final Map<WorkerId, String> gpus = new HashMap<>();
    private final Map<WorkerId, String> sharedGpus = new HashMap<>();

    WorkerDevices(TrainSpec.Device device) {
        this.trainsOnGpus = device == TrainSpec.Device.CUDA;
    }

    /** See {@link SlotProtocol.Claimed}. */
    void onClaimed(WorkerId worker, String gpu, String sharedGpu) {
        sharedGpus.put(worker, sharedGpu);
        gpus.put(worker, gpu);
    }

    /** The worker's card may have changed since its last answer to a claim. */
    void forget(WorkerId worker) {
        gpus.remove(worker);
    }

    Participant participant(WorkerId worker) {
        String name = worker.toString();
        if (!trainsOnGpus) {
            return new Participant.NamedDevice(name);
        }
        if (!gpus.containsKey(worker)) {
            return new Participant.UnknownDevice(name);
        }
        if (!sharedGpus.get(worker).isEmpty()) {
            return new Participant.SharedGpu(name, sharedGpus.get(worker));
        }
        String gpu = gpus.get(worker);
        return gpu.isEmpty() ? new Participant.NamedDevice(name) : new Participant.OwnGpu(name, gpu);
    }

    List<Participant> participants(List<WorkerId> workers) {
        return workers.stream().map(this::participant).toList();
    }

    /** The exclusion of a worker's GPU also applies to a run that trains on the CPU. */
    Optional<Exclusion> exclusionOf(WorkerId worker, DeviceReport cluster) {
        return cluster.exclusionOf(worker.toString(), gpus.getOrDefault(worker, ""));
    }
}
