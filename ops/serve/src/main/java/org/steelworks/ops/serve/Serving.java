package org.steelworks.ops.serve;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLContext;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.platform.http.Listening;

/** A running server with its models. */
public final class Serving implements AutoCloseable {
    /**
     * The server's options.
     *
     * @param models paths, or named paths as {@code NAME=PATH}
     * @param tokenizer the tokenizer folder, or null for each model's own
     * @param key the API key that clients must send
     * @param tls empty for plain HTTP, which is allowed only on loopback
     * @param memory the bytes available for all weights and KV caches
     * @param slots the maximum number of concurrent sequences per model
     * @param maxQueued the maximum number of queued sequences per model
     * @param allowedHosts {@code Host} header values besides localhost that are accepted on a loopback address
     * @param base overrides the base model of every adapter, or null
     * @param classes whether chat answers are constrained to each model's classes
     */
    public record Options(
            List<String> models,
            Path tokenizer,
            String host,
            int port,
            Optional<String> key,
            Optional<SSLContext> tls,
            ModelDevice device,
            long memory,
            int slots,
            int maxQueued,
            List<String> allowedHosts,
            ReasoningOutput reasoning,
            Path base,
            boolean classes) {
        /** Creates options with inline reasoning, no additional hosts and no base override. */
        public Options(
                List<String> models,
                Path tokenizer,
                String host,
                int port,
                Optional<String> key,
                Optional<SSLContext> tls,
                ModelDevice device,
                long memory,
                int slots,
                int maxQueued) {
            this(
                    models,
                    tokenizer,
                    host,
                    port,
                    key,
                    tls,
                    device,
                    memory,
                    slots,
                    maxQueued,
                    List.of(),
                    ReasoningOutput.INLINE,
                    null,
                    false);
        }
    }

    private final ActorSystem<Void> system;
    private final ModelRegistry registry;
    private final ServeServer server;

    private Serving(ActorSystem<Void> system, ModelRegistry registry, ServeServer server) {
        this.system = system;
        this.registry = registry;
        this.server = server;
    }

    /**
     * Loads the first model and starts listening.
     *
     * @throws IllegalArgumentException if the server cannot start; the message gives the remedy
     */
    public static Serving start(Options options) {
        boolean loopback = Listening.isLoopback(options.host);
        if (!loopback && (options.tls.isEmpty() || options.key.isEmpty())) {
            throw new IllegalArgumentException("--host " + options.host
                    + " is reachable from other machines: that requires --tls-key-store with --tls-password-file,"
                    + " and --api-key-file; or serve 127.0.0.1");
        }
        ModelRegistry registry = new ModelRegistry(
                locations(options.models, options.tokenizer, options.base),
                new ModelRegistry.Settings(
                        options.device, options.memory, options.slots, options.maxQueued, options.classes));
        ActorSystem<Void> system = null;
        try {
            registry.lease(null).toCompletableFuture().join().close();
            system = ActorSystem.create(Behaviors.empty(), "steel-serve", ServeSystemSettings.config());
            ServeServer.Address address = new ServeServer.Address(
                    options.host, options.port, loopback, options.tls, options.key, options.allowedHosts);
            return new Serving(
                    system,
                    registry,
                    ServeServer.start(system, address, registry, options.reasoning)
                            .toCompletableFuture()
                            .join());
        } catch (CompletionException e) {
            registry.close();
            if (system != null) {
                system.terminate();
            }
            throw new IllegalArgumentException(
                    e.getCause() instanceof ApiError
                            ? e.getCause().getMessage()
                            : "cannot listen at " + options.host + ":" + options.port + " ("
                                    + e.getCause().getMessage() + "): give another --port",
                    e);
        }
    }

    /** Parses the model arguments. A name defaults to the last segment of the path. */
    static List<ModelRegistry.ModelLocation> locations(List<String> models, Path tokenizer, Path base) {
        List<ModelRegistry.ModelLocation> locations = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (String model : models) {
            int equals = model.indexOf('=');
            Path path = Path.of(model.substring(equals + 1));
            String name = equals > 0
                    ? model.substring(0, equals)
                    : path.toAbsolutePath().normalize().getFileName().toString();
            if (!names.add(name)) {
                throw new IllegalArgumentException(
                        "two models are called " + name + ": give one another name, as in OTHER=" + path);
            }
            locations.add(new ModelRegistry.ModelLocation(
                    name, path, tokenizer, base != null && isAdapter(path) ? base : null));
        }
        if (base != null && locations.stream().allMatch(location -> location.base() == null)) {
            throw new IllegalArgumentException(
                    "none of the models is a LoRA adapter, so there is no base model to replace: omit --base");
        }
        return locations;
    }

    private static boolean isAdapter(Path model) {
        try {
            return ModelFolder.isAdapter(model);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /** Returns the base URL, such as {@code http://127.0.0.1:8000}. */
    public String url() {
        return server.url();
    }

    /** Returns the model names, starting with the default. */
    public List<String> names() {
        return registry.names();
    }

    /** Returns user-facing notes about the default model. */
    public List<String> notes() {
        return registry.loaded(registry.names().get(0)).map(ServedModel::notes).orElse(List.of());
    }

    /** Waits up to 30 s for active requests, then shuts down. */
    @Override
    public void close() {
        server.close();
        system.terminate();
    }
}
