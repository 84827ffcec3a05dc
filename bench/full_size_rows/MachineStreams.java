import com.typesafe.config.ConfigFactory;
import io.aeron.CncFileDescriptor;
import io.aeron.driver.status.ReceiverHwm;
import io.aeron.driver.status.SenderPos;
import io.aeron.driver.status.SystemCounterDescriptor;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.agrona.DirectBuffer;
import org.agrona.IoUtil;
import org.agrona.concurrent.SystemNanoClock;
import org.agrona.concurrent.status.CountersReader;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.ChunkSink;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneContext;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.LinkFaults;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.aeron.PeerId;
import org.steelworks.core.frame.FrameKey;

/**
 * Opens the links of one machine of 8 workers to its cluster on loopback, and prints figures for full_size.py. Every
 * machine has a real media driver, and a worker is only its data plane. Other machines do not connect to each other.
 * Arguments: the number of other machines, and "routers" or "pairs" for streams between all pairs of workers.
 */
final class MachineStreams implements ChunkSink {
    private static final int PER_MACHINE = 8;
    private static final String ANY_PORT = "127.0.0.1:0";
    private static final int IDLE_SECONDS = 3;
    private static final long OPEN_TIMEOUT_NS = 600_000_000_000L;
    /** Buffer sizes and TCP change no count, and would cost memory and threads. */
    private static final AeronSettings SETTINGS = AeronSettings.from(
            ConfigFactory.parseString("steel.aeron { ipc-term = 64 KiB, udp-term = 64 KiB, ipc-mtu = 8192, tcp = off,"
                            + " client-timeout = 10m, driver-timeout = 10m }")
                    .withFallback(ConfigFactory.load()));

    private final List<MediaDriverOwner> drivers = new ArrayList<>();
    private final List<DataPlane> planes = new ArrayList<>();
    private final List<BooleanSupplier> opening = new ArrayList<>();

    public static void main(String[] arguments) throws InterruptedException {
        MachineStreams cluster = new MachineStreams();
        try {
            cluster.measure(Integer.parseInt(arguments[0]), arguments[1].equals("routers"));
        } finally {
            cluster.planes.forEach(DataPlane::close);
            cluster.drivers.forEach(MediaDriverOwner::close);
        }
    }

    private void measure(int otherMachines, boolean routers) throws InterruptedException {
        List<DataPlane> workers = new ArrayList<>();
        for (int machine = 0; machine <= otherMachines; machine++) {
            drivers.add(MediaDriverOwner.start(SETTINGS, "machine-" + machine, 0));
            if (routers) {
                drivers.get(machine).startRouter(ANY_PORT);
            }
            for (int slot = 0; slot < PER_MACHINE; slot++) {
                workers.add(open(machine, 1 + slot, true));
            }
        }
        DataPlane remoteFeed = open(1, 1 + PER_MACHINE, false);
        for (int slot = 0; slot < PER_MACHINE; slot++) {
            link(workers.get(slot), workers.subList(slot + 1, workers.size()));
        }
        link(remoteFeed, workers.subList(0, PER_MACHINE));
        awaitLinks();
        CountersReader counters = counters(drivers.get(0));
        int streams =
                count(counters, SenderPos.SENDER_POSITION_TYPE_ID) + count(counters, ReceiverHwm.RECEIVER_HWM_TYPE_ID);
        int workerCounters = count(counters, -1);
        double packets = idlePacketsPerSecond(counters);
        link(open(0, 1 + PER_MACHINE, false), workers);
        awaitLinks();
        System.out.printf(
                "{\"udp_streams\": %d, \"counters\": %d, \"counters_when_feeding\": %d, \"counter_limit\": %d,"
                        + " \"idle_packets_per_second\": %s}%n",
                streams, workerCounters, count(counters, -1), counters.maxCounterId() + 1, packets);
    }

    private DataPlane open(int machine, int stream, boolean isWorker) {
        DataPlaneContext context = new DataPlaneContext(
                SETTINGS,
                drivers.get(machine).driverFolder(),
                new Endpoint("machine-" + machine, stream, ANY_PORT),
                this,
                LinkFaults.NONE,
                SystemNanoClock.INSTANCE,
                SETTINGS.idleStrategy());
        DataPlane plane = isWorker ? DataPlane.openForWorker(context) : DataPlane.open(context);
        planes.add(plane);
        return plane;
    }

    private void link(DataPlane one, List<DataPlane> others) {
        for (DataPlane other : others) {
            connect(one, other);
            connect(other, one);
        }
    }

    private void connect(DataPlane from, DataPlane to) {
        PeerId peer = new PeerId(to.endpoint().udp());
        from.connect(peer, to.endpoint());
        opening.add(() -> from.connected(peer));
    }

    private void awaitLinks() throws InterruptedException {
        long startNs = System.nanoTime();
        while (!opening.stream().allMatch(BooleanSupplier::getAsBoolean)) {
            if (System.nanoTime() - startNs > OPEN_TIMEOUT_NS) {
                throw new IllegalStateException("the links did not open within 10 minutes: use a smaller --scale");
            }
            poll();
        }
    }

    private void poll() throws InterruptedException {
        planes.forEach(DataPlane::doWork);
        Thread.sleep(20);
    }

    private double idlePacketsPerSecond(CountersReader counters) throws InterruptedException {
        long before = idlePackets(counters);
        long startNs = System.nanoTime();
        while (System.nanoTime() - startNs < IDLE_SECONDS * 1e9) {
            poll();
        }
        return (idlePackets(counters) - before) * 1e9 / (System.nanoTime() - startNs);
    }

    private static long idlePackets(CountersReader counters) {
        return counters.getCounterValue(SystemCounterDescriptor.HEARTBEATS_SENT.id())
                + counters.getCounterValue(SystemCounterDescriptor.STATUS_MESSAGES_SENT.id());
    }

    private static CountersReader counters(MediaDriverOwner driver) {
        MappedByteBuffer file = IoUtil.mapExistingFile(
                driver.driverFolder().resolve(CncFileDescriptor.CNC_FILE).toFile(), "counters");
        DirectBuffer layout = CncFileDescriptor.createMetaDataBuffer(file);
        return new CountersReader(
                CncFileDescriptor.createCountersMetaDataBuffer(file, layout),
                CncFileDescriptor.createCountersValuesBuffer(file, layout));
    }

    /** @param type the counters' type, or -1 for all */
    private static int count(CountersReader counters, int type) {
        int[] count = {0};
        counters.forEach((id, typeId, key, label) -> count[0] += type < 0 || typeId == type ? 1 : 0);
        return count[0];
    }

    @Override
    public ByteBuffer destination(FrameKey key, int totalLength) {
        return null;
    }

    @Override
    public void onComplete(FrameKey key, ByteBuffer buffer) {}
}
