package org.steelworks.ops.admin.join;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.node.PeerCertificates;
import org.steelworks.core.node.Revocations;
import org.steelworks.ops.admin.join.RegistryProtocol.Current;
import org.steelworks.ops.admin.join.RegistryProtocol.Fetch;

/**
 * Keeps the revocations and data keys in a node's folder current; the node and its workers read them there. On a control node it
 * also serves the registry port. It outlives the node's actor systems.
 */
public final class RegistryService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RegistryService.class);
    /** High enough that a restart of a control node causes no warning. */
    private static final int FAILURES_BEFORE_WARNING = 15;

    private final JoinBundle bundle;
    private final JoinKeys keys;
    private final Path folder;
    /** Null unless this is a control node. */
    private final Registrar registrar;

    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, RegistryServer.THREADS);
    private final CompletableFuture<String> revoked = new CompletableFuture<>();
    private volatile Supplier<? extends ClassicActorSystemProvider> system;
    private InetSocketAddress address;
    private RegistryServer server;
    private boolean bindFailureLogged;
    private long storedVersion = -1;
    private long pollIntervalMs = Registrar.MIN_POLL_INTERVAL_MS;
    private int failures;

    private RegistryService(JoinBundle bundle, Path folder, JobSettings.Database database) throws IOException {
        this.bundle = bundle;
        this.keys = JoinKeys.of(bundle);
        this.folder = folder;
        this.registrar = bundle.roles().contains("control")
                ? new Registrar(bundle, keys.caCertificate(), new RegistryDatabase(database), this::members)
                : null;
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /**
     * Fetches the registry once, and then periodically in the background. Call this before the node starts.
     *
     * @param folder the folder into which the join file was unpacked
     * @param database the job database, used on control nodes only
     * @throws IOException if this machine is revoked
     */
    public static RegistryService start(JoinBundle bundle, Path folder, JobSettings.Database database)
            throws IOException {
        RegistryService service = new RegistryService(bundle, folder, database);
        service.poll();
        if (service.revoked.isDone()) {
            service.close();
            throw new IOException(service.revoked.join());
        }
        return service;
    }

    /**
     * Returns why a machine is revoked, or an empty string if it is not.
     *
     * @throws IOException if no control node responds
     */
    public static String revocationReason(JoinBundle bundle) throws IOException {
        try {
            new RegistryClient(JoinKeys.of(bundle).context(), bundle.control()).send(new Fetch(-1), Current.class);
            return "";
        } catch (RegistryClient.Refusal e) {
            return e.getMessage();
        }
    }

    /**
     * Opens the registry port of a control node that has started.
     *
     * @param bind the address to listen at; empty for the node's host
     * @param system its current actor system
     */
    public synchronized void serve(String bind, Supplier<? extends ClassicActorSystemProvider> system) {
        this.system = system;
        address = new InetSocketAddress(bind.isEmpty() ? bundle.host() : bind, RegistryProtocol.port(bundle.port()));
        listen();
    }

    /** Completes with the reason when this machine is revoked. */
    public CompletionStage<String> revoked() {
        return revoked.minimalCompletionStage();
    }

    private Map<String, Boolean> members() {
        return system == null ? Map.of() : PeerCertificates.of(system.get()).members();
    }

    private synchronized void listen() {
        if (address == null || server != null || executor.isShutdown()) {
            return;
        }
        try {
            server = new RegistryServer(address, keys.context(), registrar);
        } catch (IOException e) {
            if (!bindFailureLogged) {
                LOG.warn(
                        "The registry port {} cannot be opened ({}). Enrolment, revocation and key rotation do not work"
                                + " through this node until it is free",
                        address,
                        e.getMessage());
            }
            bindFailureLogged = true;
        }
    }

    private void poll() {
        try {
            listen();
            store(
                    registrar == null
                            ? new RegistryClient(keys.context(), bundle.control())
                                    .send(new Fetch(storedVersion), Current.class)
                            : registrar.fetchLocal(storedVersion));
            if (system != null) {
                PeerCertificates.of(system.get()).downRevoked();
            }
            failures = 0;
        } catch (RegistryClient.Refusal e) {
            revoked.complete(e.getMessage());
            return;
        } catch (IOException | RuntimeException e) {
            if (++failures == FAILURES_BEFORE_WARNING) {
                LOG.warn("This node gets no revocations and no new data key, and keeps trying: {}", e.getMessage());
            }
        }
        synchronized (this) {
            if (!executor.isShutdown()) {
                var unused = executor.schedule(this::poll, pollIntervalMs, TimeUnit.MILLISECONDS);
            }
        }
    }

    private void store(Current current) throws IOException {
        Path revocations = folder.resolve(Revocations.FILE);
        writeIfChanged(
                revocations,
                Revocations.read(revocations).merge(current.revoked()).text());
        writeIfChanged(folder.resolve(JoinBundle.DATA_KEY_FILE), String.join("\n", current.dataKeys()));
        storedVersion = current.version();
        pollIntervalMs = current.pauseMs();
    }

    private static void writeIfChanged(Path file, String content) throws IOException {
        if (!content.equals(Files.exists(file) ? Files.readString(file) : "")) {
            Secrets.replace(file, content.getBytes(UTF_8));
        }
    }

    @Override
    public synchronized void close() throws IOException {
        executor.shutdown();
        if (server != null) {
            server.close();
        }
    }
}
