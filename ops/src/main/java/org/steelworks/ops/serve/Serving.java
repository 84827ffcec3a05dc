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
import org.steelworks.ops.node.http.HttpSettings;

/** A running server with its models. */
public final class Serving implements AutoCloseable {
    /**
     * What to serve, and to whom.
     *
     * @param models paths, or names with paths as {@code NAME=PATH}
     * @param tokenizer null for the one that lies with each model
     * @param key that clients have to show
     * @param tls empty: plain HTTP, for this machine alone
     * @param memory bytes for all models and texts
     * @param slots texts that a model computes at once
     * @param waiting texts that may wait for a model
     * @param allowedHosts names besides localhost that the {@code Host} header may have on a loopback address
     * @param base replaces the base model of every adapter, or null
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
            int waiting,
            List<String> allowedHosts,
            ReasoningOutput reasoning,
            Path base) {
        /** Without further host names, and with inline reasoning. */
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
                int waiting) {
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
                    waiting,
                    List.of(),
                    ReasoningOutput.INLINE,
                    null);
        }
    }

    private final ActorSystem<Void> system;
    private final ModelRegistry shelf;
    private final ServeServer server;

    private Serving(ActorSystem<Void> system, ModelRegistry shelf, ServeServer server) {
        this.system = system;
        this.shelf = shelf;
        this.server = server;
    }

    /**
     * Loads the first model and begins to listen.
     *
     * @throws IllegalArgumentException where that cannot be, with what to do
     */
    public static Serving start(Options options) {
        boolean loopback = HttpSettings.isLoopback(options.host);
        if (!loopback && (options.tls.isEmpty() || options.key.isEmpty())) {
            throw new IllegalArgumentException("--host " + options.host
                    + " is reachable from other machines: that requires --tls-key-store with --tls-password-file,"
                    + " and --api-key-file; or serve 127.0.0.1");
        }
        ModelRegistry shelf = new ModelRegistry(
                places(options.models, options.tokenizer, options.base),
                new ModelRegistry.Settings(options.device, options.memory, options.slots, options.waiting));
        ActorSystem<Void> system = null;
        try {
            shelf.lease(null).toCompletableFuture().join().close();
            system = ActorSystem.create(Behaviors.empty(), "steel-serve", ServeSystemSettings.config());
            ServeServer.Address address = new ServeServer.Address(
                    options.host, options.port, loopback, options.tls, options.key, options.allowedHosts);
            return new Serving(
                    system,
                    shelf,
                    ServeServer.start(system, address, shelf, options.reasoning)
                            .toCompletableFuture()
                            .join());
        } catch (CompletionException e) {
            shelf.close();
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

    /** Names are the last parts of paths where none are given. */
    static List<ModelRegistry.Place> places(List<String> models, Path tokenizer, Path base) {
        List<ModelRegistry.Place> places = new ArrayList<>();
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
            places.add(new ModelRegistry.Place(name, path, tokenizer, base != null && isAdapter(path) ? base : null));
        }
        if (base != null && places.stream().allMatch(place -> place.base() == null)) {
            throw new IllegalArgumentException(
                    "none of the models is a LoRA adapter, so there is no base model to replace: omit --base");
        }
        return places;
    }

    private static boolean isAdapter(Path model) {
        try {
            return ModelFolder.isAdapter(model);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /** Such as {@code http://127.0.0.1:8000}. */
    public String url() {
        return server.url();
    }

    /** Names of the models, the first one first. */
    public List<String> names() {
        return shelf.names();
    }

    /** What a user should know of the first model, a sentence each. */
    public List<String> notes() {
        return shelf.loaded(shelf.names().get(0)).map(ServedModel::notes).orElse(List.of());
    }

    /** Finishes answers in work, for half a minute at most. */
    @Override
    public void close() {
        server.close();
        system.terminate();
    }
}
