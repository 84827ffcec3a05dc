package org.steelworks.ops.serve;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.core.spec.Thinking;
import org.steelworks.eval.inference.GpuMemoryPlan;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.ModelSize;
import org.steelworks.eval.inference.SharedGenerator;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.tensor.GpuProbe;

/**
 * Holds a server's models by name and loads each on first use. If memory runs out, the least recently used idle model
 * is evicted. A base model counts once, however many adapters share it. Thread-safe.
 */
final class ModelRegistry implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ModelRegistry.class);

    /**
     * A model's name and location.
     *
     * @param tokenizer the tokenizer folder, or null for the model's own
     * @param base overrides an adapter's base model, or null
     */
    record ModelLocation(String name, Path path, Path tokenizer, Path base) {}

    /**
     * The resource limits and options for serving.
     *
     * @param memoryBytes the bytes available for all weights and KV caches
     * @param slots the maximum number of concurrent sequences per model
     * @param maxQueuedRequests the maximum number of queued requests per model
     * @param classes whether chat answers are constrained to each model's classes
     */
    record Settings(ModelDevice device, long memoryBytes, int slots, int maxQueuedRequests, boolean classes) {}

    private static final class ModelEntry {
        private final ModelLocation location;
        private CompletableFuture<ServedModel> model;
        private ServedModel loaded;
        /** The model's memory, excluding weights shared with other models. */
        private long bytes;

        private ModelSize.SharedWeights shared;
        private int leases;
        private long lastUse;
        /** The newest checkpoint step at load time. Accessed only on the loader thread. */
        private long step;

        private ModelEntry(ModelLocation location) {
            this.location = location;
        }
    }

    /** A model that stays loaded until this is closed. */
    final class Lease implements AutoCloseable {
        private final ModelEntry entry;
        private final ServedModel model;
        private boolean closed;

        private Lease(ModelEntry entry, ServedModel model) {
            this.entry = entry;
            this.model = model;
        }

        String name() {
            return entry.location.name;
        }

        ServedModel model() {
            return model;
        }

        @Override
        public void close() {
            synchronized (ModelRegistry.this) {
                if (!closed) {
                    closed = true;
                    entry.leases--;
                }
            }
        }
    }

    private final Map<String, ModelEntry> entries = new LinkedHashMap<>();
    private final Settings settings;
    /** The GPU's memory before any model was loaded, or empty on a CPU. */
    private final Optional<GpuBudget> gpu;
    /** Bytes for all models on their device. */
    private final long memoryBytes;

    private final ExecutorService loader =
            Executors.newSingleThreadExecutor(task -> new Thread(task, "steel-model-loader"));
    private long accessCounter;

    /** @param locations the models, with unique names; the first is the default */
    ModelRegistry(List<ModelLocation> locations, Settings settings) {
        locations.forEach(location -> entries.put(location.name, new ModelEntry(location)));
        this.settings = settings;
        this.gpu = settings.device.isGpu() ? GpuProbe.find() : Optional.empty();
        this.memoryBytes =
                Math.min(settings.memoryBytes, gpu.map(GpuBudget::usableBytes).orElse(Long.MAX_VALUE));
    }

    /** Returns all model names, starting with the default. */
    synchronized List<String> names() {
        return List.copyOf(entries.keySet());
    }

    /** Returns a model if it is loaded, without taking a lease. */
    synchronized Optional<ServedModel> loaded(String name) {
        return Optional.ofNullable(entries.get(name)).map(entry -> entry.loaded);
    }

    /**
     * Leases a model, loading it if necessary.
     *
     * @param name the model's name, or null for the default
     */
    CompletionStage<Lease> lease(String name) {
        ModelEntry entry;
        CompletableFuture<ServedModel> model;
        synchronized (this) {
            entry = name == null ? entries.values().iterator().next() : entries.get(name);
            if (entry == null) {
                throw ApiError.noSuchModel("there is no model '" + name + "' here, only "
                        + String.join(", ", entries.keySet()) + " (GET /v1/models)");
            }
            entry.leases++;
            accessCounter++;
            entry.lastUse = accessCounter;
            if (entry.model == null) {
                entry.model = CompletableFuture.supplyAsync(() -> load(entry), loader);
            } else if (entry.leases == 1 && entry.loaded != null) {
                entry.model = CompletableFuture.supplyAsync(() -> reloadIfNewer(entry), loader);
            }
            model = entry.model;
        }
        return model.handle((loaded, failure) -> {
            Lease lease = new Lease(entry, loaded);
            if (failure == null) {
                return lease;
            }
            lease.close();
            throw failure instanceof CompletionException wrapped ? wrapped : new CompletionException(failure);
        });
    }

    /** Reloads an idle model if its run has published a newer checkpoint. */
    private ServedModel reloadIfNewer(ModelEntry entry) {
        ServedModel old = entry.loaded;
        if (old == null) {
            return load(entry);
        }
        long step = newestStep(entry.location);
        if (step <= entry.step) {
            return old;
        }
        LOG.info("model {} is updated from step {} to step {}", entry.location.name, entry.step, step);
        old.close();
        synchronized (this) {
            entry.loaded = null;
            entry.bytes = 0;
        }
        return load(entry);
    }

    private static long newestStep(ModelLocation location) {
        try {
            return CheckpointLocation.newestStep(location.path).orElse(-1);
        } catch (IOException e) {
            LOG.warn("the checkpoints of {} cannot be listed: {}", location.path, e.toString());
            return -1;
        }
    }

    private ServedModel load(ModelEntry entry) {
        ModelLocation location = entry.location;
        try {
            entry.step = newestStep(location);
            long[] requiredBytes = new long[1];
            ModelChoice choice = new ModelChoice(location.path, location.tokenizer, location.base, Thinking.AUTO);
            ServedModel model = ServedModel.load(choice, settings.device, settings.classes, this::limits, size -> {
                requiredBytes[0] = unsharedBytes(location.name, size);
                evictUntilFits(location.name, requiredBytes[0], size.shared());
            });
            synchronized (this) {
                entry.loaded = model;
                entry.bytes = requiredBytes[0];
                entry.shared = model.size().shared();
            }
            if (model.isContextMemoryLimited()) {
                LOG.warn(
                        "model {} is served with a context of {} tokens; a longer one needs more {}",
                        location.name,
                        model.contextLength(),
                        isLimitedByGpu() ? "free GPU memory" : "--memory");
            }
            return model;
        } catch (IOException | RuntimeException | LinkageError e) {
            synchronized (this) {
                entry.model = null;
            }
            if (e instanceof ApiError apiError) {
                throw apiError;
            }
            LOG.warn("model {} at {} cannot be loaded: {}", location.name, location.path, e.toString());
            throw ApiError.failed("the model " + location.name + " cannot be loaded: " + e.getMessage());
        }
    }

    private boolean isLimitedByGpu() {
        return memoryBytes < settings.memoryBytes;
    }

    /**
     * Returns a model's memory need, excluding shared weights. Rejects a model that cannot run on the GPU before it
     * evicts others.
     */
    private long unsharedBytes(String name, ModelSize size) {
        gpu.flatMap(budget ->
                        GpuMemoryPlan.rejectionReason(name, size, budget, settings.slots, KvCacheRule.MIN_CONTEXT))
                .ifPresent(reason -> {
                    throw ApiError.failed(reason);
                });
        SharedGenerator.Limits limits = limits(size);
        long bytes = size.bytes(settings.slots, limits.kvCacheBudgetBytes() + limits.prefixCacheBytes())
                - size.shared().bytes();
        // Cap the estimate, so that a model that needs the GPU's safety margin can still be loaded alone.
        return isLimitedByGpu() ? Math.min(bytes, memoryBytes) : bytes;
    }

    private SharedGenerator.Limits limits(ModelSize size) {
        long cacheBytes = KvCacheRule.bytes(size, settings.slots, memoryBytes);
        return new SharedGenerator.Limits(settings.slots, settings.maxQueuedRequests, cacheBytes, cacheBytes / 2);
    }

    private void evictUntilFits(String name, long unsharedBytes, ModelSize.SharedWeights base) {
        for (; ; ) {
            ModelEntry victim;
            synchronized (this) {
                Set<ModelSize.SharedWeights> bases = entries.values().stream()
                        .filter(entry -> entry.loaded != null)
                        .map(entry -> entry.shared)
                        .collect(Collectors.toSet());
                long used = entries.values().stream()
                                .mapToLong(entry -> entry.bytes)
                                .sum()
                        + bases.stream()
                                .mapToLong(ModelSize.SharedWeights::bytes)
                                .sum();
                long bytes = unsharedBytes + (bases.contains(base) ? 0 : base.bytes());
                if (used + bytes <= memoryBytes) {
                    return;
                }
                victim = entries.values().stream()
                        .filter(entry -> entry.loaded != null && entry.leases == 0)
                        .min(Comparator.comparingLong(entry -> entry.lastUse))
                        .orElseThrow(() -> tooLarge(name, bytes, used));
                victim.model = null;
            }
            LOG.info("model {} is unloaded to make room for {}", victim.location.name, name);
            victim.loaded.close();
            synchronized (this) {
                victim.loaded = null;
                victim.bytes = 0;
            }
        }
    }

    private ApiError tooLarge(String name, long bytes, long used) {
        String sizes =
                "the model " + name + " needs " + mebibytes(bytes) + " MiB of the server's " + mebibytes(memoryBytes);
        return used == 0
                ? ApiError.failed(sizes + ": start the server with more --memory, or with fewer --slots")
                : ApiError.unavailable(sizes + ", and " + mebibytes(used) + " are in use: try again in a moment");
    }

    private static long mebibytes(long bytes) {
        return (bytes + (1 << 20) - 1) >> 20;
    }

    /** Stops all generation and frees all models. */
    @Override
    public void close() {
        loader.shutdown();
        List<ServedModel> models;
        synchronized (this) {
            models = entries.values().stream()
                    .map(entry -> entry.loaded)
                    .filter(model -> model != null)
                    .toList();
        }
        models.forEach(ServedModel::close);
    }
}
