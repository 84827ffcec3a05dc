package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.steelworks.core.io.Daemons;
import org.steelworks.ops.platform.machine.OomScore;

/** Names the faults of a node's container or host that nothing in the cluster can repair. */
final class PlatformWatch implements AutoCloseable {
    private static final int INTERVAL_SECONDS = 5;
    /** systemd denies devices for a moment while it rewrites a cgroup's rules. */
    private static final int DENIALS = 3;
    /** Longer than the replacement of a control pod usually takes. */
    private static final int SECONDS_WITHOUT_CONTROL = 120;

    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(Daemons.named("steel-platform"));
    private final Path driverFile;
    private final boolean inKubernetes;
    private final BooleanSupplier reachesControl;
    private final Consumer<String> warn;
    private final Consumer<String> onGpusLost;
    private boolean hadGpus;
    private int denials;
    private int secondsAlone;

    /**
     * @param root has {@code dev}, {@code proc} and {@code sys}
     * @param onGpusLost is told only of GPUs that this process could open before, so a restart never leads to the next
     */
    PlatformWatch(
            Path root,
            Map<String, String> environment,
            BooleanSupplier reachesControl,
            Consumer<String> warn,
            Consumer<String> onGpusLost) {
        this.driverFile = root.resolve("dev/nvidiactl");
        this.inKubernetes = environment.containsKey("KUBERNETES_SERVICE_HOST");
        this.reachesControl = reachesControl;
        this.warn = warn;
        this.onGpusLost = onGpusLost;
        OomScore.groupKill(root)
                .ifPresent(found -> warn.accept("Here " + found + ": " + OomScore.GROUP_KILL_ADVICE + "."));
    }

    @SuppressWarnings("FutureReturnValueIgnored")
    PlatformWatch start() {
        thread.scheduleWithFixedDelay(this::check, 0, INTERVAL_SECONDS, TimeUnit.SECONDS);
        return this;
    }

    void check() {
        checkGpus();
        secondsAlone = reachesControl.getAsBoolean() ? 0 : secondsAlone + INTERVAL_SECONDS;
        if (inKubernetes && secondsAlone == SECONDS_WITHOUT_CONTROL) {
            warn.accept(
                    "No control node has answered for " + secondsAlone + " s, so nothing trains. Kubernetes does not"
                            + " replace a control pod that stays Terminating on a dead host. Make sure that the host is off, and run:"
                            + " kubectl taint node HOST node.kubernetes.io/out-of-service:NoExecute");
        }
    }

    /** A cgroup checks access only when a device is opened, so running workers and NVML need not notice its loss. */
    private void checkGpus() {
        try {
            FileChannel.open(driverFile, StandardOpenOption.READ, StandardOpenOption.WRITE)
                    .close();
            hadGpus = true;
            denials = 0;
        } catch (NoSuchFileException e) {
            denials = 0;
        } catch (IOException e) {
            if (++denials == DENIALS) {
                String fact = "No new worker can use a GPU, because NVIDIA's driver cannot be opened (" + e + "). ";
                if (hadGpus) {
                    onGpusLost.accept(fact + "A reload of systemd on the host can take a container's GPUs away."
                            + " Restart the container to get them back.");
                } else {
                    warn.accept(fact + "Give this user or container access to the GPUs.");
                }
            }
        }
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
