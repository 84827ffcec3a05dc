package org.steelworks.ops.workflow.finetune;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.tensor.DeviceMissingException;

/**
 * Derives the workers' hardware from a cluster's status. A job may be assigned any worker, so the plan assumes the
 * weakest. It gets no GPU whose memory other programs have, so their memory counts only if every GPU lacks it.
 */
final class ClusterHardware {
    private static final Set<String> UNAVAILABLE = Set.of("lost", "restarting", "stopped", "drained", "excluded");
    private static final GpuBudget ASSUMED_GPU = GpuBudget.ofSize(24L << 30);

    private ClusterHardware() {}

    /** @param busy whether a job is running on the node */
    private record Node(JsonNode status, int workers, boolean busy) {
        JsonNode computeInfo() {
            return status.path("processors");
        }

        int gpus() {
            return computeInfo().path("gpus").asInt();
        }

        GpuBudget idleGpu() {
            return gpu(0);
        }

        GpuBudget freestGpu() {
            // Ignore memory in use on a busy node, because the running job will free it.
            long used = busy
                    ? 0
                    : elements(status.path("devices"))
                            .mapToLong(
                                    device -> device.path("memory_used_bytes").asLong())
                            .min()
                            .orElse(0);
            return gpu(used);
        }

        private GpuBudget gpu(long used) {
            long total = computeInfo().path("gpu_memory_bytes").asLong();
            return new GpuBudget(computeInfo().path("gpu_capability").asInt(), total, total - used)
                    .forWorkers((workers + gpus() - 1) / gpus());
        }
    }

    /** @throws DeviceMissingException if the user asked for GPUs, and no worker has one */
    static Hardware of(JsonNode status, Optional<TrainSpec.Device> requestedDevice, Consumer<String> log) {
        boolean cudaRequested = requestedDevice.equals(Optional.of(TrainSpec.Device.CUDA));
        List<Node> workerNodes = nodes(status);
        if (workerNodes.isEmpty()) {
            log.accept("warning: the cluster has no workers now, so the plan assumes "
                    + (cudaRequested
                            ? "one GPU with bf16 and " + GpuBudget.formatSize(ASSUMED_GPU.totalBytes())
                            : "one CPU worker"));
            return new Hardware(
                    false, cudaRequested ? List.of(ASSUMED_GPU.forWorkers(1)) : List.of(), 1, 1, Long.MAX_VALUE, false);
        }
        List<Node> withGpus =
                workerNodes.stream().filter(node -> node.gpus() > 0).toList();
        if (withGpus.size() == workerNodes.size()) {
            return weakest(workerNodes, cudaRequested || requestedDevice.isEmpty(), log);
        }
        String missingGpuMessage = "node "
                + workerNodes.stream()
                        .filter(node -> node.gpus() == 0)
                        .findFirst()
                        .orElseThrow()
                        .status()
                        .path("name")
                        .asText()
                + " has workers but no GPU that is set up: run steel gpu install there and restart the node";
        if (cudaRequested && withGpus.isEmpty()) {
            throw new DeviceMissingException(missingGpuMessage + ", or give --device cpu");
        }
        if (cudaRequested) {
            log.accept("warning: " + missingGpuMessage + ", or drain it");
        } else if (requestedDevice.isEmpty()
                && workerNodes.stream()
                        .anyMatch(node -> node.gpus() > 0
                                || !node.status().path("devices").isEmpty())) {
            log.accept("The job will use CPUs, because " + missingGpuMessage + ", or drain it");
        }
        return weakest(cudaRequested ? withGpus : workerNodes, cudaRequested, log);
    }

    private static Hardware weakest(List<Node> nodes, boolean onGpus, Consumer<String> log) {
        int workers = nodes.stream()
                .mapToInt(node -> Math.min(
                        node.workers(),
                        onGpus ? node.gpus() : node.status().path("cores").asInt(1)))
                .sum();
        return new Hardware(
                false,
                onGpus ? Collections.nCopies(workers, gpuToPlanFor(nodes, log)) : List.of(),
                workers,
                nodes.stream().mapToInt(Node::workers).max().orElseThrow(),
                nodes.stream()
                        .mapToLong(node -> node.status().path("memory_bytes").asLong())
                        .min()
                        .orElseThrow(),
                nodes.stream()
                        .allMatch(node -> node.computeInfo().path("cpu_bf16").asBoolean()));
    }

    /** The job fits every GPU once it is idle, and at least one of them now. */
    private static GpuBudget gpuToPlanFor(List<Node> nodes, Consumer<String> log) {
        GpuBudget idle = nodes.stream()
                .map(Node::idleGpu)
                .reduce(ClusterHardware::weaker)
                .orElseThrow();
        long free = nodes.stream()
                .mapToLong(node -> node.freestGpu().freeBytes())
                .max()
                .orElseThrow();
        if (free < idle.usableBytes()) {
            log.accept("warning: other programs use every GPU of the cluster, so the plan is for "
                    + GpuBudget.formatSize(free) + " instead of " + GpuBudget.formatSize(idle.freeBytes())
                    + " of GPU memory: submit the job after they have ended to use all of it");
        }
        return new GpuBudget(idle.capability(), idle.totalBytes(), Math.min(idle.freeBytes(), free));
    }

    private static GpuBudget weaker(GpuBudget first, GpuBudget second) {
        GpuBudget leastFree = first.freeBytes() <= second.freeBytes() ? first : second;
        return new GpuBudget(
                Math.min(first.capability(), second.capability()), leastFree.totalBytes(), leastFree.freeBytes());
    }

    private static List<Node> nodes(JsonNode status) {
        List<Node> nodes = new ArrayList<>();
        for (JsonNode node : status.path("nodes")) {
            List<JsonNode> workers = elements(status.path("workers"))
                    .filter(worker -> worker.path("node").equals(node.path("name")))
                    .filter(worker -> !UNAVAILABLE.contains(worker.path("state").asText()))
                    .toList();
            if (!workers.isEmpty()) {
                nodes.add(
                        new Node(node, workers.size(), workers.stream().anyMatch(worker -> worker.hasNonNull("job"))));
            }
        }
        return nodes;
    }

    private static Stream<JsonNode> elements(JsonNode array) {
        return StreamSupport.stream(array.spliterator(), false);
    }
}
