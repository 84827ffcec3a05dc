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
import org.steelworks.eval.inference.GpuRoom;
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
    record Place(String name, Path path, Path tokenizer, Path base) {}

    /**
     * The resource limits for serving.
     *
     * @param memory the bytes available for all weights and KV caches
     * @param slots the maximum number of concurrent sequences per model
     * @param waiting the maximum number of queued requests per model
     */
    record Settings(ModelDevice device, long memory, int slots, int waiting) {}

    private static final class Shelf {
        private final Place place;
        private CompletableFuture<ServedModel> model;
        private ServedModel loaded;
        /** The model's memory, excluding weights shared with other models. */
        private long bytes;

        private ModelSize.Shared shared;
        private int users;
        private long lastUse;
        /** The newest checkpoint step at load time. Accessed only on the loader thread. */
        private long step;

        private Shelf(Place place) {
            this.place = place;
        }
    }

    /** A model that stays loaded until this is closed. */
    final class Lease implements AutoCloseable {
        private final Shelf shelf;
        private final ServedModel model;
        private boolean closed;

        private Lease(Shelf shelf, ServedModel model) {
            this.shelf = shelf;
            this.model = model;
        }

        String name() {
            return shelf.place.name;
        }

        ServedModel model() {
            return model;
        }

        @Override
        public void close() {
            synchronized (ModelRegistry.this) {
                if (!closed) {
                    closed = true;
                    shelf.users--;
                }
            }
        }
    }

    private final Map<String, Shelf> shelves = new LinkedHashMap<>();
    private final Settings settings;
    /** The GPU's memory before any model was loaded, or empty on a CPU. */
    private final Optional<GpuBudget> gpu;
    /** Bytes for all models on their device. */
    private final long memory;

    private final ExecutorService loader =
            Executors.newSingleThreadExecutor(task -> new Thread(task, "steel-model-loader"));
    private long uses;

    /** @param places the models, with unique names; the first is the default */
    ModelRegistry(List<Place> places, Settings settings) {
        places.forEach(place -> shelves.put(place.name, new Shelf(place)));
        this.settings = settings;
        this.gpu = settings.device.isGpu() ? GpuProbe.find() : Optional.empty();
        this.memory = Math.min(settings.memory, gpu.map(GpuBudget::usableBytes).orElse(Long.MAX_VALUE));
    }

    /** Returns all model names, starting with the default. */
    synchronized List<String> names() {
        return List.copyOf(shelves.keySet());
    }

    /** Returns a model if it is loaded, without taking a lease. */
    synchronized Optional<ServedModel> loaded(String name) {
        return Optional.ofNullable(shelves.get(name)).map(shelf -> shelf.loaded);
    }

    /**
     * Leases a model, loading it if necessary.
     *
     * @param name the model's name, or null for the default
     */
    CompletionStage<Lease> lease(String name) {
        Shelf shelf;
        CompletableFuture<ServedModel> model;
        synchronized (this) {
            shelf = name == null ? shelves.values().iterator().next() : shelves.get(name);
            if (shelf == null) {
                throw ApiError.noSuchModel("there is no model '" + name + "' here, only "
                        + String.join(", ", shelves.keySet()) + " (GET /v1/models)");
            }
            shelf.users++;
            uses++;
            shelf.lastUse = uses;
            if (shelf.model == null) {
                shelf.model = CompletableFuture.supplyAsync(() -> load(shelf), loader);
            } else if (shelf.users == 1 && shelf.loaded != null) {
                shelf.model = CompletableFuture.supplyAsync(() -> newest(shelf), loader);
            }
            model = shelf.model;
        }
        return model.handle((loaded, failure) -> {
            Lease lease = new Lease(shelf, loaded);
            if (failure == null) {
                return lease;
            }
            lease.close();
            throw failure instanceof CompletionException wrapped ? wrapped : new CompletionException(failure);
        });
    }

    /** Reloads an idle model if its run has published a newer checkpoint. */
    private ServedModel newest(Shelf shelf) {
        ServedModel old = shelf.loaded;
        if (old == null) {
            return load(shelf);
        }
        long step = newestStep(shelf.place);
        if (step <= shelf.step) {
            return old;
        }
        LOG.info("model {} is updated from step {} to step {}", shelf.place.name, shelf.step, step);
        old.close();
        synchronized (this) {
            shelf.loaded = null;
            shelf.bytes = 0;
        }
        return load(shelf);
    }

    private static long newestStep(Place place) {
        try {
            return CheckpointLocation.newestStep(place.path).orElse(-1);
        } catch (IOException e) {
            LOG.warn("the checkpoints of {} cannot be listed: {}", place.path, e.toString());
            return -1;
        }
    }

    private ServedModel load(Shelf shelf) {
        Place place = shelf.place;
        try {
            shelf.step = newestStep(place);
            long[] need = new long[1];
            ModelChoice choice = new ModelChoice(place.path, place.tokenizer, place.base, Thinking.AUTO);
            ServedModel model = ServedModel.load(choice, settings.device, this::limits, size -> {
                need[0] = ownBytes(place.name, size);
                makeRoom(place.name, need[0], size.shared());
            });
            synchronized (this) {
                shelf.loaded = model;
                shelf.bytes = need[0];
                shelf.shared = model.size().shared();
            }
            if (model.isShortened()) {
                LOG.warn(
                        "model {} is served with a context of {} tokens; a longer one needs more {}",
                        place.name,
                        model.longest(),
                        isLimitedByGpu() ? "free GPU memory" : "--memory");
            }
            return model;
        } catch (IOException | RuntimeException | LinkageError e) {
            synchronized (this) {
                shelf.model = null;
            }
            if (e instanceof ApiError known) {
                throw known;
            }
            LOG.warn("model {} at {} cannot be loaded: {}", place.name, place.path, e.toString());
            throw ApiError.failed("the model " + place.name + " cannot be loaded: " + e.getMessage());
        }
    }

    private boolean isLimitedByGpu() {
        return memory < settings.memory;
    }

    /**
     * Returns a model's memory need, excluding shared weights. Rejects a model that cannot run on the GPU before it
     * evicts others.
     */
    private long ownBytes(String name, ModelSize size) {
        gpu.flatMap(card -> GpuRoom.refusal(name, size, card, settings.slots, CacheRule.MIN_CONTEXT))
                .ifPresent(why -> {
                    throw ApiError.failed(why);
                });
        SharedGenerator.Limits limits = limits(size);
        long bytes = size.bytes(settings.slots, limits.memory() + limits.remembered())
                - size.shared().bytes();
        // a model that fits only with the GPU's reserve gets the whole GPU
        return isLimitedByGpu() ? Math.min(bytes, memory) : bytes;
    }

    private SharedGenerator.Limits limits(ModelSize size) {
        long texts = CacheRule.bytes(size, settings.slots, memory);
        return new SharedGenerator.Limits(settings.slots, settings.waiting, texts, texts / 2);
    }

    private void makeRoom(String name, long own, ModelSize.Shared base) {
        for (; ; ) {
            Shelf unused;
            synchronized (this) {
                Set<ModelSize.Shared> bases = shelves.values().stream()
                        .filter(shelf -> shelf.loaded != null)
                        .map(shelf -> shelf.shared)
                        .collect(Collectors.toSet());
                long used = shelves.values().stream()
                                .mapToLong(shelf -> shelf.bytes)
                                .sum()
                        + bases.stream().mapToLong(ModelSize.Shared::bytes).sum();
                long bytes = own + (bases.contains(base) ? 0 : base.bytes());
                if (used + bytes <= memory) {
                    return;
                }
                unused = shelves.values().stream()
                        .filter(shelf -> shelf.loaded != null && shelf.users == 0)
                        .min(Comparator.comparingLong(shelf -> shelf.lastUse))
                        .orElseThrow(() -> tooLarge(name, bytes, used));
                unused.model = null;
            }
            LOG.info("model {} is unloaded to make room for {}", unused.place.name, name);
            unused.loaded.close();
            synchronized (this) {
                unused.loaded = null;
                unused.bytes = 0;
            }
        }
    }

    private ApiError tooLarge(String name, long bytes, long used) {
        String sizes = "the model " + name + " needs " + mebibytes(bytes) + " MiB of the server's " + mebibytes(memory);
        return used == 0
                ? ApiError.failed(sizes + ": start the server with more --memory, or with fewer --slots")
                : ApiError.notYet(sizes + ", and " + mebibytes(used) + " are in use: try again in a moment");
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
            models = shelves.values().stream()
                    .map(shelf -> shelf.loaded)
                    .filter(model -> model != null)
                    .toList();
        }
        models.forEach(ServedModel::close);
    }
}
