package org.steelworks.core.aeron;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.SystemNanoClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
import org.steelworks.core.frame.FrameRejection;
import org.steelworks.core.frame.RoutedFrame;
import org.steelworks.core.frame.RoutesFrame;

/**
 * Forwards the small items of a machine's workers, so that two machines need one stream in each direction however many
 * workers and runs they have. It runs beside the media driver, and so fails only with what already carries these items.
 *
 * <p>The router knows nothing of runs or generations. It keeps a stream open while somebody asks for it every second.
 * Each stream has its own bounded queue, so a frozen worker or an unreachable machine delays nobody else. An item
 * without an open stream is dropped and counted, and its receiver requests it again. Not thread-safe.
 */
final class MachineRouter implements Agent, ChunkSink {
    private static final Logger LOG = LoggerFactory.getLogger(MachineRouter.class);
    /** The file beside the driver's folder from which workers read the router's address. */
    private static final String ADDRESS_FILE = "router";

    private static final long TICK_NS = 1_000_000_000L;
    /** A stream closes after this many ticks without a request. A pause of this process counts as one tick. */
    private static final int KEEP_TICKS = 15;

    private final AeronSettings settings;
    private final Path driverFolder;
    private final Endpoint inbox;
    private final IntConsumer onMachineCount;
    /** For each open stream, the tick at which it was last requested. */
    private final Map<PeerId, Long> requestedAt = new HashMap<>();
    /** The routers that local workers have requested since the last tick. */
    private final Set<PeerId> toGreet = new HashSet<>();
    /** Null while the router has no connection to the media driver. */
    private DataPlane plane;

    private long ticks;
    private long lastTickNs = System.nanoTime();

    /**
     * Opens the inbox, and publishes its address to the machine's workers.
     *
     * @param onMachineCount is told every second how many other machines send to this one
     * @throws DataPlaneLost if the port cannot be opened
     */
    MachineRouter(AeronSettings settings, Path driverFolder, String machine, String udp, IntConsumer onMachineCount)
            throws IOException {
        this.onMachineCount = onMachineCount;
        this.settings = settings;
        this.driverFolder = driverFolder;
        this.plane = open(new Endpoint(machine, StreamPlan.ROUTER_STREAM, udp));
        this.inbox = plane.endpoint();
        try {
            Files.writeString(driverFolder.resolveSibling(ADDRESS_FILE), inbox.udp());
        } catch (IOException e) {
            plane.close();
            throw e;
        }
    }

    /** Returns the address of the router beside a media driver, or an empty string if it has none. */
    static String addressOf(Path driverFolder) {
        Path file = driverFolder.resolveSibling(ADDRESS_FILE);
        try {
            return Files.readString(file);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw new DataPlaneLost(file + " cannot be read: is the node of this machine running?", e);
        }
    }

    private DataPlane open(Endpoint endpoint) {
        return DataPlane.open(new DataPlaneContext(
                settings,
                driverFolder,
                endpoint,
                this,
                LinkFaults.NONE,
                SystemNanoClock.INSTANCE,
                settings.idleStrategy()));
    }

    @Override
    public int doWork() {
        try {
            if (System.nanoTime() - lastTickNs >= TICK_NS) {
                lastTickNs = System.nanoTime();
                tick();
            }
            return plane == null ? 0 : plane.doWork();
        } catch (DataPlaneLost e) {
            LOG.warn(
                    "the router lost its media driver, for example because its process was paused, and reconnects: {}",
                    e.getMessage());
            onClose();
            return 0;
        }
    }

    private void tick() {
        if (plane == null) {
            plane = open(inbox);
        }
        ticks++;
        onMachineCount.accept(plane.remoteSenderCount());
        for (PeerId peer : List.copyOf(requestedAt.keySet())) {
            if (ticks - requestedAt.get(peer) > KEEP_TICKS) {
                requestedAt.remove(peer);
                plane.revoke(peer);
            }
        }
        // The other router opens its stream to this one even before its own workers need it.
        ByteBuffer greeting = new RoutesFrame(List.of(inbox.udp()), 0).encode();
        toGreet.forEach(router -> plane.sender().sendForRouting(router, FrameKind.ROUTES, greeting));
        toGreet.clear();
    }

    @Override
    public ByteBuffer destination(FrameKey key, int totalLength) {
        return key.kind().isRouting() ? ByteBuffer.allocate(totalLength) : null;
    }

    @Override
    public void onComplete(FrameKey key, ByteBuffer bytes) {
        boolean fromWorker = key.sender() != StreamPlan.ROUTER_STREAM;
        if (key.kind() == FrameKind.ROUTED) {
            RoutedFrame.decode(bytes).ifPresentOrElse(frame -> forward(frame, bytes, fromWorker), this::onMalformed);
            return;
        }
        RoutesFrame.decode(bytes)
                .map(RoutesFrame::routers)
                .filter(routers -> routers.stream().allMatch(Endpoint::isAddress))
                .ifPresentOrElse(
                        routers -> {
                            routers.forEach(router -> keepOpen(router, fromWorker));
                            if (fromWorker) {
                                answer(key.sender(), routers);
                            }
                        },
                        this::onMalformed);
    }

    /** Only the first one is logged, because a sender repeats its items. */
    private void onMalformed() {
        if (plane.counters().refused(FrameRejection.BOUNDS) == 0) {
            LOG.warn(
                    "the router of {} drops items that it cannot decode: check that all nodes run the same version",
                    inbox.machine());
        }
        plane.counters().refuseMalformed();
    }

    /** An item from another router never returns to the network, so it cannot circle. */
    private void forward(RoutedFrame frame, ByteBuffer bytes, boolean fromWorker) {
        if (fromWorker) {
            plane.sender().sendForRouting(router(frame.router()), FrameKind.ROUTED, bytes);
        } else if (frame.router().equals(inbox.udp())) {
            frame.recipients()
                    .forEach(stream -> plane.sender().sendForRouting(worker(stream), FrameKind.ROUTED, bytes));
        }
    }

    private void keepOpen(String address, boolean forWorker) {
        PeerId router = router(address);
        // Routers know only each other's addresses, and not their MTUs.
        keepOpen(router, new Endpoint(address, StreamPlan.ROUTER_STREAM, address, "", InterfaceMtu.SAFE_FRAME_BYTES));
        if (forWorker) {
            toGreet.add(router);
        } else {
            plane.sender().retryNow(router);
        }
    }

    private void keepOpen(PeerId peer, Endpoint endpoint) {
        plane.sender().connectForRouting(peer, endpoint);
        requestedAt.put(peer, ticks);
    }

    private void answer(int stream, List<String> wanted) {
        keepOpen(worker(stream), new Endpoint(inbox.machine(), stream, ""));
        List<String> reached = wanted.stream()
                .filter(address -> plane.connected(router(address)))
                .toList();
        plane.sender()
                .sendForRouting(
                        worker(stream), FrameKind.ROUTES, new RoutesFrame(reached, plane.remoteSenderCount()).encode());
    }

    private static PeerId router(String address) {
        return new PeerId("router " + address);
    }

    private static PeerId worker(int stream) {
        return new PeerId("worker " + stream);
    }

    @Override
    public String roleName() {
        return "steel-router";
    }

    @Override
    public void onClose() {
        DataPlane closing = plane;
        plane = null;
        requestedAt.clear();
        toGreet.clear();
        if (closing != null) {
            closing.close();
        }
    }
}
