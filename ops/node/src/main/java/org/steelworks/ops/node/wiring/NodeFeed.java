package org.steelworks.ops.node.wiring;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.agrona.concurrent.SystemNanoClock;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneContext;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.LinkFaults;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.aeron.StreamPlan;
import org.steelworks.core.health.ActorHealth;
import org.steelworks.core.node.NodeSettings;
import org.steelworks.data.feed.FeedAgent;
import org.steelworks.data.feed.FeedHost;
import org.steelworks.data.feed.FeedLimits;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskSettings;
import org.steelworks.ops.remote.s3.FetchInputs;

/**
 * A node's Aeron media driver, and the agent that streams training data through it. Both outlive the node's actor
 * systems. Thread-safe.
 */
record NodeFeed(MediaDriverOwner driver, FeedAgent agent) implements AutoCloseable {
    /** The slot number reserved for the feed's inbox stream. Workers use their own slot numbers. */
    private static final int FEED_SLOT = 1023;

    private static final String COPIES = "steel.data.copies";

    /**
     * Starts the media driver, its router if the node can have peers, and the feed agent.
     *
     * @param workers the number of workers on this machine
     * @throws org.steelworks.core.aeron.MediaDriverStartException if the driver's folder cannot be used
     */
    static NodeFeed start(Config config, NodeSettings settings, int workers) {
        AeronSettings aeron = AeronSettings.from(config);
        String udp = udp(settings);
        MediaDriverOwner driver = MediaDriverOwner.start(
                aeron, settings.name(), StreamPlan.sharedMemoryBytes(workers + 1, udp.isEmpty() ? 0 : 1, aeron));
        try {
            if (!udp.isEmpty()) {
                driver.startRouter(udp);
            }
            AtomicReference<Endpoint> inbox =
                    new AtomicReference<>(new Endpoint(settings.name(), StreamPlan.inboxStream(FEED_SLOT, 0), udp));
            FeedAgent agent = FeedAgent.start(
                    sink -> {
                        DataPlane plane = DataPlane.open(new DataPlaneContext(
                                aeron,
                                driver.driverFolder(),
                                inbox.get(),
                                sink,
                                LinkFaults.NONE,
                                SystemNanoClock.INSTANCE,
                                aeron.idleStrategy()));
                        // Keep a port that the kernel chose, because workers will use it from now on.
                        inbox.set(plane.endpoint());
                        return plane;
                    },
                    aeron.idleStrategy(),
                    FeedLimits.STANDARD);
            return new NodeFeed(driver, agent);
        } catch (RuntimeException e) {
            driver.close();
            throw e;
        }
    }

    /**
     * Whether other nodes belong to the cluster, or may join it.
     */
    static boolean isJoinable(NodeSettings settings) {
        return settings.port() != 0 || !settings.seedNodes().isEmpty();
    }

    /** The UDP endpoint of the node's feed, or empty in a single-node cluster. */
    private static String udp(NodeSettings settings) {
        return udp(settings, 0);
    }

    /** The UDP endpoint of a slot's worker, or empty in a single-node cluster. */
    static String udpOfWorker(NodeSettings settings, int slot) {
        return udp(settings, 1 + slot);
    }

    private static String udp(NodeSettings settings, int portOffset) {
        int port = settings.dataPort() == 0 ? 0 : settings.dataPort() + portOffset;
        return isJoinable(settings) ? settings.host() + ":" + port : "";
    }

    /** Reads the locations of the node's local shard copies. */
    static ShardCopies shardCopies(Config config) {
        List<ShardCopies.Copy> shardCopies = new ArrayList<>();
        for (Config copy : config.getConfigList(COPIES)) {
            try {
                shardCopies.add(new ShardCopies.Copy(Path.of(copy.getString("of")), Path.of(copy.getString("at"))));
            } catch (IllegalArgumentException e) {
                throw new ConfigException.BadValue(copy.origin(), COPIES, e.getMessage(), e);
            }
        }
        return new ShardCopies(shardCopies, FetchInputs.shards(ChildTasks.of(TaskSettings.from(config))));
    }

    /**
     * Creates the actor that feeds this node's runs. With the {@code data} role, it also feeds the runs of other nodes.
     */
    Behavior<FeedHost.Command> feedHostBehavior(Config config, NodeSettings settings) {
        Behavior<FeedHost.Command> feedHostBehavior = FeedHost.create(
                agent, shardCopies(config), settings.name(), settings.roles().contains("data"));
        return Behaviors.supervise(ActorHealth.monitored("feed host", feedHostBehavior))
                .onFailure(SupervisorStrategy.restart());
    }

    @Override
    public void close() {
        agent.close();
        driver.close();
    }
}
