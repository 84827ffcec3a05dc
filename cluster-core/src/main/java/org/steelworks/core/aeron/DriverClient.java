package org.steelworks.core.aeron;

import io.aeron.Aeron;
import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.agrona.concurrent.AgentTerminationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connection to the local media driver. It runs on its owner's thread and detects the loss of the driver. */
final class DriverClient {
    private static final Logger LOG = LoggerFactory.getLogger(DriverClient.class);

    private final DataPlaneContext context;
    private final Aeron aeron;
    private Throwable lastError;

    DriverClient(DataPlaneContext context) {
        this.context = context;
        try {
            this.aeron = Aeron.connect(new Aeron.Context()
                    .aeronDirectoryName(context.driverFolder().toString())
                    .clientName("steel stream " + context.inbox().stream())
                    .driverTimeoutMs(context.settings().driverTimeoutMs())
                    .useConductorAgentInvoker(true)
                    .awaitingIdleStrategy(context.idle())
                    .nanoClock(context.nanoClock())
                    .epochClock(DriverClock.of(context.driverFolder()))
                    .errorHandler(this::onError));
        } catch (AeronException e) {
            throw new DataPlaneLost(
                    "no media driver answers in " + context.driverFolder() + " (" + e.getMessage()
                            + "): is the node of this machine running?",
                    e);
        }
    }

    Aeron aeron() {
        return aeron;
    }

    /**
     * Runs one duty cycle of the Aeron client.
     *
     * @throws DataPlaneLost if the driver is gone or has dropped this client
     */
    int doWork() {
        Throwable before = lastError;
        int workCount = aeron.conductorAgentInvoker().invoke();
        if (!Objects.equals(lastError, before)) {
            // A client that has timed out refuses every call, but closes only in its next cycle.
            workCount += aeron.conductorAgentInvoker().invoke();
        }
        requireOpen();
        return workCount;
    }

    void requireOpen() {
        if (aeron.isClosed()) {
            String cause = lastError == null ? "this client was closed" : String.valueOf(lastError.getMessage());
            throw new DataPlaneLost(
                    "the media driver in " + context.driverFolder() + " is lost for stream " + context.inbox().stream()
                            + " (" + cause + "): stop this process, and its node restarts it",
                    lastError);
        }
    }

    /** Subscribes to IPC, and to UDP if the inbox has a network address. Blocks until the driver responds. */
    List<Subscription> openInbox() {
        List<Subscription> inbox = new ArrayList<>();
        inbox.add(subscribe("aeron:ipc"));
        if (!context.inbox().udp().isEmpty()) {
            inbox.add(subscribe(
                    "aeron:udp?endpoint=" + listenAddress(context.inbox().udp())));
        }
        return inbox;
    }

    /** Returns the endpoint to advertise, with port 0 replaced by the port that the kernel chose. */
    Endpoint resolve(List<Subscription> inbox) {
        Endpoint requested = context.inbox();
        if (requested.udp().isEmpty()) {
            return requested;
        }
        Subscription udp = inbox.get(inbox.size() - 1);
        String bound = await("bind " + listenAddress(requested.udp()), udp::resolvedEndpoint);
        String advertised = context.settings().bind().isEmpty()
                ? bound
                : requested.udp().substring(0, requested.udp().lastIndexOf(':')) + DataPort.portSuffix(bound);
        return new Endpoint(requested.machine(), requested.stream(), advertised);
    }

    private String listenAddress(String advertised) {
        return DataPort.listenAddress(advertised, context.settings());
    }

    void close() {
        aeron.close();
    }

    private Subscription subscribe(String channel) {
        long registration = aeron.asyncAddSubscription(channel, context.inbox().stream());
        return await("open " + channel, () -> aeron.getSubscription(registration));
    }

    private <T> T await(String action, Supplier<T> poll) {
        long deadlineNs = context.nanoClock().nanoTime()
                + TimeUnit.MILLISECONDS.toNanos(context.settings().driverTimeoutMs());
        context.idle().reset();
        while (true) {
            int workCount = doWork();
            T result;
            try {
                result = poll.get();
            } catch (AeronException e) {
                throw new DataPlaneLost("the media driver cannot " + action + ": " + e.getMessage(), e);
            }
            if (result != null) {
                return result;
            }
            if (deadlineNs - context.nanoClock().nanoTime() < 0) {
                throw new DataPlaneLost(
                        "the media driver in " + context.driverFolder() + " did not " + action + " within "
                                + context.settings().driverTimeoutMs() + " ms",
                        null);
            }
            context.idle().idle(workCount);
        }
    }

    private void onError(Throwable error) {
        // Agent termination is only a consequence, so keep the error that caused it.
        if (!(error instanceof AgentTerminationException)) {
            lastError = error;
        }
        LOG.warn("Aeron client of stream {}: {}", context.inbox().stream(), error.toString());
    }
}
